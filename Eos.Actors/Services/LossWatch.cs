using Akka.Actor;
using Akka.Cluster;
using Eos.Operations;
using Eos.Views;
using static Akka.Cluster.ClusterEvent;

namespace Eos.Services;

/// <summary>
/// Tells the gateway when a node leaves the cluster. What its directories were asked is lost with it; by then the
/// shard region knows that they have to be found again, and holds what is asked until they are. The view hears of every
/// node that leaves or can't be reached: nobody is sent there any more.
/// </summary>
internal sealed class LossWatch : ReceiveActor
{
    public const string Name = "loss-watch";

    private readonly Cluster _cluster = Cluster.Get(Context.System);

    public LossWatch(IActorRef gateway, IActorRef views)
    {
        // It has handed over its shards, and may be their coordinator: the next one answers only after half a second.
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
