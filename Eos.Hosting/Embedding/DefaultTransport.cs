using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;
using Eos.Remoting;

namespace Eos.Hosting;

/// <summary>
/// The transport of an application that names none. Whoever reaches its port can act as any user, so a port that only
/// Eos has asked for needs a key, which never leaves the process. An application that sets an address or seed nodes has
/// peers, and gets Akka.NET's transport. The choice is made here, because only now are all its settings known.
/// </summary>
internal sealed class DefaultTransport : Transport
{
    /// <summary>The default host name.</summary>
    public const string Loopback = "127.0.0.1";

    /// <summary>The default port: any free one, spelled so that it differs from the application's own 0.</summary>
    public const string AnyPort = "00";

    /// <summary>Akka.NET's transport is an internal class, which Akka.NET also loads by this name.</summary>
    private const string AkkaTransport = "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote";

    private readonly Transport _inner;

    /// <summary>Called by Akka.NET, which finds this class through <c>transport-class</c>.</summary>
    public DefaultTransport(ActorSystem system, Config config)
    {
        _inner = HasPeers(system.Settings.Config, config)
            ? (Transport)Activator.CreateInstance(Type.GetType(AkkaTransport, throwOnError: true)!, system, config)!
            : new TlsTransport(system, config, NewKey());
        System = system;
        Config = config;
        SchemeIdentifier = _inner.SchemeIdentifier;
    }

    public override long MaximumPayloadBytes => _inner.MaximumPayloadBytes;

    public override bool IsResponsibleFor(Address remote) => _inner.IsResponsibleFor(remote);

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen() => _inner.Listen();

    public override Task<AssociationHandle> Associate(Address remoteAddress) => _inner.Associate(remoteAddress);

    public override Task<bool> ManagementCommand(object message) => _inner.ManagementCommand(message);

    public override Task<bool> Shutdown() => _inner.Shutdown();

    private static bool HasPeers(Config all, Config tcp) =>
        tcp.GetString("hostname") != Loopback
        || tcp.GetString("port") != AnyPort
        || all.GetStringList("akka.cluster.seed-nodes", []).Count > 0;

    private static Credentials NewKey() =>
        Credentials.From(ConfigurationFactory.ParseString(KeyFile.Line(KeyFile.ClientKey, ClusterKey.NewSecret())));
}
