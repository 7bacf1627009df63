using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;
using Eos.Remoting;
using Settings = Eos.Kernel.Settings;

namespace Eos.Hosting;

/// <summary>
/// The transport of an application with Eos. It uses mutual TLS with the key of <see cref="ApplicationRemoting"/>, or
/// with a random key that no other process has. An application that has turned on Akka.NET's TLS keeps Akka.NET's
/// transport. The choice is made here, because only now are all its settings known.
/// </summary>
internal sealed class ApplicationTransport : Transport
{
    /// <summary>The default of <c>transport-class</c> in Akka.NET's reference configuration.</summary>
    private const string AkkaTransport = "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote";

    private readonly Transport _inner;

    /// <summary>Called by Akka.NET, which finds this class through <c>transport-class</c>.</summary>
    public ApplicationTransport(ActorSystem system, Config config)
    {
        var settings = ApplicationRemoting.From(new Settings(system.Settings.Config, ApplicationRemoting.Section));
        _inner = settings.UsesAkkaTransport(config)
            ? (Transport)Activator.CreateInstance(Type.GetType(AkkaTransport, throwOnError: true)!, system, config)!
            : new TlsTransport(
                system,
                config,
                CredentialsOf(settings.Key.Length > 0 ? settings.Key : ClusterKey.NewSecret())
            );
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
