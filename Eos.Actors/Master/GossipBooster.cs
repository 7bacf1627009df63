using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace Eos.Master;

/// <summary>
/// Makes the cluster gossip, and its leader act, ten times a second while the membership changes. A failed node's
/// directories wait for both. Akka.NET has only fixed intervals, which can thus be long enough for an idle node.
/// </summary>
internal sealed class GossipBooster : ReceiveActor, IWithTimers
{
    public const string DaemonPath = "/system/cluster/core/daemon";

    /// <summary>The ticks that follow any change, because the cluster's state lags behind its events.</summary>
    private const int MinTicks = 10;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly ICanTell _daemon;
    private int _ticksLeft;

    /// <param name="daemon">The cluster's actor that receives the <see cref="AkkaTicks"/>.</param>
    public GossipBooster(ICanTell daemon)
    {
        _daemon = daemon;
        Receive<ClusterEvent.IClusterDomainEvent>(_ =>
        {
            _ticksLeft = MinTicks;
            if (!Timers.IsTimerActive(nameof(Tick)))
                Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TimeSpan.Zero, Interval);
        });
        Receive<Tick>(_ => OnTick());
    }

    /// <summary>The internal messages of Akka.NET's own timers. Lacks those that its version does not have.</summary>
    public static IReadOnlyList<object> AkkaTicks { get; } =
    [
        .. from name in (string[])["LeaderActionsTick", "GossipTick"]
        let type = typeof(Cluster).Assembly.GetType($"Akka.Cluster.InternalClusterAction+{name}")
        where type is not null
        select Activator.CreateInstance(type, nonPublic: true)!,
    ];

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ICanTell daemon) => Akka.Actor.Props.Create(() => new GossipBooster(daemon));

    protected override void PreStart()
    {
        if (AkkaTicks.Count < 2)
            Context.GetLogger().Warning("failover is slower with this version of Akka.NET than with that of Eos");
        _cluster.Subscribe(
            Self,
            ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
            typeof(ClusterEvent.IMemberEvent),
            typeof(ClusterEvent.IReachabilityEvent)
        );
    }

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    /// <summary>Checks that all members are up and reachable, and have seen the latest gossip.</summary>
    private static bool IsSettled(ClusterEvent.CurrentClusterState state) =>
        state.Unreachable.IsEmpty
        && state.Members.All(member => member.Status == MemberStatus.Up && state.SeenBy.Contains(member.Address));

    private void OnTick()
    {
        foreach (var tick in AkkaTicks)
            _daemon.Tell(tick, ActorRefs.NoSender);
        _ticksLeft = IsSettled(_cluster.State) ? _ticksLeft - 1 : MinTicks;
        if (_ticksLeft == 0)
            Timers.Cancel(nameof(Tick));
    }

    private sealed record Tick;
}
