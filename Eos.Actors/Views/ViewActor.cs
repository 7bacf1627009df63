using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Views;

/// <summary>
/// Builds the view from reports and the configuration, publishes it to subscribers, and forwards orders to filesystems.
/// Path: <see cref="ViewProtocol.Path"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ViewActor : ReceiveActor, IWithTimers
{
    private readonly Dictionary<FsId, IActorRef> _servers = [];
    private readonly Dictionary<string, (NodeLiveness Pulse, HashSet<FsId> Filesystems)> _linked = [];
    private readonly Dictionary<string, IActorRef?> _forwardingHubs = [];

    /// <summary>The filesystems marked as lost. Any report from their disk-only node restores them.</summary>
    private readonly HashSet<FsId> _markedLost = [];
    private readonly HashSet<IActorRef> _subscribers = [];
    private readonly PendingKeeps _keeps = new();
    private readonly OpSource _ops = OpSource.Fresh();
    private readonly TimeSpan _publishInterval;
    private readonly IActorRef _instance;
    private ViewState _state = ViewState.Empty;
    private ulong _publishedVersion;

    /// <param name="instance">The actor that publishes the configuration, or <c>Nobody</c> if there is none.</param>
    public ViewActor(ViewSettings settings, IClock clock, IActorRef instance)
    {
        _publishInterval = settings.PublishInterval;
        _instance = instance;
        Receive<FstProtocol.FsReport>(
            _ => !IsTrustedSender(Sender),
            _ => Context.GetLogger().Warning("ignoring a filesystem report from untrusted sender {0}", Sender)
        );
        Receive<FstProtocol.FsReport>(report =>
        {
            var next = _state.Apply(report, clock.Now, isHere: Sender.Path.Address.HasLocalScope);
            if (ReferenceEquals(next, _state))
                return;
            var known = _state.Reported.GetValueOrDefault(report.Identity.Id);
            _state = next;
            _servers[report.Identity.Id] = Sender;
            if (known is null)
                Context.GetLogger().Info("discovered filesystem {0}", report.Identity);
            if (IsUrgent(known, next.Reported[report.Identity.Id]))
                PublishNow();
        });
        Receive<ViewProtocol.LinkReported>(reported => HandleLink(reported, clock.Now));
        Receive<ViewProtocol.LinkRouted>(routed => _forwardingHubs[routed.Node] = routed.Via);
        Receive<ViewProtocol.LinkLost>(lost =>
        {
            _forwardingHubs.Remove(lost.Node);
            if (_linked.Remove(lost.Node, out var node))
                SetLost(
                    node.Filesystems.Where(fs => _state.Reported[fs].Liveness?.Node == lost.Node),
                    clock.Now,
                    "its node is unreachable or has stopped"
                );
        });
        Receive<ViewProtocol.NodeLost>(lost =>
            SetLost(FilesystemsOf(lost.Node), clock.Now, "its node is unreachable or has stopped")
        );
        Receive<ViewProtocol.NodeReached>(back =>
            SetLost(FilesystemsOf(back.Node), null, "its node is reachable again")
        );
        Receive<ViewProtocol.PortsRefuse>(x => SetLost(x.Filesystems, clock.Now, "its data port refuses connections"));
        Receive<InstanceProtocol.Published>(p =>
        {
            _state = _state.Apply(ViewConfiguration.Parse(p.State));
            PublishNow();
        });
        Receive<ViewProtocol.Subscribe>(_ =>
        {
            if (_subscribers.Add(Sender))
                Context.Watch(Sender);
            Sender.Tell(new ViewProtocol.Published(_state));
        });
        Receive<Terminated>(gone => _subscribers.Remove(gone.ActorRef));
        Receive<ViewProtocol.Deliver>(Route);
        Receive<SendKeeps>(_ => _keeps.TakeAll().ForEach(keep => Deliver(new(keep, Self))));
        Receive<FstProtocol.Noted>(_ => { });
        Receive<Akka.Cluster.Tools.PublishSubscribe.SubscribeAck>(_ => { });
        Receive<ViewProtocol.Publish>(_ =>
        {
            if (_publishedVersion != _state.Version)
                PublishNow();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ViewSettings settings, IClock clock, IActorRef instance) =>
        Akka.Actor.Props.Create(() => new ViewActor(settings, clock, instance));

    protected override void PreStart()
    {
        _instance.Tell(new InstanceProtocol.Subscribe { SkipsAccounts = true });
        Timers.StartPeriodicTimer("publish", new ViewProtocol.Publish(), _publishInterval);
    }

    /// <summary>
    /// Checks whether the sender is below <c>/user</c>, as filesystems are. Clients can publish to any topic, but their
    /// messages come from a tunnel below <c>/system</c> or have no sender.
    /// </summary>
    private static bool IsTrustedSender(IActorRef sender) => sender.Path.Elements is ["user", ..];

    /// <summary>Checks for news that a client's immediate retry depends on.</summary>
    private static bool IsUrgent(ViewState.Heard? before, ViewState.Heard now) =>
        before is null
        || before.IsLost != now.IsLost
        || !before.Report.FailedUpdates.SequenceEqual(now.Report.FailedUpdates);

    private void Route(ViewProtocol.Deliver x)
    {
        if (x.Order is InlineProtocol.StoreReplica store)
            Deliver(x with { Order = _keeps.AttachTo(store) });
        else if (x.Order is InlineProtocol.SettleReplicas { Settlement: Settlement.Keep } keep && !IsLocal(keep.Fs))
        {
            _keeps.Add(keep);
            if (!Timers.IsTimerActive(nameof(SendKeeps)))
                Timers.StartSingleTimer(nameof(SendKeeps), new SendKeeps(), PendingKeeps.MaxDelay);
        }
        else
            Deliver(x);
    }

    private bool IsLocal(FsId fs) => _state.Reported.GetValueOrDefault(fs) is { IsHere: true };

    private void Deliver(ViewProtocol.Deliver x)
    {
        var link = _state.Reported.GetValueOrDefault(x.Order.Fs)?.Liveness?.Node;
        // A hub accepts only senders below `/user`, which orders that expect a response already have.
        if (!x.IsForwarded && link is not null && _forwardingHubs.GetValueOrDefault(link) is { } hub)
            hub.Tell(x.Order, x.Order is ReplicaOrder ? x.Sender : Self);
        else if (_servers.TryGetValue(x.Order.Fs, out var server))
            server.Tell(x.Order, x.Sender);

        // An unregistered filesystem will never confirm the drop, so confirm it on its behalf.
        if (!x.IsForwarded && x.Order is FstProtocol.DropReplicas drop && IsUnregistered(drop.Fs))
            x.Sender.Tell(new FstProtocol.ReplicaDropped(drop.Directory, _ops.Next(), drop.Fs, drop.Files));
    }

    private void HandleLink(ViewProtocol.LinkReported reported, Instant now)
    {
        if (!_linked.TryGetValue(reported.Node, out var node))
        {
            var first = new NodeLiveness.Reading(now, reported.Ahead, reported.Ahead, reported.System);
            node = _linked[reported.Node] = (new NodeLiveness(reported.Node, first), []);
        }
        node.Pulse.Renew(now, reported.Ahead, reported.System);

        var isUrgent = false;
        foreach (var report in reported.Changed)
        {
            var id = report.Identity.Id;
            var known = _state.Reported.GetValueOrDefault(id);
            _state = _state.Apply(report, node.Pulse);
            var heard = _state.Reported[id];
            if (heard.Liveness != node.Pulse)
                continue;
            _servers[id] = reported.Uplink;
            node.Filesystems.Add(id);
            isUrgent |= IsUrgent(known, heard);
        }
        foreach (var id in reported.Silent)
            _state = _state.WithSilent(id, node.Pulse);
        if (isUrgent)
            Self.Tell(new ViewProtocol.Publish()); // Publishes after the queued reports of other nodes.
        if (_markedLost.Count > 0)
            SetLost(
                node.Filesystems.Where(fs => _markedLost.Remove(fs) && Runs(_state.Reported[fs])),
                null,
                "its node has reported"
            );

        bool Runs(ViewState.Heard fs) =>
            fs.Liveness == node.Pulse && fs.Report.Health.Boot != FstProtocol.BootStatus.Down;
    }

    /// <summary>Checks whether the filesystem was removed with <c>fs rm</c>.</summary>
    private bool IsUnregistered(FsId fs) =>
        _state.Configuration.Filesystems.TryGetValue(fs, out var configured) && configured.IsUnregistered;

    private IEnumerable<FsId> FilesystemsOf(Address node) =>
        _servers.Where(server => server.Value.Path.Address == node).Select(server => server.Key);

    /// <summary>Marks filesystems offline, or online if <c>lostAt</c> is null, and publishes at once.</summary>
    private void SetLost(IEnumerable<FsId> filesystems, Instant? lostAt, string why)
    {
        FsId[] marked = [.. filesystems];
        if (lostAt is not null)
            _markedLost.UnionWith(marked);
        var next = _state.WithLost(marked, lostAt);
        if (ReferenceEquals(next, _state))
            return;
        _state = next;
        var state = lostAt is null ? "online" : "offline";
        Context.GetLogger().Info("filesystem {0} is {1}: {2}", string.Join(", ", marked), state, why);
        PublishNow();
    }

    private void PublishNow()
    {
        _publishedVersion = _state.Version;
        foreach (var reader in _subscribers)
            reader.Tell(new ViewProtocol.Published(_state));
    }

    private sealed record SendKeeps : INoSerializationVerificationNeeded;
}
