using System.Collections.Immutable;
using System.Text;
using Akka.Actor;
using Eos.Api;
using Eos.Gateway;
using Eos.Kernel;
using static Eos.Mounts.KeeperProtocol;

namespace Eos.Mounts;

/// <summary>
/// Manages the leases of this node's mounts. While there are mounts, it polls all nodes for changed directories and
/// registers the leases at their <see cref="RecallGate"/>, so directories store no lease state.
/// </summary>
internal sealed class KeeperActor : ReceiveActor, IWithTimers
{
    /// <summary>The max size of the rows in one response to an administrator, in bytes.</summary>
    private const int MaxListed = 100_000;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(150),
        MaxRegistration = TimeSpan.FromMilliseconds(500),
        MaxAwaiting = TimeSpan.FromSeconds(1);

    private readonly string _self;

    private readonly MountCounts _counts;
    private readonly Func<IEnumerable<Address>> _nodes;
    private readonly IClock _clock;
    private readonly LeaseBook _book = new();

    private readonly Dictionary<string, ChangeSource> _sources = [];

    /// <summary>The renewals that are waiting for their leases to be registered on all nodes.</summary>
    private readonly List<(Grant Grant, IActorRef Asker, Instant Since)> _registering = [];

    /// <summary>The mounts that are waiting for a recall.</summary>
    private readonly Dictionary<ulong, (OpId Op, IActorRef Asker, Instant Since)> _awaiting = [];

    /// <summary>When all nodes were last polled.</summary>
    private Instant _askedAt;

    private bool _isAskingDue;

    /// <param name="nodes">Returns all members that host directories, including unreachable ones.</param>
    /// <param name="clock">A monotonic clock.</param>
    public KeeperActor(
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
        Receive<AskNow>(_ => AskNodes());
        Receive<AskChanges>(question => Sender.Tell(gate.Answer(_self, question, Sender)));
        Receive<Changes>(Learn);
        Receive<Order>(CarryOut);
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
    ) => Akka.Actor.Props.Create(() => new KeeperActor(self, gate, counts, nodes, clock));

    private static string NameOf(Address node) => $"{node.Host}:{node.Port}";

    private void Renew(Grant grant)
    {
        if (!Timers.IsTimerActive(nameof(Tick)))
            Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TimeSpan.Zero, Interval);
        _book.Receive(grant.Renewal, grant.Uid, _clock.Now);
        _registering.Add((grant, Sender, _clock.Now));
        _isAskingDue |= !IsReady(grant);
        Advance();
    }

    private bool IsReady(Grant grant) => !grant.Renewal.Binds || _book.IsRegistered(grant.Renewal.Mount, grant.Uid);

    private void Await(LeaseProtocol.AwaitRecall request)
    {
        var op = request.Head.Op;
        if (_awaiting.TryGetValue(request.Mount, out var earlier) || _awaiting.Count < 2 * _book.Mounts.Count)
            _awaiting[request.Mount] = (op, Sender, earlier.Op == op ? earlier.Since : _clock.Now);
        else
            Sender.Tell(NoRecall(op));
        Advance();
    }

    private static GatewayProtocol.Refused NoRecall(OpId op) => new(op, Errno.TimedOut, "no lease was recalled");

    private void HandleTick()
    {
        var now = _clock.Now;
        _book.ForgetSilent(now);
        _book.Count(_counts, now);
        foreach (var (mount, waiting) in _awaiting)
            if ((now - waiting.Since > MaxAwaiting || _book.Mounts.Count == 0) && _awaiting.Remove(mount))
                waiting.Asker.Tell(NoRecall(waiting.Op));
        if (_book.Mounts.Count == 0)
            Timers.Cancel(nameof(Tick));
        var nodes = _book.Mounts.Count > 0 ? _nodes().Distinct().ToList() : [];
        foreach (var gone in _sources.Keys.Except(nodes.Select(NameOf)).ToList())
        {
            _sources.Remove(gone);
            _book.DropAll(now); // The node's last changes are unknown.
        }

        foreach (var node in nodes.Where(node => !_sources.ContainsKey(NameOf(node))))
        {
            var keeper = Context.ActorSelection($"{node}/user/{Self.Path.Name}");
            _sources[NameOf(node)] = new ChangeSource(question => keeper.Tell(question, Self));
        }

        AskNodes();
        Advance();
    }

    private void AskNodes()
    {
        (_askedAt, _isAskingDue) = (_clock.Now, false);
        foreach (var source in _sources.Values)
            source.Ask(_book, _askedAt);
    }

    private void Learn(Changes changes)
    {
        _sources.GetValueOrDefault(changes.Node)?.Learn(changes, _book, _clock.Now);
        Advance();
    }

    /// <summary>Replies to the renewals, mounts and nodes that no longer need to wait.</summary>
    private void Advance()
    {
        var (now, knownAt) = (_clock.Now, KnownAt);
        _book.Registered = _sources.Values.Min(source => (ulong?)source.RegisteredOf(_book)) ?? 0;
        foreach (var due in _registering.FindAll(one => IsReady(one.Grant) || now - one.Since > MaxRegistration))
        {
            _registering.Remove(due);
            var (renewal, uid, host) = due.Grant;
            var terms = _book.Renew(renewal, uid, host, now, knownAt);
            due.Asker.Tell(new Granted(_self, terms with { Lag = terms.Lag - (now - due.Since) }));
        }

        var confirmed = _book.Recalls.FindConfirmed(now) ?? _book.Position;
        foreach (var mount in _book.Recalls.Untold)
            if (_awaiting.Remove(mount, out var waiting))
                waiting.Asker.Tell(new GatewayProtocol.Done(waiting.Op));
        foreach (var source in _sources.Values.Where(source => source.Confirm(confirmed)))
            source.Ask(_book, now);
        if (_isAskingDue && knownAt >= _askedAt)
            AskNodes();
    }

    private void CarryOut(Order order)
    {
        var meant = _book.Mounts.Where(holder => order.Mount == 0 || holder.Mount == order.Mount).ToList();
        var rows = ImmutableArray.CreateBuilder<Row>();
        var room = MaxListed;
        foreach (var holder in meant)
        {
            var row = RowOf(holder, order.Deed == Deed.ListLeases ? room / 16 : 0);
            room -= 48 + Encoding.UTF8.GetByteCount(row.Host + row.Place) + (8 * row.Directories.Length);
            if (room >= 0)
                rows.Add(row);
            if (order.Deed == Deed.DropLeases)
                _book.Drop(holder, _clock.Now);
            if (order.Deed == Deed.Evict)
                holder.Eviction = order.Reason;
        }

        Sender.Tell(new KeeperProtocol.Mounts(_self, rows.ToImmutable(), (ulong)(meant.Count - rows.Count)));
    }

    private Row RowOf(LeaseHolder holder, int maxLeases) =>
        new(
            holder.Mount,
            holder.Uid,
            holder.Host,
            holder.Place,
            _clock.Now - holder.Heard,
            (ulong)holder.Leases.Count,
            [.. holder.Leases.Take(maxLeases).Order()]
        );

    private sealed record Tick;
}
