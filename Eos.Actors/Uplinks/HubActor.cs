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
/// <param name="Others">Returns the addresses of the other gateways.</param>
/// <param name="Look">Reads the cluster state from the metadata store, or returns null on timeout.</param>
/// <param name="ReadIndex">Reads an index for a node that cannot reach the leader.</param>
/// <param name="Holds">Checks whether this node's session is valid.</param>
/// <param name="Linked">The set of running nodes, which the hub updates.</param>
internal sealed record HubParts(
    UplinkSettings Settings,
    Func<IEnumerable<Address>> Others,
    Func<TimeSpan, Task<ClusterPicture?>> Look,
    Func<SystemProtocol.ScanIndex, Task<SystemProtocol.IAnswer>> ReadIndex,
    Func<bool> Holds,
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
    private const int MaxInRelay = 2_000;

    private readonly HubParts _parts;
    private readonly Dictionary<Incarnation, HubNode> _nodes = [];

    /// <summary>The nodes whose missing changes were requested since the last tick.</summary>
    private readonly HashSet<Incarnation> _asked = [];
    private readonly DemandSums _demands = new();
    private readonly ReturnWays _returns;
    private RowShares? _shares;
    private bool _isLooking;
    private bool _isWoken;
    private long _turns;

    public HubActor(HubParts parts)
    {
        _parts = parts;
        _returns = new ReturnWays(Context, parts.Clock);
        Receive<Heartbeat>(_ => IsFromNode, HandleHeartbeat);
        Receive<Relay>(_ => IsFromNode, HandleRelay);
        Receive<Gaps>(_ => IsFromNode, Fill);
        Receive<IForDirectory>(_ => IsFromNode, message => parts.Directories.Tell(message, _returns.To(Sender)));
        Receive<FstProtocol.IOrder>(
            _ => IsFromNode,
            order => parts.Views.Tell(new ViewProtocol.Deliver(order, _returns.To(Sender)) { IsPassedOn = true })
        );
        Receive<KvDoorProtocol.Requests>(
            _ => IsFromNode,
            read => IndexReader.RelayAsync(read, parts.ReadIndex).PipeTo(Sender)
        );
        Receive<TrafficProtocol.Demand>(demand => _demands.Hear(demand, parts.Clock.Now));
        Receive<Tick>(_ => Turn());
        Receive<InstanceProtocol.Published>(_ => Look());
        Receive<Seen>(seen => HandlePicture(seen.Picture));
        Receive<PubSub.SubscribeAck>(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Whether the sender is a node. Client messages come from <c>/system</c> or have no sender.</summary>
    private bool IsFromNode => Sender.Path.Elements is ["user" or "temp", ..];

    public static Props Props(HubParts parts) => Akka.Actor.Props.Create(() => new HubActor(parts));

    protected override void PreStart()
    {
        _parts.Instance.Tell(new InstanceProtocol.Subscribe());
        _parts.Mediator.Tell(new PubSub.Subscribe(TrafficProtocol.Name, Self));
        Timers.StartSingleTimer(nameof(Tick), new Tick(), _parts.Settings.Interval);
    }

    private void HandleHeartbeat(Heartbeat heartbeat)
    {
        var report = heartbeat.Report;
        var node = _nodes.GetValueOrDefault(report.Node) ?? Add(report.Node, relayed: report.From);
        var isNew = node.Caller is null;
        node.Caller = Sender;
        node.CallerSilence = 0;
        node.Digest = heartbeat.Digest;
        Apply(node, report);
        if (report.IsUrgent || isNew)
            TellOthers([NextOf(node) with { IsLast = report.IsLast }]);
        if (report.IsLast)
        {
            Remove(node, "has stopped");
            return;
        }

        if (!heartbeat.Demand.IsEmpty)
        {
            var demand = new TrafficProtocol.Demand(report.Node.Place, heartbeat.Demand);
            _parts.Mediator.Tell(new PubSub.Publish(TrafficProtocol.Name, demand));
        }
        if (_shares is null && !_isLooking)
            Look();
        Answer(node, node.Lacks(_shares), gapAt: node.Ledger.Last < report.To ? heartbeat.Number : 0);
    }

    /// <summary>Sends a receipt only with a valid session, so that nodes otherwise switch gateways.</summary>
    private void Answer(HubNode node, NodeRows? rows, ulong gapAt)
    {
        if (_parts.Holds())
            node.Caller?.Tell(
                new Receipt(node.Ledger.Last, rows, _demands.Without(node.Ledger.Node.Place)) { GapAt = gapAt }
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
            if ((node is null || node.Ledger.Last < report.To) && _asked.Add(report.Node))
                gaps.Add(new Gap(report.Node, node?.Ledger.Last ?? 0));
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

    private void Fill(Gaps gaps)
    {
        var now = _parts.Clock.Now;
        var reports = gaps.Nodes.Select(gap => _nodes.GetValueOrDefault(gap.Node)?.Since(gap.Has, now));
        foreach (var relay in RelaysOf(reports.OfType<NodeReport>()))
            Sender.Tell(relay);
    }

    private void Apply(HubNode node, NodeReport report)
    {
        node.Silence = 0;
        node.Ahead = report.Clock - _parts.Clock.Now;
        report = node.Ledger.Share(report);
        if (!node.Ledger.Apply(report))
            return;
        _parts.Views.Tell(
            new ViewProtocol.LinkReported(node.Name, node.Uplink, report.Changed, report.Silent)
            {
                System = node.Ledger.System,
                Ahead = node.Ahead,
            }
        );
    }

    private void Turn()
    {
        Timers.StartSingleTimer(nameof(Tick), new Tick(), _parts.Settings.Interval);
        List<NodeReport> heard = [];
        foreach (var node in _nodes.Values.ToList())
        {
            if (node.Caller is not null && node.CallerSilence == 0)
                heard.Add(NextOf(node));
            if (node.Caller is not null && ++node.CallerSilence > _parts.Settings.Silence)
                node.Caller = null;
            if (++node.Silence > _parts.Settings.Silence)
                Remove(node, "has stopped sending heartbeats");
            else if (node.ChooseWay())
                _parts.Views.Tell(new ViewProtocol.LinkRouted(node.Name, node.Via));
        }
        _returns.EndUnused();
        TellOthers(heard);
        _asked.Clear();
        _demands.ForgetSilent(_parts.Clock.Now);
        if (++_turns > _parts.Settings.Silence)
            _parts.Linked.Complete();
        Look();
    }

    /// <summary>Returns the changes not yet relayed to the other gateways, and marks them as relayed.</summary>
    private NodeReport NextOf(HubNode node)
    {
        var report = node.Since(node.Relayed, _parts.Clock.Now);
        node.Relayed = Math.Max(node.Relayed, report.To);
        return report;
    }

    private void TellOthers(List<NodeReport> reports)
    {
        foreach (var relay in RelaysOf(reports))
        foreach (var other in _parts.Others())
            ActorAt(Context.System, DirectLanes.PlaceOf(other), HubName).Tell(relay);
    }

    private static IEnumerable<Relay> RelaysOf(IEnumerable<NodeReport> reports)
    {
        var some = ImmutableArray.CreateBuilder<NodeReport>();
        var size = 0;
        foreach (var report in reports)
        {
            some.Add(report);
            size += 1 + report.Changed.Length;
            if (size < MaxInRelay)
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
        _parts.Linked.Add(run, node.Uplink.Path.Address);
        Context.GetLogger().Info("node {0} is linked", run);
        return node;
    }

    private void Remove(HubNode node, string why)
    {
        _nodes.Remove(node.Ledger.Node);
        _parts.Linked.Remove(node.Ledger.Node);
        _parts.Views.Tell(new ViewProtocol.LinkLost(node.Name));
        Context.GetLogger().Info("node {0} {1}", node.Name, why);
    }

    /// <summary>Reads the cluster state, but only while some node sends heartbeats to this hub.</summary>
    private void Look()
    {
        _isWoken = _isLooking;
        if (!_nodes.Values.Any(node => node.Caller is not null))
        {
            _shares = null;
            return;
        }
        if (_isLooking)
            return;
        _isLooking = true;
        _parts
            .Look(_parts.Settings.Silence * _parts.Settings.Interval)
            .PipeTo(Self, success: picture => new Seen(picture));
    }

    private void HandlePicture(ClusterPicture? picture)
    {
        _isLooking = false;
        if (_isWoken)
            Look();
        if (picture is null)
            return;
        var gateways = GatewayList.From(RosterState.From(picture));
        if (_shares?.IsOf(picture, gateways) == true)
            return;

        _shares = new RowShares(picture, gateways);
        foreach (var node in _nodes.Values)
            if (node.Caller is not null && node.Lacks(_shares) is { } rows)
                Answer(node, rows, gapAt: 0);
    }

    private sealed record Tick;

    private sealed record Seen(ClusterPicture? Picture);
}
