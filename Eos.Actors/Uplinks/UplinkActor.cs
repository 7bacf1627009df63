using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Master;
using Eos.Remoting;
using Eos.Roster;
using Eos.Traffic;
using static Eos.Fst.FstProtocol;
using static Eos.Uplinks.UplinkProtocol;
using PubSub = Akka.Cluster.Tools.PublishSubscribe;

namespace Eos.Uplinks;

/// <summary>
/// Stands in on a disk-only node for the views, directories, configuration and publish/subscribe that cluster members
/// get from the cluster. Path: <c>/user/uplink</c>.
/// </summary>
internal sealed class UplinkActor : ReceiveActor, IWithTimers
{
    /// <summary>The delay that batches urgent reports, since filesystems start and stop together.</summary>
    private static readonly TimeSpan UrgentBatchDelay = TimeSpan.FromMilliseconds(10);

    private readonly UplinkDependencies _dependencies;
    private readonly Uplink _uplink;
    private readonly GatewaySelector _gateways;
    private readonly LocalDiskTracker _disks;
    private readonly HashSet<IActorRef> _subscribers = [];
    private readonly Dictionary<string, IActorRef> _hubs = [];
    private IActorRef _traffic = ActorRefs.Nobody;
    private ImmutableArray<TrafficProtocol.Row> _demand = [];
    private NodeRows? _rows;
    private InstanceState? _instance;
    private ulong _heartbeats;
    private bool _isDrained;
    private bool _isSearching;
    private bool _isRestarting;

    /// <summary>The number of heartbeats since any gateway last responded.</summary>
    private int _unanswered;

    public UplinkActor(UplinkDependencies parts, GatewayList first, Uplink uplink)
    {
        _dependencies = parts;
        _uplink = uplink;
        _disks = new LocalDiskTracker(parts.Self, parts.ReportInterval);
        _gateways = new GatewaySelector(parts.Self.Place);
        _gateways.SetKnownGateways(first.Places);

        Receive<Tick>(_ => HandleTick());
        Receive<Urgent>(_ => SendAll(report => report with { IsUrgent = true }));
        Receive<Receipt>(HandleReceipt);
        Receive<GatewayList>(found =>
        {
            _isSearching = false;
            UpdateGateways(found);
        });
        Receive<FsReport>(HandleReport);
        Receive<IOrder>(order => _disks.ActorOf(order.Fs)?.Forward(order));
        Receive<IForDirectory>(message => BestHub?.Forward(message));
        Receive<KvDoorProtocol.Requests>(read => BestHub?.Forward(read));
        Receive<InstanceProtocol.Subscribe>(_ => AddSubscriber());
        Receive<Terminated>(gone => _subscribers.Remove(gone.ActorRef));
        Receive<PubSub.Subscribe>(subscription => _traffic = subscription.Ref);
        Receive<PubSub.Publish>(published => _demand = ((TrafficProtocol.Demand)published.Message).Rows);
        Receive<Leave>(_ =>
        {
            Timers.CancelAll();
            SendAll(report => report with { IsUrgent = true, IsLast = true });
            Become(() => ReceiveAny(_ => { }));
            Sender.Tell(Akka.Done.Instance);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static Instant MonotonicNow => BootClock.Instance.Now;

    private IActorRef? BestHub => _gateways.Best is { } best ? HubAt(best.Address) : null;

    protected override void PreStart() => Self.Tell(new Tick());

    /// <summary>Restarts the node, since a new actor cannot continue this incarnation's change numbers.</summary>
    protected override void PostRestart(Exception reason) => Restart($"the uplink failed: {ErrorText.Of(reason)}");

    private void HandleTick()
    {
        Timers.StartSingleTimer(nameof(Tick), new Tick(), _dependencies.Settings.Interval);
        _gateways.Tick();
        _disks.MarkUnresponsive(MonotonicNow);
        if (_unanswered > 1 && !_isSearching)
        {
            _isSearching = true;
            _dependencies.FindGateways().PipeTo(Self);
        }
        if (_unanswered++ >= _dependencies.Settings.IsolationIntervals)
            Restart("no gateway has responded within eos.formation.isolation");

        SendAll(report => report);
        _demand = [];
        PublishLinks();
    }

    /// <summary>Records a report. A drained node sends all, since <c>node drain</c> awaits a newer one.</summary>
    private void HandleReport(FsReport report)
    {
        if (
            _disks.RecordReport(report, Sender, MonotonicNow, isWanted: _isDrained)
            && !Timers.IsTimerActive(nameof(Urgent))
        )
            Timers.StartSingleTimer(nameof(Urgent), new Urgent(), UrgentBatchDelay);
    }

    private void SendAll(Func<NodeReport, NodeReport> mark)
    {
        foreach (var gateway in _gateways.Chosen)
            Send(gateway, mark);
    }

    /// <summary>Sends only new changes. A new gateway gets older ones from its peers or reports a gap.</summary>
    private void Send(GatewaySelector.Gateway gateway, Func<NodeReport, NodeReport> mark)
    {
        var report = mark(_disks.Ledger.Since(gateway.Sent ?? _disks.Ledger.LastChange, _dependencies.Clock.Now));
        gateway.Sent = report.To;
        HubAt(gateway.Address).Tell(new Heartbeat(++_heartbeats, report, _rows?.Digest ?? 0, _demand));
    }

    private void HandleReceipt(Receipt receipt)
    {
        if (_gateways.RecordReceipt(DirectLanes.HostPortOf(Sender.Path.Address)) is not { } gateway)
            return;
        _unanswered = 0;
        _uplink.RecordResponse();
        if (receipt.GapAt > gateway.FilledAt)
        {
            gateway.Sent = receipt.Has;
            Send(gateway, report => report with { IsUrgent = true });
            gateway.FilledAt = _heartbeats;
        }
        if (!receipt.Demand.IsEmpty)
            _traffic.Tell(new TrafficProtocol.Demand("others", receipt.Demand));

        // A gateway omits the rows of filesystems whose reports it has not received yet.
        if (receipt.Rows is { } rows && receipt.Has >= _disks.CompleteSince)
            ApplyRows(rows);
        PublishLinks();
    }

    /// <summary>Applies rows. A new cluster forces a restart, as restored metadata may not match the disks.</summary>
    private void ApplyRows(NodeRows rows)
    {
        if (_rows is not null && ClusterOf(rows) != ClusterOf(_rows))
        {
            Restart("all gateways stopped and then formed a new cluster");
            return;
        }
        if (rows.Version < _rows?.Version)
            return;

        _rows = rows;
        var roster = RosterState.From(new ClusterPicture(rows.Version, rows.Values, [], null));
        _isDrained = roster.Drains.ContainsKey(_dependencies.Self.Place);
        _instance = InstanceRows.Read(rows.Version, rows.Values);
        foreach (var reader in _subscribers)
            reader.Tell(new InstanceProtocol.Published(_instance));
        UpdateGateways(rows.Gateways);
        PublishLinks();
        _uplink.Roster = roster;

        static string? ClusterOf(NodeRows rows) => rows.Values.GetValueOrDefault(ClusterRoll.FoundedKey);
    }

    private void UpdateGateways(GatewayList gateways)
    {
        if (!gateways.Places.IsEmpty)
            _gateways.SetKnownGateways(gateways.Places);
    }

    private void AddSubscriber()
    {
        if (_subscribers.Add(Sender))
            Context.Watch(Sender);
        if (_instance is not null)
            Sender.Tell(new InstanceProtocol.Published(_instance));
    }

    private void PublishLinks()
    {
        var answering = _gateways.Chosen.Where(gateway => gateway.IsResponding).Select(gateway => gateway.Address);
        _uplink.CurrentLinks = new Uplink.Links(
            BestHub?.Path.Address,
            [.. answering],
            _unanswered <= _dependencies.Settings.SilenceIntervals
        );
    }

    private IActorRef HubAt(string place) =>
        _hubs.TryGetValue(place, out var hub) ? hub : _hubs[place] = ActorAt(Context.System, place, HubName);

    private void Restart(string why)
    {
        if (_isRestarting)
            return;
        _isRestarting = true;
        Context.GetLogger().Warning("this node is restarting: {0}", why);
        _dependencies.Restart();
    }

    /// <summary>Notifies the gateways that the node is stopping. The reply is <see cref="Akka.Done"/>.</summary>
    internal sealed record Leave;

    private sealed record Tick;

    private sealed record Urgent;
}
