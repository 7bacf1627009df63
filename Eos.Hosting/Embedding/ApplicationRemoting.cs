using Akka.Configuration;
using Eos.Host;
using Eos.Remoting;
using Settings = Eos.Kernel.Settings;

namespace Eos.Hosting;

/// <summary>
/// Decides how the remoting port of an application with an embedded node is protected. Whoever is accepted at that port
/// can act as any user, and receives the instance's key.
/// </summary>
internal static class ApplicationRemoting
{
    private const string Tcp = "akka.remote.dot-netty.tcp";
    private const string Loopback = "127.0.0.1";

    /// <summary>The default port: any free one, spelled so that it differs from the application's own 0.</summary>
    private const string AnyPort = "00";

    private static readonly string TransportClass = $"{typeof(ApplicationTransport).FullName}, Eos.Hosting";

    /// <summary>Returns the transport and the address of an application that sets none.</summary>
    /// <param name="foundsCluster">False if the application joins its cluster by other means, and so has peers.</param>
    public static Config Defaults(bool foundsCluster)
    {
        var port = foundsCluster ? AnyPort : "0";
        return ConfigurationFactory.ParseString(
            $$"""{{Tcp}} { hostname = "{{Loopback}}", port = "{{port}}", transport-class = "{{TransportClass}}" }"""
        );
    }

    /// <summary>Returns the settings of a member that uses a key, whether or not it has an Eos node.</summary>
    /// <exception cref="ConfigurationException">The key is too short.</exception>
    public static Config WithKey(string key) =>
        ConfigurationFactory.ParseString(
            $"""
            {KeyFile.Line(RemotingKey.Setting, RemotingKey.Validate(key))}
            {KeyFile.Line($"{Tcp}.transport-class", TransportClass)}
            """
        );

    /// <summary>Returns the shared key, or a random one for a port that only Eos has asked for.</summary>
    /// <returns>Null if the application has set up remoting of its own without a key.</returns>
    public static string? ChooseKey(Config config)
    {
        if (RemotingKey.From(new Settings(config, RemotingKey.Section)) is { Length: > 0 } shared)
            return shared;

        var tcp = config.GetConfig(Tcp);
        var hasOwnRemoting =
            tcp.GetString("hostname") != Loopback
            || tcp.GetString("port") != AnyPort
            || tcp.GetBoolean("enable-ssl")
            || config.GetStringList("akka.cluster.seed-nodes", []).Count > 0;
        return hasOwnRemoting ? null : ClusterKey.NewSecret();
    }

    /// <summary>Checks whether the port requires a key, or a client certificate by Akka.NET's TLS.</summary>
    public static bool IsProtected(Config config)
    {
        var tcp = config.GetConfig(Tcp);
        if (tcp.GetString("transport-class") == TransportClass && ChooseKey(config) is not null)
            return true;
        return tcp.GetBoolean("enable-ssl")
            && tcp.GetBoolean("ssl.require-mutual-authentication")
            && !tcp.GetBoolean("ssl.suppress-validation");
    }
}
