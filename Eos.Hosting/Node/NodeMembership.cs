using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Eos.Api;
using Eos.Host.Http;
using Eos.Journal;
using Eos.Kernel;
using Eos.Remoting;
using Eos.Roster;
using Eos.Uplinks;

namespace Eos.Host;

/// <summary>Registers a node of the <c>eos</c> program in its instance's roster.</summary>
internal static class NodeMembership
{
    /// <summary>Waits until the node has the instance's keys and format, then keeps them up to date.</summary>
    /// <exception cref="EosException">ENOTSUP: this build does not support the instance's format.</exception>
    public static async Task<NodeRoster> JoinAsync(
        ActorSystem system,
        string name,
        HostSettings settings,
        DataFolder folder,
        NodeEncryption encryption,
        HttpDoors endpoints,
        bool hasRedis,
        Uplink? uplink,
        CancellationToken ended
    )
    {
        var cluster = Cluster.Get(system);
        var node = Master.Incarnation.FromAddress(cluster.SelfUniqueAddress);
        var mayBeOpen = hasRedis && !NodeRecord.Read(folder.Path).ProtectsRedis;
        var info = new NodeInfo(node, name, NodeVersion.Server, Levels.Current)
        {
            DataAddress = endpoints.FstPort == 0 ? "" : $"{settings.Host}:{endpoints.FstPort}",
            Geotag = settings.Geotag,
            ConsoleUrl = ConsoleUrlOf(system, settings.Host, endpoints),
            Authority = endpoints.Certificate?.Authority?.Fingerprint ?? "",
            RootAddresses = RootAddressesOf(system, settings.Host, endpoints.RootPort),
            IsRedisOpen = mayBeOpen && NodeKeytab.LeavesRedisOpen(system.Settings.Config, onLoopback: false),
            IsRedisOpenOnLoopback = mayBeOpen && NodeKeytab.LeavesRedisOpen(system.Settings.Config, onLoopback: true),
            S3Urls = S3UrlsOf(settings.Host, endpoints),
            IsFolderOpen = !folder.IsPrivate,
            HasUplink = uplink is not null,
        };
        var roster = new NodeRoster(
            KvGroup.Get(system).Client,
            info,
            KeyRing.Find(system)!,
            new FormatFile(folder.Path),
            Logging.GetLogger(system, "roster")
        )
        {
            Encryption = encryption,
            UplinkRoster = uplink is null ? null : () => uplink.Roster,
            CertificateExpires = () =>
                (uint)Math.Clamp(endpoints.Certificate?.Expires.ToUnixTimeSeconds() ?? 0, 0, uint.MaxValue),
            UncoveredNames = () => string.Join(", ", endpoints.Certificate?.UncoveredNames ?? []),
        };
        await roster.JoinAsync(ended);
        _ = BackgroundLoop.RunAsync(
            "the roster poll",
            () => roster.PollAsync(settings.KeysInterval, ended),
            system.Log.Error,
            ended
        );
        return roster;
    }

    private static string ConsoleUrlOf(ActorSystem system, string host, HttpDoors endpoints)
    {
        if (
            endpoints.MgmPort != 0
            && system.Settings.Config.GetString("eos.http.public-url", "") is { Length: > 0 } url
        )
            return new Uri(new Uri(url), $"{ConsoleEndpoint.Path}/").AbsoluteUri;

        // On loopback, a browser needs no certificate. Whoever allows logins without TLS may have no TLS port open.
        var http = HttpSettings.From(new Kernel.Settings(system.Settings.Config, "eos.http"));
        var isPlain = endpoints.TlsPort == 0 || (http.IsTlsOptional && !(http.IsExposed && http.ConsoleNeedsTls));
        var (scheme, port) = isPlain ? ("http", endpoints.MgmPort) : ("https", endpoints.TlsPort);
        return port == 0 ? "" : new UriBuilder(scheme, host, port, $"{ConsoleEndpoint.Path}/").Uri.AbsoluteUri;
    }

    private static string S3UrlsOf(string host, HttpDoors endpoints)
    {
        (string Scheme, int Port)[] ports = [("https", endpoints.S3Ports.Secure), ("http", endpoints.S3Ports.Plain)];
        return string.Join(
            ',',
            ports.Where(one => one.Port != 0).Select(one => new UriBuilder(one.Scheme, host, one.Port).Uri)
        );
    }

    private static string RootAddressesOf(ActorSystem system, string host, int port)
    {
        string[] names = [host, system.Settings.Config.GetString("eos.root.alias", "")];
        return port == 0 ? "" : string.Join(',', names.Where(name => name.Length > 0).Select(name => $"{name}:{port}"));
    }
}
