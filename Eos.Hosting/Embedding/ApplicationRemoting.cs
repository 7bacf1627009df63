using Akka.Configuration;
using Eos.Host;
using Eos.Remoting;
using Settings = Eos.Kernel.Settings;

namespace Eos.Hosting;

/// <summary>
/// The settings in <c>eos.remoting</c>, which protect the remoting port of an application with an embedded node.
/// Whoever is accepted at that port can act as any user, and receives the instance's key.
/// </summary>
/// <param name="Key">The secret that the application's members share, or empty.</param>
/// <param name="IsOpen">Whether the application protects the port by means that Eos cannot see.</param>
internal sealed record ApplicationRemoting(string Key, bool IsOpen)
{
    public const string Section = "eos.remoting";

    private const string Tcp = "akka.remote.dot-netty.tcp";
    private const int MinKeyLength = 32;

    private static readonly string TransportClass = $"{typeof(ApplicationTransport).FullName}, Eos.Hosting";

    /// <summary>The transport and the address of an application that sets none.</summary>
    public static Config Defaults =>
        ConfigurationFactory.ParseString(
            $$"""{{Tcp}} { hostname = "127.0.0.1", port = 0, transport-class = "{{TransportClass}}" }"""
        );

    /// <exception cref="ConfigurationException">The key is too short.</exception>
    public static ApplicationRemoting From(Settings s)
    {
        var key = s.Text("key");
        if (key.Length > 0)
            CheckLength(key);
        return new(key, s.Flag("open"));
    }

    /// <summary>Returns the settings of a member that uses a key, whether or not it has an Eos node.</summary>
    /// <exception cref="ConfigurationException">The key is too short.</exception>
    public static Config WithKey(string key)
    {
        CheckLength(key);
        return ConfigurationFactory.ParseString(
            $"{KeyFile.Line($"{Section}.key", key)}\n{Tcp}.transport-class = \"{TransportClass}\""
        );
    }

    /// <summary>Checks whether an application has chosen Akka.NET's own transport instead of a key.</summary>
    public bool UsesAkkaTransport(Config tcp) => Key.Length == 0 && (IsOpen || tcp.GetBoolean("enable-ssl"));

    /// <summary>Rejects a port that accepts anybody, and one that its peers cannot connect to.</summary>
    /// <param name="hasPeers">Whether the application joins a cluster.</param>
    /// <exception cref="ConfigurationException">The port needs a key.</exception>
    public static void Check(Config config, bool hasPeers)
    {
        var settings = From(new Settings(config, Section));
        var tcp = config.GetConfig(Tcp);
        var hasOwnTransport =
            tcp.GetString("transport-class") != TransportClass
            || config.GetStringList("akka.remote.enabled-transports") is not [Tcp];
        if (settings.IsOpen)
            return;
        if (hasOwnTransport && !RequiresClientCertificate(tcp))
            throw Unprotected("has a transport whose protection Eos cannot check: remove that setting");
        if (hasOwnTransport || settings.Key.Length > 0)
            return;

        if (tcp.GetBoolean("enable-ssl"))
        {
            if (!RequiresClientCertificate(tcp))
                throw Unprotected("has TLS that verifies no client certificate: require mutual authentication");
        }
        else if (hasPeers || tcp.GetInt("port") != 0 || !HostSettings.IsLoopback(tcp.GetString("hostname")))
        {
            throw Unprotected($"has no key: call WithEosRemotingKey on every member, or set {Section}.key");
        }
    }

    private static bool RequiresClientCertificate(Config tcp) =>
        tcp.GetBoolean("enable-ssl")
        && tcp.GetBoolean("ssl.require-mutual-authentication")
        && !tcp.GetBoolean("ssl.suppress-validation");

    private static ConfigurationException Unprotected(string problem) =>
        new(
            $"anyone who can connect to the application's remoting port can act as any user of Eos, but that port "
                + $"{problem}. If something else protects the port, set {Section}.open = on"
        );

    private static void CheckLength(string key)
    {
        if (key.Length < MinKeyLength)
            throw new ConfigurationException(
                $"{Section}.key must have at least {MinKeyLength} characters, but has {key.Length}"
            );
    }
}
