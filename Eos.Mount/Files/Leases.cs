using Eos.Client;
using Eos.Kernel;
using static Eos.Api.LeaseProtocol;

namespace Eos.Mount;

/// <summary>A question to the instance, by which its answer is dated.</summary>
/// <param name="AskedAt">A <see cref="NodeTable.Tick"/>.</param>
internal sealed record Question(EosClient Caller, long AskedAt, Instant Sent);

/// <summary>The instance has answered that a name has a node.</summary>
/// <param name="Parent">Null: the node is the top.</param>
internal sealed record Sighting(Question Asked, Node? Parent, string Name);

/// <summary>
/// The leases of a mount. What it has seen of a directory stays true until that is recalled, but only as far as the
/// last renewal can tell: so nothing is believed for longer than <see cref="MountOptions.Cache"/> after that, also
/// when the mount is paused or cut off. While leases are binding, changes wait for their recall, so they also answer
/// opens.
/// </summary>
internal sealed class Leases(NodeTable nodes, TimeSpan cache, IClock clock)
{
    private const int MaxHeld = 50_000,
        MaxPositions = 64;

    /// <summary>Rights change without a recall too: tokens end, and users leave groups.</summary>
    private static readonly TimeSpan LongestSighting = TimeSpan.FromSeconds(45);

    /// <summary>A lease on a directory that is being changed would only delay the next change.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<ulong, Held> _held = [];
    private readonly HashSet<ulong> _toTake = [];
    private readonly HashSet<ulong> _toGiveUp = [];

    /// <summary>The last answers of this epoch: what is asked after that tick is at least as new as that.</summary>
    private readonly List<(long Tick, ulong Position)> _positions = [];

    private ulong _epoch;
    private ulong _number;
    private ulong _answered;
    private Instant? _knownAt;
    private long _doubtedAt;

    /// <summary>Asks for a renewal before the next regular one.</summary>
    public Action Hurry { get; set; } = () => { };

    /// <inheritdoc cref="Terms.IsBinding"/>
    public bool AreBinding { get; private set; }

    /// <summary>The next renewal gives up leases.</summary>
    public bool AreEnding => _toGiveUp.Count > 0;

    /// <summary>The tick at which this mount has last changed anything.</summary>
    public long ChangedAt { get; private set; }

    /// <inheritdoc cref="Renewed.HasOpenState"/>
    public bool HasOpenState { get; set; }

    /// <summary>When a lease was last of use, or would have been.</summary>
    public Instant WantedAt { get; private set; } = clock.Now;

    /// <summary>Comes before the request.</summary>
    public Question Ask(EosClient caller) => new(caller, nodes.Tick(), clock.Now);

    /// <summary>How long the kernel may believe a node by leases; null: not at all.</summary>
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

    /// <summary>The same for an answer about the names of a directory, and about the files that have them.</summary>
    public TimeSpan? LifeOf(Node directory, Question asked, EosClient caller)
    {
        var now = WantedAt = clock.Now;
        var life = cache - (now - _knownAt);
        var isGood = asked.Caller == caller && asked.AskedAt > _doubtedAt && now - asked.Sent < LongestSighting;
        return life is { Ticks: > 0 } && isGood && Covers(directory, asked) ? life : null;
    }

    /// <summary>Whether an answer about a directory's names or files includes all acknowledged changes.</summary>
    /// <param name="isOfNames">It grants no access to a file, so a later request may have confirmed the path.</param>
    public bool IsCurrent(Node directory, Question asked, EosClient caller, bool isOfNames = false) =>
        LifeOf(directory, asked, caller) is not null
        && AreBinding
        && clock.Now - _knownAt < BindingTime
        && Covers(Configuration, asked)
        && (
            CoversPath(directory, asked)
            || (isOfNames && directory.Reached is { } later && later.Caller == caller && CoversPath(directory, later))
        );

    /// <summary>Takes all leases that <see cref="IsCurrent"/> needs for an answer that was found by its path.</summary>
    /// <param name="isUrgent">More such requests are likely to follow at once.</param>
    /// <returns>False: the directory is not leased.</returns>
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

    /// <summary>How long an answer is still young enough without a lease; null: it is not.</summary>
    public TimeSpan? YouthOf(Question? asked, EosClient caller) =>
        asked?.Caller == caller
        && asked.AskedAt > Math.Max(ChangedAt, _doubtedAt)
        && cache - (clock.Now - asked.Sent) is { Ticks: > 0 } rest
            ? rest
            : null;

    /// <summary>Takes leases for what the instance has said of a node under its newest name.</summary>
    public void Note(Node node, Question asked)
    {
        if (!See(node, asked))
            return;

        if (node.Sighting!.Parent is { } parent)
            Take(parent, asked);
        if (node.IsDirectory)
            Take(node, asked);
    }

    /// <summary>The answer to a change by this mount has described the node. No lease covers that.</summary>
    public void NoteOwn(Node node, EosClient caller)
    {
        node.ChangedAt = clock.Now;
        See(node, Ask(caller));
    }

    /// <summary>Takes the lease that covers an answer about a directory.</summary>
    /// <returns>Whether the mount has it, or is about to ask for it.</returns>
    public bool Take(Node directory, Question asked) =>
        !(AreBinding && asked.Sent < directory.ChangedAt + QuietTime) && Take(directory.Stored.Id, directory, asked);

    /// <summary>This mount changes a file, or a directory or its names. It needs no recall.</summary>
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
                Doubt(); // its directory is not known
        }

        static Node? DirectoryOf(Node node) =>
            node.IsDirectory ? node
            : node.Names is [.., var named] ? named.Parent
            : null;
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
            var some = waiting.Take(MaxInMessage).ToList();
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

    /// <param name="directory">Null: it is the lease on the configuration.</param>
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

    /// <returns>False: it has no name here, or something newer was seen.</returns>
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

    /// <summary>It covers what was asked for at that tick or later.</summary>
    private sealed record Held(Node? Directory, long AskedAt, ulong Position)
    {
        /// <summary>The number of the renewal that has told the node of it.</summary>
        public ulong SentIn { get; set; } = ulong.MaxValue;
    }
}
