using Akka.Actor;
using Akka.Cluster;

namespace Eos.Host;

/// <summary>
/// Slows down the cluster's gossip and leader actions while all members are up and reachable. Any membership or
/// reachability event restores the configured intervals at once, so failover takes no longer.
/// </summary>
internal sealed class GossipThrottle : ReceiveActor, IWithTimers
{
    /// <summary>How long the configured intervals last after an event, so that it reaches all members.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(3);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Action<bool> _setThrottled;

    public GossipThrottle(Action<bool> setThrottled)
    {
        _setThrottled = setThrottled;
        Receive<Settled>(_ => ThrottleIfStable());
        ReceiveAny(_ => Resume());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Does nothing if the actor system was configured with another scheduler.</summary>
    public static void Start(ActorSystem system)
    {
        if (system.Scheduler is not TicklessScheduler scheduler)
            return;
        Action<bool> setThrottled = scheduler.SetMembershipThrottled;
        system.ActorOf(Props.Create(() => new GossipThrottle(setThrottled)), "gossip-throttle");
    }

    /// <summary>The subscription starts with a snapshot of the cluster, which counts as an event.</summary>
    protected override void PreStart() =>
        _cluster.Subscribe(Self, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.IReachabilityEvent));

    protected override void PostStop()
    {
        _cluster.Unsubscribe(Self);
        _setThrottled(false);
    }

    private void Resume()
    {
        _setThrottled(false);
        Timers.StartSingleTimer(nameof(Settled), new Settled(), SettleTime);
    }

    private void ThrottleIfStable()
    {
        var state = _cluster.State;
        if (state.Unreachable.IsEmpty && state.Members.All(member => member.Status == MemberStatus.Up))
            _setThrottled(true);
        else
            Resume();
    }

    private sealed record Settled;
}
