using Akka.Actor;
using Eos.Client;
using Eos.Gateway;

namespace Eos.Services;

internal static class OwnClient
{
    /// <summary>A client of root at this node's gateway, which may start later. It waits as long as it takes.</summary>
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
