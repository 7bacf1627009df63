using Akka.Configuration;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>Reads <c>eos.remoting.key</c>, the secret that the members of an embedding application share.</summary>
internal static class RemotingKey
{
    public const string Section = "eos.remoting",
        Setting = $"{Section}.key";

    private const int MinLength = 32;

    /// <summary>Returns the key, or an empty text if there is none.</summary>
    /// <exception cref="ConfigurationException">The key is too short.</exception>
    public static string From(Settings s) => s.Text("key") is { Length: > 0 } key ? Validate(key) : "";

    /// <exception cref="ConfigurationException">The key is too short.</exception>
    public static string Validate(string key) =>
        key.Length >= MinLength
            ? key
            : throw new ConfigurationException(
                $"{Setting} must have at least {MinLength} characters, but has {key.Length}"
            );
}
