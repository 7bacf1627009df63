using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using Eos.Client;
using Eos.Gateway;
using Eos.Uplinks;

namespace Eos.Host;

/// <summary>Connects a data server to a gateway: its own node's, its uplink's, or any in the cluster.</summary>
internal static class DataServerLink
{
    private static readonly GatewayProtocol.Claim Claim = new(0, 0, "root", "localhost", "fst");

    public static EosClient Connect(ActorSystem system, EosHandles eos, TimeSpan timeout, Uplink? uplink = null)
    {
        if (eos.Gateway is not null)
            return EosNode.Connect(system, eos, Claim, timeout);
        var transport = new ActorTransport(
            system,
            _ => (outgoing, sender) => Send(outgoing.Message, sender),
            () => ValueTask.CompletedTask
        );
        var settings = ClientSettings.From(new Kernel.Settings(system.Settings.Config, "eos.client"));
        return new EosClient(new GatewayLink(transport, settings), Claim, timeout);

        void Send(object message, IActorRef sender)
        {
            if (uplink is null)
                DistributedPubSub.Get(system).Mediator.Tell(new Send(GatewayProtocol.Path, message), sender);
            else if (uplink.CurrentLinks.Best is { } gateway)
                system.ActorSelection($"{gateway}{GatewayProtocol.Path}").Tell(message, sender);
        }
    }
}
