using Akka.Configuration;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>Provides the default timeouts for a type of network, LAN or WAN.</summary>
internal static class NetworkPreset
{
    public const string Key = "eos.node.network",
        Wan = "wan";

    /// <exception cref="ConfigurationException">The preset does not exist.</exception>
    public static Config For(string network) =>
        network switch
        {
            "lan" => Config.Empty,
            Wan => Settings.Embedded("wan.conf"),
            var other => throw new ConfigurationException($"{Key} must be lan or wan, but is '{other}'"),
        };
}
