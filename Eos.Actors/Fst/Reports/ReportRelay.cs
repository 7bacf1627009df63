using System.ComponentModel;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Tools.PublishSubscribe;
using Eos.Remoting;
using static Eos.Fst.FstProtocol;

namespace Eos.Fst;

/// <summary>
/// Forwards this node's filesystem reports to all views: directly to the local view, and by publish/subscribe to the
/// others, where the next report replaces a lost one. Subscriptions spread by gossip, so a new node would miss the
/// first reports and could not place files. Each newly found view therefore receives the latest reports directly, and
/// also the reports of each filesystem's boot. Path: <c>/user/reports</c>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReportRelay : ReceiveActor, IWithTimers
{
    public const string Name = "reports";

    /// <summary>The publish/subscribe topic that every view subscribes to.</summary>
    public const string Topic = "eos-fst-reports";

    /// <summary>The max polls for a new member's view. A view that starts later is reached by gossip.</summary>
    private const int MaxPolls = 50;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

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
                Self.Tell(new PollView(up.Member.Address, 1));
        });
        Receive<ClusterEvent.MemberRemoved>(removed => _views.Remove(removed.Member.Address));
        Receive<PollView>(PollForView);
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
        // A filesystem reports zero replicas until its sweep has counted them.
        if (before?.Health.Boot != report.Health.Boot || (before.Usage.Replicas == 0 && report.Usage.Replicas > 0))
            foreach (var view in _views.Values)
                view.Forward(report);
    }

    private void PollForView(PollView look)
    {
        if (_views.ContainsKey(look.Node) || look.Number > MaxPolls)
            return;
        Context
            .ActorSelection(new RootActorPath(look.Node) / "user" / Context.System.NameOf("views"))
            .Tell(new Identify(null));
        ((IWithTimers)this).Timers.StartSingleTimer(look.Node, look with { Number = look.Number + 1 }, PollInterval);
    }

    private sealed record PollView(Address Node, int Number) : INoSerializationVerificationNeeded;
}
