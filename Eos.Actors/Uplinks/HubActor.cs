using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Eos.Fst;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Master;
using Eos.Remoting;
using Eos.Roster;
using Eos.Traffic;
using Eos.Views;
using static Eos.Uplinks.UplinkProtocol;
using PubSub = Akka.Cluster.Tools.PublishSubscribe;

namespace Eos.Uplinks;

/// <summary>The dependencies of a gateway's hub.</summary>
/// <param name="OtherGateways">Returns the addresses of the other gateways.</param>
/// <param name="ReadClusterState">Reads the cluster state from the metadata store, or returns null on timeout.</param>
/// <param name="ReadIndex">Reads an index for a node that cannot reach the leader.</param>
/// <param name="HasSession">Checks whether this node's session is valid.</param>
/// <param name="Linked">The set of running nodes, which the hub updates.</param>
internal sealed record HubDependencies(
    UplinkSettings Settings,
    Func<IEnumerable<Address>> OtherGateways,
    Func<TimeSpan, Task<ClusterPicture?>> ReadClusterState,
    Func<SystemProtocol.ScanIndex, Task<SystemProtocol.IAnswer>> ReadIndex,
    Func<bool> HasSession,
    LinkedNodes Linked,
    IClock Clock
)
{
    public IActorRef Views { get; init; } = ActorRefs.Nobody;

    public IActorRef Directories { get; init; } = ActorRefs.Nobody;

    /// <summary>The actor that publishes configuration changes.</summary>
    public IActorRef Instance { get; init; } = ActorRefs.Nobody;

    /// <summary>The publish/subscribe mediator.</summary>
    public IActorRef Mediator { get; init; } = ActorRefs.Nobody;
}

/// <summary>
/// Runs on each gateway, acknowledges the heartbeats of disk-only nodes, and forwards changes to the local view and the
/// other gateways. A node is online while any gateway receives its heartbeats. Requests, orders and responses pass
/// through the hub of a gateway that the node is linked to. Path: <c>/user/uplink-hub</c>.
/// </summary>
internal sealed class HubActor : ReceiveActor, IWithTimers
{
    /// <summary>The max number of nodes and filesystems per relay, to stay well below the frame limit.</summary>
    private const int MaxRelayItems = 2_000;

    private readonly HubDependencies _dependencies;
    private readonly Dictionary<Incarnation, HubNode> _nodes = [];

    /// <summary>The nodes whose missing changes were requested since the last tick.</summary>
    private readonly HashSet<Incarnation> _gapsRequested = [];
    private readonly DemandSums _demands = new();
    private readonly ReplyRoutes _replyRoutes;
    private NodeRowPartitioner? _shares;
    private bool _isRefreshing;
    private bool _isRefreshPending;
    private long _ticks;

    public HubActor(HubDependencies parts)
    {
        _dependencies = parts;
        _replyRoutes = new ReplyRoutes(Context, parts.Clock);
        Receive<Heartbeat>(_ => IsFromNode, HandleHeartbeat);
        Receive<Relay>(_ => IsFromNode, HandleRelay);
        Receive<Gaps>(_ => IsFromNode, FillGaps);
        Receive<IForDirectory>(
            _ => IsFromNode,
            message => parts.Directories.Tell(message, _replyRoutes.ProxyFor(Sender))
        );
        Receive<FstProtocol.IOrder>(
            _ => IsFromNode,
            order =>
                parts.Views.Tell(new ViewProtocol.Deliver(order, _replyRoutes.ProxyFor(Sender)) { IsForwarded = true })
        );
        Receive<KvDoorProtocol.Requests>(
            _ => IsFromNode,
            read => IndexReader.RelayAsync(read, parts.ReadIndex).PipeTo(Sender)
        );
        Receive<TrafficProtocol.Demand>(demand => _demands.Update(demand, parts.Clock.Now));
        Receive<Tick>(_ => HandleTick());
        Receive<InstanceProtocol.Published>(_ => RefreshClusterState());
        Receive<ClusterStateLoaded>(seen => HandleClusterState(seen.Picture));
        Receive<PubSub.SubscribeAck>(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Whether the sender is a node. Client messages come from <c>/system</c> or have no sender.</summary>
    private bool IsFromNode => Sender.Path.Elements is ["user" or "temp", ..];

    public static Props Props(HubDependencies parts) => Akka.Actor.Props.Create(() => new HubActor(parts));

    protected override void PreStart()
    {
        _dependencies.Instance.Tell(new InstanceProtocol.Subscribe { SkipsAccounts = true });
        _dependencies.Mediator.Tell(new PubSub.Subscribe(TrafficProtocol.Name, Self));
        Timers.StartSingleTimer(nameof(Tick), new Tick(), _dependencies.Settings.Interval);
    }

    private void HandleHeartbeat(Heartbeat heartbeat)
    {
        var report = heartbeat.Report;
        var node = _nodes.GetValueOrDefault(report.Node) ?? Add(report.Node, relayed: report.From);
        var isNew = node.HeartbeatSender is null;
        node.HeartbeatSender = Sender;
        node.MissedHeartbeats = 0;
        node.Digest = heartbeat.Digest;
        Apply(node, report);
        if (report.IsUrgent || isNew)
            RelayToOthers([TakeUnrelayed(node) with { IsLast = report.IsLast }]);
        if (report.IsLast)
        {
            Remove(node, "has stopped");
            return;
        }

        if (!heartbeat.Demand.IsEmpty)
        {
            var demand = new TrafficProtocol.Demand(report.Node.Place, heartbeat.Demand);
            _dependencies.Mediator.Tell(new PubSub.Publish(TrafficProtocol.Name, demand));
        }
        if (_shares is null && !_isRefreshing)
            RefreshClusterState();
        SendReceipt(
            node,
            node.GetRowsIfOutdated(_shares),
            gapAt: node.Ledger.LastChange < report.To ? heartbeat.Number : 0
        );
    }

    /// <summary>Sends a receipt only with a valid session, so that nodes otherwise switch gateways.</summary>
    private void SendReceipt(HubNode node, NodeRows? rows, ulong gapAt)
    {
        if (_dependencies.HasSession())
            node.HeartbeatSender?.Tell(
                new Receipt(node.Ledger.LastChange, rows, _demands.Without(node.Ledger.Node.Place)) { GapAt = gapAt }
            );
    }

    private void HandleRelay(Relay relay)
    {
        var gaps = ImmutableArray.CreateBuilder<Gap>();
        foreach (var report in relay.Reports)
        {
            var node = _nodes.GetValueOrDefault(report.Node);
            if (report.IsLast)
            {
                if (node is not null)
                    Remove(node, "has stopped");
                continue;
            }

            node ??= report.From == 0 ? Add(report.Node, relayed: 0) : null;
            if (node is not null)
                ApplyRelayed(node, report);
            node?.NoteRelay(Sender);
            if ((node is null || node.Ledger.LastChange < report.To) && _gapsRequested.Add(report.Node))
                gaps.Add(new Gap(report.Node, node?.Ledger.LastChange ?? 0));
        }
        if (gaps.Count > 0)
            Sender.Tell(new Gaps(gaps.ToImmutable()));
    }

    /// <summary>Applies a report from another gateway and marks it as already relayed.</summary>
    private void ApplyRelayed(HubNode node, NodeReport report)
    {
        Apply(node, report);
        if (node.Relayed >= report.From)
            node.Relayed = Math.Max(node.Relayed, report.To);
    }

    private void FillGaps(Gaps gaps)
    {
        var now = _dependencies.Clock.Now;
        var reports = gaps.Nodes.Select(gap => _nodes.GetValueOrDefault(gap.Node)?.Since(gap.Has, now));
        foreach (var relay in RelaysOf(reports.OfType<NodeReport>()))
            Sender.Tell(relay);
    }

    private void Apply(HubNode node, NodeReport report)
    {
        node.MissedIntervals = 0;
        node.ClockAhead = report.Clock - _dependencies.Clock.Now;
        report = node.Ledger.ReuseUnchanged(report);
        if (!node.Ledger.Apply(report))
            return;
        _dependencies.Views.Tell(
            new ViewProtocol.LinkReported(node.Name, node.Uplink, report.Changed, report.Silent)
            {
                System = node.Ledger.System,
                Ahead = node.ClockAhead,
            }
        );
    }

    private void HandleTick()
    {
        Timers.StartSingleTimer(nameof(Tick), new Tick(), _dependencies.Settings.Interval);
        List<NodeReport> heard = [];
        foreach (var node in _nodes.Values.ToList())
        {
            if (node.HeartbeatSender is not null && node.MissedHeartbeats == 0)
                heard.Add(TakeUnrelayed(node));
            if (node.HeartbeatSender is not null && ++node.MissedHeartbeats > _dependencies.Settings.SilenceIntervals)
                node.HeartbeatSender = null;
            if (++node.MissedIntervals > _dependencies.Settings.SilenceIntervals)
                Remove(node, "has stopped sending heartbeats");
            else if (node.ChooseRoute())
                _dependencies.Views.Tell(new ViewProtocol.LinkRouted(node.Name, node.Via));
        }
        _replyRoutes.StopUnused();
        RelayToOthers(heard);
        _gapsRequested.Clear();
        _demands.RemoveExpired(_dependencies.Clock.Now);
        if (++_ticks > _dependencies.Settings.SilenceIntervals)
            _dependencies.Linked.Complete();
        RefreshClusterState();
    }

    /// <summary>Returns the changes not yet relayed to the other gateways, and marks them as relayed.</summary>
    private NodeReport TakeUnrelayed(HubNode node)
    {
        var report = node.Since(node.Relayed, _dependencies.Clock.Now);
        node.Relayed = Math.Max(node.Relayed, report.To);
        return report;
    }

    private void RelayToOthers(List<NodeReport> reports)
    {
        foreach (var relay in RelaysOf(reports))
        foreach (var other in _dependencies.OtherGateways())
            ActorAt(Context.System, DirectLanes.HostPortOf(other), HubName).Tell(relay);
    }

    private static IEnumerable<Relay> RelaysOf(IEnumerable<NodeReport> reports)
    {
        var some = ImmutableArray.CreateBuilder<NodeReport>();
        var size = 0;
        foreach (var report in reports)
        {
            some.Add(report);
            size += 1 + report.Changed.Length;
            if (size < MaxRelayItems)
                continue;
            yield return new Relay(some.DrainToImmutable());
            size = 0;
        }
        if (size > 0)
            yield return new Relay(some.DrainToImmutable());
    }

    /// <param name="relayed">The number of the last change that the other gateways should already have.</param>
    private HubNode Add(Incarnation run, ulong relayed)
    {
        var node = _nodes[run] = new HubNode(run, ActorAt(Context.System, run.Place, UplinkName)) { Relayed = relayed };
        _dependencies.Linked.Add(run, node.Uplink.Path.Address);
        Context.GetLogger().Info("node {0} is linked", run);
        return node;
    }

    private void Remove(HubNode node, string why)
    {
        _nodes.Remove(node.Ledger.Node);
        _dependencies.Linked.Remove(node.Ledger.Node);
        _dependencies.Views.Tell(new ViewProtocol.LinkLost(node.Name));
        Context.GetLogger().Info("node {0} {1}", node.Name, why);
    }

    /// <summary>Reads the cluster state, but only while some node sends heartbeats to this hub.</summary>
    private void RefreshClusterState()
    {
        _isRefreshPending = _isRefreshing;
        if (!_nodes.Values.Any(node => node.HeartbeatSender is not null))
        {
            _shares = null;
            return;
        }
        if (_isRefreshing)
            return;
        _isRefreshing = true;
        _dependencies
            .ReadClusterState(_dependencies.Settings.SilenceIntervals * _dependencies.Settings.Interval)
            .PipeTo(Self, success: picture => new ClusterStateLoaded(picture));
    }

    private void HandleClusterState(ClusterPicture? picture)
    {
        _isRefreshing = false;
        if (_isRefreshPending)
            RefreshClusterState();
        if (picture is null)
            return;
        var gateways = GatewayList.From(RosterState.From(picture));
        if (_shares?.IsBuiltFrom(picture, gateways) == true)
        {
            _shares.Version = picture.Version;
            return;
        }

        _shares = new NodeRowPartitioner(picture, gateways);
        foreach (var node in _nodes.Values)
            if (node.HeartbeatSender is not null && node.GetRowsIfOutdated(_shares) is { } rows)
                SendReceipt(node, rows, gapAt: 0);
    }

    private sealed record Tick;

    private sealed record ClusterStateLoaded(ClusterPicture? Picture);
}
