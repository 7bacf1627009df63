using Akka.Actor;
using Eos.Client;
using Eos.Gateway;

namespace Eos.Services;

internal static class LocalRootClient
{
    /// <summary>Creates a root client, without a timeout, for the local gateway, which may start later.</summary>
    public static EosClient Connect(ActorSystem system, string app)
    {
        var gateway = system.ActorSelection(GatewayProtocol.Path);
        var transport = new ActorTransport(
            system,
            _ => (outgoing, sender) => gateway.Tell(outgoing.Message, sender),
            () => ValueTask.CompletedTask
        );
        var settings = ClientSettings.From(new Kernel.Settings(system.Settings.Config, "eos.client"));
        return new EosClient(
            new GatewayLink(transport, settings),
            new GatewayProtocol.Claim(0, 0, "root", "localhost", app)
        );
    }
}
