using System.Collections.Immutable;
using System.Text;
using Akka.Actor;
using Eos.Api;
using Eos.Gateway;
using Eos.Kernel;
using static Eos.Mounts.LeaseManagerProtocol;

namespace Eos.Mounts;

/// <summary>
/// Manages the leases of this node's mounts. While there are mounts, it polls all nodes for changed directories and
/// registers the leases at their <see cref="RecallGate"/>, so directories store no lease state.
/// </summary>
internal sealed class LeaseManagerActor : ReceiveActor, IWithTimers
{
    /// <summary>The max size of the rows in one response to an administrator, in bytes.</summary>
    private const int MaxListBytes = 100_000;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(150),
        RegistrationTimeout = TimeSpan.FromMilliseconds(500),
        RecallWaitTimeout = TimeSpan.FromSeconds(1);

    private readonly string _self;

    private readonly MountCounts _counts;
    private readonly Func<IEnumerable<Address>> _nodes;
    private readonly IClock _clock;
    private readonly MountLeaseTable _leases = new();

    private readonly Dictionary<string, ChangeSource> _sources = [];

    /// <summary>The renewals that are waiting for their leases to be registered on all nodes.</summary>
    private readonly List<(Grant Grant, IActorRef Asker, Instant Since)> _registering = [];

    /// <summary>The mounts that are waiting for a recall.</summary>
    private readonly Dictionary<ulong, (OpId Op, IActorRef Asker, Instant Since)> _awaiting = [];

    /// <summary>When all nodes were last polled.</summary>
    private Instant _polledAt;

    private bool _isPollDue;

    /// <param name="nodes">Returns all members that host directories, including unreachable ones.</param>
    /// <param name="clock">A monotonic clock.</param>
    public LeaseManagerActor(
        Address self,
        RecallGate gate,
        MountCounts counts,
        Func<IEnumerable<Address>> nodes,
        IClock clock
    )
    {
        (_self, _counts, _nodes, _clock) = (NameOf(self), counts, nodes, clock);
        Receive<Grant>(Renew);
        Receive<LeaseProtocol.AwaitRecall>(Await);
        Receive<Tick>(_ => HandleTick());
        Receive<AskNow>(_ => PollNodes());
        Receive<AskChanges>(question => Sender.Tell(gate.HandlePoll(_self, question, Sender)));
        Receive<Changes>(HandleChanges);
        Receive<Order>(HandleOrder);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>The time up to which all changes are known, or null if a node has not replied yet.</summary>
    private Instant? KnownAt =>
        _sources.Values.All(source => source.Last is not null)
            ? _sources.Values.Min(source => source.Last?.Sent)
            : null;

    public static Props Props(
        Address self,
        RecallGate gate,
        MountCounts counts,
        Func<IEnumerable<Address>> nodes,
        IClock clock
    ) => Akka.Actor.Props.Create(() => new LeaseManagerActor(self, gate, counts, nodes, clock));

    private static string NameOf(Address node) => $"{node.Host}:{node.Port}";

    private void Renew(Grant grant)
    {
        if (!Timers.IsTimerActive(nameof(Tick)))
            Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TimeSpan.Zero, Interval);
        _leases.Receive(grant.Renewal, grant.Uid, _clock.Now);
        _registering.Add((grant, Sender, _clock.Now));
        _isPollDue |= !IsReady(grant);
        Advance();
    }

    private bool IsReady(Grant grant) => !grant.Renewal.Binds || _leases.IsRegistered(grant.Renewal.Mount, grant.Uid);

    private void Await(LeaseProtocol.AwaitRecall request)
    {
        var op = request.Head.Op;
        if (_awaiting.TryGetValue(request.Mount, out var earlier) || _awaiting.Count < 2 * _leases.Mounts.Count)
            _awaiting[request.Mount] = (op, Sender, earlier.Op == op ? earlier.Since : _clock.Now);
        else
            Sender.Tell(NoRecall(op));
        Advance();
    }

    private static GatewayProtocol.Refused NoRecall(OpId op) => new(op, Errno.TimedOut, "no lease was recalled");

    private void HandleTick()
    {
        var now = _clock.Now;
        _leases.RemoveIdleMounts(now);
        _leases.UpdateCounts(_counts, now);
        foreach (var (mount, waiting) in _awaiting)
            if ((now - waiting.Since > RecallWaitTimeout || _leases.Mounts.Count == 0) && _awaiting.Remove(mount))
                waiting.Asker.Tell(NoRecall(waiting.Op));
        if (_leases.Mounts.Count == 0)
            Timers.Cancel(nameof(Tick));
        var nodes = _leases.Mounts.Count > 0 ? _nodes().Distinct().ToList() : [];
        foreach (var gone in _sources.Keys.Except(nodes.Select(NameOf)).ToList())
        {
            _sources.Remove(gone);
            _leases.DropAll(now); // The node's last changes are unknown.
        }

        foreach (var node in nodes.Where(node => !_sources.ContainsKey(NameOf(node))))
        {
            var keeper = Context.ActorSelection($"{node}/user/{Self.Path.Name}");
            _sources[NameOf(node)] = new ChangeSource(question => keeper.Tell(question, Self));
        }

        PollNodes();
        Advance();
    }

    private void PollNodes()
    {
        (_polledAt, _isPollDue) = (_clock.Now, false);
        foreach (var source in _sources.Values)
            source.Poll(_leases, _polledAt);
    }

    private void HandleChanges(Changes changes)
    {
        _sources.GetValueOrDefault(changes.Node)?.HandleChanges(changes, _leases, _clock.Now);
        Advance();
    }

    /// <summary>Replies to the renewals, mounts and nodes that no longer need to wait.</summary>
    private void Advance()
    {
        var (now, knownAt) = (_clock.Now, KnownAt);
        _leases.Registered = _sources.Values.Min(source => (ulong?)source.RegisteredOf(_leases)) ?? 0;
        foreach (var due in _registering.FindAll(one => IsReady(one.Grant) || now - one.Since > RegistrationTimeout))
        {
            _registering.Remove(due);
            var (renewal, uid, host) = due.Grant;
            var terms = _leases.Renew(renewal, uid, host, now, knownAt);
            due.Asker.Tell(new Granted(_self, terms with { Lag = terms.Lag - (now - due.Since) }));
        }

        var confirmed = _leases.Recalls.FindConfirmed(now) ?? _leases.Position;
        foreach (var mount in _leases.Recalls.MountsToNotify)
            if (_awaiting.Remove(mount, out var waiting))
                waiting.Asker.Tell(new GatewayProtocol.Done(waiting.Op));
        foreach (var source in _sources.Values.Where(source => source.Confirm(confirmed)))
            source.Poll(_leases, now);
        if (_isPollDue && knownAt >= _polledAt)
            PollNodes();
    }

    private void HandleOrder(Order order)
    {
        var meant = _leases.Mounts.Where(holder => order.Mount == 0 || holder.Mount == order.Mount).ToList();
        var rows = ImmutableArray.CreateBuilder<Row>();
        var room = MaxListBytes;
        foreach (var holder in meant)
        {
            var row = RowOf(holder, order.Deed == Deed.ListLeases ? room / 16 : 0);
            room -=
                64 + Encoding.UTF8.GetByteCount(row.Host + row.Place + row.AwaitedNode) + (8 * row.Directories.Length);
            if (room >= 0)
                rows.Add(row);
            if (order.Deed == Deed.DropLeases)
                _leases.Drop(holder, _clock.Now);
            if (order.Deed == Deed.Evict)
                holder.EvictionReason = order.Reason;
        }

        Sender.Tell(new LeaseManagerProtocol.Mounts(_self, rows.ToImmutable(), (ulong)(meant.Count - rows.Count)));
    }

    private Row RowOf(LeaseHolder holder, int maxLeases) =>
        new(
            holder.Mount,
            holder.Uid,
            holder.Host,
            holder.Location,
            _clock.Now - holder.RenewedAt,
            (ulong)holder.Leases.Count,
            [.. holder.Leases.Take(maxLeases).Order()]
        )
        {
            Wait = holder.Wait.Time,
            AwaitedNode = holder.Wait.Node,
        };

    private sealed record Tick;
}
