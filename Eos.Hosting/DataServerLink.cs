using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using Eos.Client;
using Eos.Gateway;

namespace Eos.Host;

/// <summary>How a data server asks for its open files: at its own node's gateway, or at any of the cluster.</summary>
internal static class DataServerLink
{
    private static readonly GatewayProtocol.Claim Claim = new(0, 0, "root", "localhost", "fst");

    public static EosClient Connect(ActorSystem system, EosHandles eos, TimeSpan timeout)
    {
        if (eos.Gateway is not null)
            return EosNode.Connect(system, eos, Claim, timeout);
        var mediator = DistributedPubSub.Get(system).Mediator;
        var transport = new ActorTransport(
            system,
            _ => (outgoing, sender) => mediator.Tell(new Send(GatewayProtocol.Path, outgoing.Message), sender),
            () => ValueTask.CompletedTask
        );
        var settings = ClientSettings.From(new Kernel.Settings(system.Settings.Config, "eos.client"));
        return new EosClient(new GatewayLink(transport, settings), Claim, timeout);
    }
}
