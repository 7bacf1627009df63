using Akka.Configuration;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>The defaults of the timeouts for one kind of network.</summary>
internal static class NetworkPreset
{
    public const string Key = "eos.node.network",
        Wan = "wan";

    /// <exception cref="ConfigurationException">There is no such preset.</exception>
    public static Config For(string network) =>
        network switch
        {
            "lan" => Config.Empty,
            Wan => Settings.Embedded("wan.conf"),
            var other => throw new ConfigurationException($"{Key}: '{other}' is neither lan nor wan"),
        };
}
