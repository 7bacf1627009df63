using Akka.Actor;
using Akka.Cluster;
using Eos.Operations;
using Eos.Views;
using static Akka.Cluster.ClusterEvent;

namespace Eos.Services;

/// <summary>
/// Notifies the gateway when a node leaves the cluster, because requests to that node's directories are lost. By then
/// the shard region buffers new requests until the directories are located again. Also reports removed and unreachable
/// nodes to the view, so that no client is sent to them.
/// </summary>
internal sealed class LossWatch : ReceiveActor
{
    public const string Name = "loss-watch";

    private readonly Cluster _cluster = Cluster.Get(Context.System);

    public LossWatch(IActorRef gateway, IActorRef views)
    {
        // A leaving node has handed off its shards. If it was the coordinator, its successor needs 0.5 s to respond.
        Receive<MemberLeft>(_ => gateway.Tell(new GatewaySignals.NodeGone()));
        Receive<MemberRemoved>(e =>
        {
            views.Tell(new ViewProtocol.NodeLost(e.Member.Address));
            gateway.Tell(new GatewaySignals.NodeGone());
        });
        Receive<UnreachableMember>(e => views.Tell(new ViewProtocol.NodeLost(e.Member.Address)));
        Receive<ReachableMember>(e => views.Tell(new ViewProtocol.NodeReached(e.Member.Address)));
    }

    public static Props Props(IActorRef gateway, IActorRef views) =>
        Akka.Actor.Props.Create(() => new LossWatch(gateway, views));

    protected override void PreStart()
    {
        var mode = SubscriptionInitialStateMode.InitialStateAsEvents;
        _cluster.Subscribe(Self, mode, typeof(MemberLeft), typeof(MemberRemoved), typeof(IReachabilityEvent));
    }

    protected override void PostStop() => _cluster.Unsubscribe(Self);
}
