using Eos.Client;
using Eos.Kernel;
using static Eos.Api.LeaseProtocol;

namespace Eos.Mount;

/// <summary>The instance has told this caller that a name has a node.</summary>
/// <param name="Parent">Null: the node is the top.</param>
/// <param name="AskedAt">A <see cref="NodeTable.Tick"/>.</param>
internal sealed record Sighting(EosClient Caller, Node? Parent, string Name, long AskedAt, Instant Came);

/// <summary>
/// The leases of a mount. What it has seen of a directory stays true until that is recalled, but only as far as the
/// last renewal can tell: so nothing is believed for longer than <see cref="MountOptions.Cache"/> after that, also
/// when the mount is paused or cut off.
/// </summary>
internal sealed class Leases(NodeTable nodes, TimeSpan cache, IClock clock)
{
    private const int MostHeld = 50_000,
        MostPositions = 64;

    /// <summary>Rights change without a recall too: tokens end, and users leave groups.</summary>
    private static readonly TimeSpan LongestSighting = TimeSpan.FromMinutes(5);

    private readonly Dictionary<ulong, Held> _held = [];
    private readonly HashSet<ulong> _toTake = [];
    private readonly HashSet<ulong> _toGiveUp = [];

    /// <summary>The last answers of this epoch: what is asked after that tick is at least as new as that.</summary>
    private readonly List<(long Tick, ulong Position)> _positions = [];

    private ulong _epoch;
    private ulong _number;
    private ulong _answered;
    private Instant? _knownAt;
    private long _changedAt;
    private long _doubtedAt;

    /// <summary>When a lease was last of use, or would have been.</summary>
    public Instant WantedAt { get; private set; } = clock.Now;

    /// <summary>How long the kernel may believe a node without a question to the instance; null: not at all.</summary>
    public TimeSpan? LifeOf(Node node, EosClient caller)
    {
        var now = WantedAt = clock.Now;
        var life = cache - (now - _knownAt);
        if (life is not { Ticks: > 0 } || node is not { Sighting: { } seen, IsRemoved: false })
            return null;

        var isGood = seen.Caller == caller && seen.AskedAt > _doubtedAt && now - seen.Came < LongestSighting;
        var isLeased =
            (seen.Parent is null || (nodes.Find(seen.Parent, seen.Name) == node && Covers(seen.Parent, seen)))
            && (!node.IsDirectory || Covers(node, seen));
        return isGood && isLeased ? life : null;
    }

    /// <summary>Takes leases for what the instance has just said of a name.</summary>
    public void Note(Node node, EosClient caller, Node? parent, string name, long askedAt)
    {
        var at = _positions.FindLastIndex(answer => answer.Tick < askedAt);
        if (at < 0 || askedAt < _changedAt || cache == TimeSpan.Zero)
            return;

        node.Sighting = new Sighting(caller, parent, name, askedAt, clock.Now);
        if (parent is not null)
            Take(parent, askedAt, _positions[at].Position);
        if (node.IsDirectory)
            Take(node, askedAt, _positions[at].Position);
    }

    /// <summary>This mount changes a file, or a directory or its names. It does not wait for the recall.</summary>
    public async Task ChangingAsync(Node node, Task change)
    {
        try
        {
            await change;
        }
        finally
        {
            _changedAt = nodes.Tick();
            node.Sighting = null;
            if (node.IsDirectory)
                GiveUp(node.Stored.Id);
        }
    }

    /// <summary>Something has turned out to be stale before its recall came: all is asked for again.</summary>
    public void Doubt() => _doubtedAt = nodes.Tick();

    /// <summary>To be followed by <see cref="Accept"/>.</summary>
    public Renewal NextRenewal(ulong mount, string place)
    {
        var taken = Drain(_toTake).ConvertAll(directory => new Lease(directory, _held[directory].Position));
        foreach (var lease in taken)
            _held[lease.Directory].SentIn = _number + 1;
        return new Renewal(mount, place, _epoch, ++_number, [.. taken], [.. Drain(_toGiveUp)]);

        static List<ulong> Drain(HashSet<ulong> waiting)
        {
            var some = waiting.Take(MostInMessage).ToList();
            waiting.ExceptWith(some);
            return some;
        }
    }

    /// <param name="sentAt">When the renewal left.</param>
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
        foreach (var directory in terms.Recalled.Where(_held.Remove))
            if (_toTake.Remove(directory))
                _toGiveUp.Add(directory);
        if (_epoch != 0)
            _positions.Add((nodes.Tick(), terms.Position));
        if (_positions.Count > MostPositions)
            _positions.RemoveAt(0);
        _answered = _number;
    }

    private bool Covers(Node directory, Sighting seen) =>
        _held.GetValueOrDefault(directory.Stored.Id) is { } held
        && held.AskedAt <= seen.AskedAt
        && held.SentIn <= _answered;

    private void Take(Node directory, long askedAt, ulong position)
    {
        var id = directory.Stored.Id;
        if (_held.ContainsKey(id))
            return;

        if (_held.Count >= MostHeld)
            foreach (var (old, _) in _held.OrderBy(one => one.Value.AskedAt).Take(MostInMessage).ToList())
                GiveUp(old);
        _held[id] = new Held(askedAt, position);
        _toGiveUp.Remove(id);
        _toTake.Add(id);
    }

    private void GiveUp(ulong directory)
    {
        _toTake.Remove(directory);
        if (_held.Remove(directory))
            _toGiveUp.Add(directory);
    }

    /// <summary>It covers what was asked for at that tick or later.</summary>
    private sealed record Held(long AskedAt, ulong Position)
    {
        /// <summary>The number of the renewal that has told the node of it.</summary>
        public ulong SentIn { get; set; } = ulong.MaxValue;
    }
}
