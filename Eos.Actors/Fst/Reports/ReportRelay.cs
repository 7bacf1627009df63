using System.ComponentModel;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Tools.PublishSubscribe;
using Eos.Remoting;
using static Eos.Fst.FstProtocol;

namespace Eos.Fst;

/// <summary>
/// Takes the reports of this node's filesystems to all views: to the one of this node at once, to the others by
/// publish/subscribe, where one may be lost because the next follows. Subscriptions spread by gossip, so a node that
/// has just joined would miss the first reports, and nobody could place a file until the next. So each view that is
/// found gets the last reports directly, and those of each filesystem's start. Path: `/user/reports`.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReportRelay : ReceiveActor, IWithTimers
{
    public const string Name = "reports";

    /// <summary>Every view subscribes to it.</summary>
    public const string Topic = "eos-fst-reports";

    /// <summary>A member starts its view soon after it is up. One that takes longer has the gossip by then.</summary>
    private const int MaxPolls = 50;

    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(200);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Dictionary<IActorRef, FsReport> _last = [];
    private readonly Dictionary<Address, IActorRef> _views = [];

    public ReportRelay(IActorRef local)
    {
        var mediator = DistributedPubSub.Get(Context.System).Mediator;
        Receive<FsReport>(report =>
        {
            local.Forward(report);
            mediator.Tell(new Publish(Topic, report), Sender);
            Remember(report);
        });
        Receive<Terminated>(gone => _last.Remove(gone.ActorRef));
        Receive<ClusterEvent.MemberUp>(up =>
        {
            if (Context.System.MayHaveGateway(up.Member) && up.Member.UniqueAddress != _cluster.SelfUniqueAddress)
                Self.Tell(new Look(up.Member.Address, 1));
        });
        Receive<ClusterEvent.MemberRemoved>(removed => _views.Remove(removed.Member.Address));
        Receive<Look>(LookForView);
        Receive<ActorIdentity>(identity =>
        {
            if (identity.Subject is { } view && _views.TryAdd(view.Path.Address, view))
                foreach (var (filesystem, report) in _last)
                    view.Tell(report, filesystem);
        });
    }

    ITimerScheduler IWithTimers.Timers { get; set; } = null!;

    public static Props Props(IActorRef local) => Akka.Actor.Props.Create(() => new ReportRelay(local));

    protected override void PreStart() =>
        _cluster.Subscribe(
            Self,
            ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
            typeof(ClusterEvent.MemberUp),
            typeof(ClusterEvent.MemberRemoved)
        );

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    private void Remember(FsReport report)
    {
        if (Sender.IsNobody())
            return;
        var before = _last.GetValueOrDefault(Sender);
        _last[Sender] = report;
        if (before is null)
            Context.Watch(Sender);
        // a filesystem says that it has no replica until its sweep has counted
        if (before?.Health.Boot != report.Health.Boot || (before.Usage.Replicas == 0 && report.Usage.Replicas > 0))
            foreach (var view in _views.Values)
                view.Forward(report);
    }

    private void LookForView(Look look)
    {
        if (_views.ContainsKey(look.Node) || look.Number > MaxPolls)
            return;
        Context
            .ActorSelection(new RootActorPath(look.Node) / "user" / Context.System.NameOf("views"))
            .Tell(new Identify(null));
        ((IWithTimers)this).Timers.StartSingleTimer(look.Node, look with { Number = look.Number + 1 }, LookInterval);
    }

    private sealed record Look(Address Node, int Number) : INoSerializationVerificationNeeded;
}
