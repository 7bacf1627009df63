using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;
using Eos.Remoting;

namespace Eos.Hosting;

/// <summary>
/// The transport of an application with Eos: mutual TLS if <see cref="ApplicationRemoting"/> has a key for it, and
/// otherwise Akka.NET's own. The choice is made here, because only now are all the application's settings known.
/// </summary>
internal sealed class ApplicationTransport : Transport
{
    /// <summary>The default of <c>transport-class</c> in Akka.NET's reference configuration.</summary>
    private const string AkkaTransport = "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote";

    private readonly Transport _inner;

    /// <summary>Called by Akka.NET, which finds this class through <c>transport-class</c>.</summary>
    public ApplicationTransport(ActorSystem system, Config config)
    {
        _inner = ApplicationRemoting.ChooseKey(system.Settings.Config) is { } key
            ? new TlsTransport(system, config, CredentialsOf(key))
            : (Transport)Activator.CreateInstance(Type.GetType(AkkaTransport, throwOnError: true)!, system, config)!;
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

    private static Credentials CredentialsOf(string key) =>
        Credentials.From(ConfigurationFactory.ParseString(KeyFile.Line(KeyFile.ClientKey, key)));
}
