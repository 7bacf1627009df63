using Eos.Client;
using Eos.Kernel;
using static Eos.Api.LeaseProtocol;

namespace Eos.Mount;

/// <summary>Records who sent a request and when, which determines the age of its response.</summary>
/// <param name="AskedAt">The logical time, from <see cref="NodeTable.Tick"/>.</param>
internal sealed record Question(EosClient Caller, long AskedAt, Instant Sent);

/// <summary>Records that the server resolved a name to a node.</summary>
/// <param name="Parent">The parent directory, or null for the mount's root.</param>
internal sealed record Sighting(Question Asked, Node? Parent, string Name);

/// <summary>
/// Manages the directory leases of a mount. Cached data stays valid until its lease is recalled, but at most for
/// <see cref="MountOptions.Cache"/> after the last renewal, even if the mount is paused or disconnected. With binding
/// leases, changes wait for the recall, so opens can also be served from the cache.
/// </summary>
internal sealed class Leases(NodeTable nodes, TimeSpan cache, IClock clock)
{
    private const int MaxHeld = 50_000,
        MaxPositions = 64;

    /// <summary>The max age of cached data. Permissions can change without a recall, as when a token expires.</summary>
    private static readonly TimeSpan LongestSighting = TimeSpan.FromSeconds(45);

    /// <summary>How long after a change a directory is not leased, since a lease would delay the next change.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<ulong, Held> _held = [];
    private readonly HashSet<ulong> _toTake = [];
    private readonly HashSet<ulong> _toGiveUp = [];

    /// <summary>Recent positions in this epoch. A request sent after a tick reflects at least its position.</summary>
    private readonly List<(long Tick, ulong Position)> _positions = [];

    private ulong _epoch;
    private ulong _number;
    private ulong _answered;
    private Instant? _knownAt;
    private long _doubtedAt;

    /// <summary>A callback that requests an early renewal.</summary>
    public Action Hurry { get; set; } = () => { };

    /// <inheritdoc cref="Terms.IsBinding"/>
    public bool AreBinding { get; private set; }

    /// <summary>Whether the next renewal releases leases.</summary>
    public bool AreEnding => _toGiveUp.Count > 0;

    /// <summary>The logical time of the last change by this mount.</summary>
    public long ChangedAt { get; private set; }

    /// <inheritdoc cref="Renewed.HasOpenState"/>
    public bool HasOpenState { get; set; }

    /// <summary>The last time that a lookup used a lease or could have used one.</summary>
    public Instant WantedAt { get; private set; } = clock.Now;

    /// <summary>Creates the timestamp for a request. Call this method before sending the request.</summary>
    public Question Ask(EosClient caller) => new(caller, nodes.Tick(), clock.Now);

    /// <summary>Returns how long leases allow the kernel to cache a node, or null if they do not cover it.</summary>
    public TimeSpan? LifeOf(Node node, EosClient caller)
    {
        WantedAt = clock.Now;
        if (node is not { Sighting: var (asked, parent, name), IsRemoved: false, Stored.IsSpread: false })
            return null;
        if (parent is null)
            return LifeOf(node, asked, caller);
        return nodes.Find(parent, name) == node && (!node.IsDirectory || Covers(node, asked))
            ? LifeOf(parent, asked, caller)
            : null;
    }

    /// <summary>Returns how long a lease covers a response about a directory's entries, or null if none does.</summary>
    public TimeSpan? LifeOf(Node directory, Question asked, EosClient caller)
    {
        var now = WantedAt = clock.Now;
        var life = cache - (now - _knownAt);
        var isGood = asked.Caller == caller && asked.AskedAt > _doubtedAt && now - asked.Sent < LongestSighting;
        return life is { Ticks: > 0 } && isGood && Covers(directory, asked) ? life : null;
    }

    /// <summary>Checks whether a response about a directory's entries reflects all acknowledged changes.</summary>
    /// <param name="isOfNames">True if no file access is granted, so a later request may confirm the path.</param>
    public bool IsCurrent(Node directory, Question asked, EosClient caller, bool isOfNames = false) =>
        LifeOf(directory, asked, caller) is not null
        && AreBinding
        && clock.Now - _knownAt < BindingTime
        && Covers(Configuration, asked)
        && (
            CoversPath(directory, asked)
            || (isOfNames && directory.Reached is { } later && later.Caller == caller && CoversPath(directory, later))
        );

    /// <summary>Acquires all leases that <see cref="IsCurrent"/> needs for a response to a request by path.</summary>
    /// <param name="isUrgent">Whether similar requests are likely to follow immediately.</param>
    /// <returns>False if the directory is not leased.</returns>
    public bool TakePath(Node directory, Question asked, bool isUrgent)
    {
        if (!Take(directory, asked) || !HasOpenState)
            return false;

        if (!(directory.Reached?.AskedAt > asked.AskedAt))
            directory.Reached = asked;
        Take(Configuration, null, asked);
        foreach (var above in NodeTable.AncestorsOf(directory) ?? [])
            Take(above, asked);
        if (isUrgent && _toTake.Count > 0)
            Hurry();
        return true;
    }

    /// <summary>Returns how long a response may still be cached without a lease, or null if it has expired.</summary>
    public TimeSpan? YouthOf(Question? asked, EosClient caller) =>
        asked?.Caller == caller
        && asked.AskedAt > Math.Max(ChangedAt, _doubtedAt)
        && cache - (clock.Now - asked.Sent) is { Ticks: > 0 } rest
            ? rest
            : null;

    /// <summary>Acquires the leases that cover a response about a node under its newest name.</summary>
    public void Note(Node node, Question asked)
    {
        if (!See(node, asked))
            return;

        if (node.Sighting!.Parent is { } parent)
            Take(parent, asked);
        if (node.IsDirectory)
            Take(node, asked);
    }

    /// <summary>Records a node's state from the response to this mount's own change, which no lease covers.</summary>
    public void NoteOwn(Node node, EosClient caller)
    {
        node.ChangedAt = clock.Now;
        See(node, Ask(caller));
    }

    /// <summary>Acquires the lease that covers a response about a directory.</summary>
    /// <returns>Whether the lease is held or will be requested.</returns>
    public bool Take(Node directory, Question asked) =>
        !(AreBinding && asked.Sent < directory.ChangedAt + QuietTime) && Take(directory.Stored.Id, directory, asked);

    /// <summary>Awaits a change by this mount and releases the directory's lease, which avoids a recall.</summary>
    public async Task ChangingAsync(Node node, Task change)
    {
        if (AreBinding && DirectoryOf(node) is { } leased && _held.ContainsKey(leased.Stored.Id))
        {
            GiveUp(leased);
            Hurry();
        }

        try
        {
            await change;
        }
        finally
        {
            ChangedAt = nodes.Tick();
            node.Sighting = null;
            if (DirectoryOf(node) is { } directory)
                GiveUp(directory);
            else if (!node.IsRemoved)
                Doubt(); // The parent directory is unknown.
        }

        static Node? DirectoryOf(Node node) =>
            node.IsDirectory ? node
            : node.Names is [.., var named] ? named.Parent
            : null;
    }

    /// <summary>Invalidates all cached responses, because one proved stale before its recall arrived.</summary>
    public void Doubt() => _doubtedAt = nodes.Tick();

    /// <summary>Builds the next renewal request. Pass its response to <see cref="Accept"/>.</summary>
    public Renewal NextRenewal(ulong mount, string place)
    {
        var taken = Drain(_toTake).ConvertAll(directory => new Lease(directory, _held[directory].Position));
        foreach (var lease in taken)
            _held[lease.Directory].SentIn = _number + 1;
        return new Renewal(mount, place, _epoch, ++_number, [.. taken], [.. Drain(_toGiveUp)]);

        static List<ulong> Drain(HashSet<ulong> waiting)
        {
            var some = waiting.Take(MaxInMessage).ToList();
            waiting.ExceptWith(some);
            return some;
        }
    }

    /// <param name="sentAt">The time at which the renewal was sent.</param>
    public void Accept(Terms terms, Instant sentAt)
    {
        if (terms.Epoch != _epoch)
        {
            _held.Clear();
            _toTake.Clear();
            _toGiveUp.Clear();
            _positions.Clear();
        }

        _epoch = terms.Epoch;
        _knownAt = sentAt - terms.Lag;
        AreBinding = terms.IsBinding;
        foreach (var id in terms.Recalled)
        {
            if (_held.Remove(id, out var ended))
                ended.Directory?.ChangedAt = clock.Now;
            if (_toTake.Remove(id))
                _toGiveUp.Add(id);
        }

        if (_epoch != 0)
            _positions.Add((nodes.Tick(), terms.Position));
        if (_positions.Count > MaxPositions)
            _positions.RemoveAt(0);
        _answered = _number;
    }

    /// <param name="directory">The leased directory, or null for the lease on the configuration.</param>
    private bool Take(ulong id, Node? directory, Question asked)
    {
        if (_held.ContainsKey(id))
            return true;

        var at = _positions.FindLastIndex(answer => answer.Tick < asked.AskedAt);
        if (at < 0 || asked.AskedAt < ChangedAt || cache == TimeSpan.Zero)
            return false;

        if (_held.Count >= MaxHeld)
            foreach (var (old, _) in _held.OrderBy(one => one.Value.AskedAt).Take(MaxInMessage).ToList())
                GiveUp(old);
        _held[id] = new Held(directory, asked.AskedAt, _positions[at].Position);
        _toGiveUp.Remove(id);
        _toTake.Add(id);
        return true;
    }

    private bool CoversPath(Node directory, Question asked) =>
        NodeTable.AncestorsOf(directory)?.TrueForAll(above => Covers(above, asked)) == true;

    private bool Covers(Node directory, Question asked) => Covers(directory.Stored.Id, asked);

    private bool Covers(ulong id, Question asked) =>
        _held.GetValueOrDefault(id) is { } held && held.AskedAt <= asked.AskedAt && held.SentIn <= _answered;

    /// <summary>Records a lookup. Returns false if the node has no known name or a newer lookup exists.</summary>
    private bool See(Node node, Question asked)
    {
        if (node.Sighting?.Asked.AskedAt > asked.AskedAt)
            return false;

        node.Sighting = node switch
        {
            { Id: NodeTable.TopId } => new Sighting(asked, null, ""),
            { Place: null, Names: [.., var (parent, name)] } => new Sighting(asked, parent, name),
            _ => null,
        };
        return node.Sighting is not null;
    }

    private void GiveUp(Node changed)
    {
        changed.ChangedAt = clock.Now;
        GiveUp(changed.Stored.Id);
    }

    private void GiveUp(ulong directory)
    {
        _toTake.Remove(directory);
        if (_held.Remove(directory))
            _toGiveUp.Add(directory);
    }

    /// <summary>A lease that covers requests sent at or after <c>AskedAt</c>.</summary>
    private sealed record Held(Node? Directory, long AskedAt, ulong Position)
    {
        /// <summary>The sequence number of the renewal that reported the lease to the server.</summary>
        public ulong SentIn { get; set; } = ulong.MaxValue;
    }
}
