using System.Collections.Immutable;
using System.Text;
using Akka.Actor;
using Eos.Kernel;
using static Eos.Mounts.KeeperProtocol;

namespace Eos.Mounts;

/// <summary>
/// Keeps the leases of the mounts that use this node. While there are some, it asks all nodes which directories have
/// changed. So directories know nothing of leases, sleep as ever, and no change waits for a mount.
/// </summary>
internal sealed class KeeperActor : ReceiveActor, IWithTimers
{
    /// <summary>Bytes of the rows in one answer to an administrator.</summary>
    private const int MaxListed = 100_000;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(150);

    private readonly string _self;
    private readonly ChangeLog _log;
    private readonly MountCounts _counts;
    private readonly Func<IEnumerable<Address>> _nodes;
    private readonly IClock _clock;
    private readonly LeaseBook _book = new();

    /// <summary>The last answer of each node that has directories; null: none has come.</summary>
    private readonly Dictionary<string, Changes?> _sources = [];

    /// <param name="nodes">All members that have directories, also those that can't be reached.</param>
    /// <param name="clock">One that never jumps.</param>
    public KeeperActor(Address self, ChangeLog log, MountCounts counts, Func<IEnumerable<Address>> nodes, IClock clock)
    {
        (_self, _log, _counts, _nodes, _clock) = (NameOf(self), log, counts, nodes, clock);
        Receive<Grant>(Renew);
        Receive<Tick>(_ => AskNodes());
        Receive<AskChanges>(Answer);
        Receive<Changes>(Learn);
        Receive<Order>(CarryOut);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(
        Address self,
        ChangeLog log,
        MountCounts counts,
        Func<IEnumerable<Address>> nodes,
        IClock clock
    ) => Akka.Actor.Props.Create(() => new KeeperActor(self, log, counts, nodes, clock));

    private static string NameOf(Address node) => $"{node.Host}:{node.Port}";

    private void Renew(Grant grant)
    {
        if (!Timers.IsTimerActive(nameof(Tick)))
            Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TimeSpan.Zero, Interval);
        var isKnown = _sources.Count > 0 && !_sources.ContainsValue(null);
        var knownAt = isKnown ? _sources.Values.Min(last => last!.Sent) : default(Instant?);
        Sender.Tell(new Granted(_self, _book.Renew(grant.Renewal, grant.Uid, grant.Host, _clock.Now, knownAt)));
    }

    private void AskNodes()
    {
        var now = _clock.Now;
        _book.ForgetSilent(now);
        _book.Count(_counts, now);
        if (_book.Mounts.Count == 0)
            Timers.Cancel(nameof(Tick));
        var nodes = _book.Mounts.Count > 0 ? _nodes().Distinct().ToList() : [];
        foreach (var gone in _sources.Keys.Except(nodes.Select(NameOf)).ToList())
        {
            _sources.Remove(gone);
            _book.DropAll(); // its last changes are not known
        }

        foreach (var node in nodes)
        {
            _sources.TryAdd(NameOf(node), null);
            var last = _sources[NameOf(node)];
            Context
                .ActorSelection($"{node}/user/{Self.Path.Name}")
                .Tell(new AskChanges(last?.Log ?? 0, last?.Count ?? 0, now));
        }
    }

    private void Answer(AskChanges question)
    {
        var (count, directories) = _log.After(question.Seen);
        var whole = question.Log == _log.Id ? directories : null;
        Sender.Tell(new Changes(_self, question.Sent, _log.Id, count, whole is not null, whole ?? []));
    }

    private void Learn(Changes changes)
    {
        if (!_sources.TryGetValue(changes.Node, out var last) || changes.Sent <= last?.Sent)
            return;

        _sources[changes.Node] = changes;
        if (!changes.IsWhole || changes.Log != last?.Log)
            _book.DropAll();
        foreach (var directory in changes.Directories)
            _book.NoteChange(directory);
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
                _book.Drop(holder);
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
