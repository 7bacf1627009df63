using static Eos.Api.LeaseProtocol;

namespace Eos.Mount;

/// <summary>The leases that a mount holds or has asked for, kept in step with its node by renewals.</summary>
internal sealed class HeldLeases
{
    private const int MaxHeld = 50_000,
        MaxPositions = 64;

    private readonly Dictionary<ulong, HeldLease> _held = [];
    private readonly HashSet<ulong> _toAcquire = [];
    private readonly HashSet<ulong> _toRelease = [];

    /// <summary>Recent positions in this epoch. A request sent after a tick reflects at least its position.</summary>
    private readonly List<(long Tick, ulong Position)> _positions = [];

    /// <summary>The tasks that wait for the response to a renewal, by its sequence number.</summary>
    private readonly Dictionary<ulong, TaskCompletionSource> _awaited = [];

    private ulong _epoch;
    private ulong _sentSequence;
    private ulong _acknowledgedSequence;

    public bool HasPendingAcquisitions => _toAcquire.Count > 0;

    public bool HasPendingReleases => _toRelease.Count > 0;

    /// <summary>Checks whether a lease is held or will be requested.</summary>
    public bool Contains(ulong id) => _held.ContainsKey(id);

    /// <summary>Checks whether a granted lease covers a request that was sent at the given tick.</summary>
    public bool Covers(ulong id, long askedAt) =>
        _held.GetValueOrDefault(id) is { } held && held.AskedAt <= askedAt && held.SentIn <= _acknowledgedSequence;

    /// <summary>
    /// Adds a lease to the next renewal. Returns false if no position from before the request is known.
    /// </summary>
    /// <param name="directory">The leased directory, or null if it has no node.</param>
    public bool TryAdd(ulong id, Node? directory, long askedAt)
    {
        var at = _positions.FindLastIndex(answer => answer.Tick < askedAt);
        if (at < 0)
            return false;

        if (_held.Count >= MaxHeld)
            foreach (var (old, _) in _held.OrderBy(one => one.Value.AskedAt).Take(MaxInMessage).ToList())
                Release(old);
        _held[id] = new HeldLease(directory, askedAt, _positions[at].Position);
        _toRelease.Remove(id);
        _toAcquire.Add(id);
        return true;
    }

    public void Release(ulong id)
    {
        _toAcquire.Remove(id);
        if (_held.Remove(id))
            _toRelease.Add(id);
    }

    /// <summary>Completes with the response to the next renewal that is built.</summary>
    public Task AwaitNextRenewalAsync()
    {
        if (!_awaited.TryGetValue(_sentSequence + 1, out var next))
            _awaited[_sentSequence + 1] = next = new(TaskCreationOptions.RunContinuationsAsynchronously);
        return next.Task;
    }

    public Renewal NextRenewal(ulong mount, string place)
    {
        var taken = Drain(_toAcquire).ConvertAll(directory => new Lease(directory, _held[directory].Position));
        foreach (var lease in taken)
            _held[lease.Directory].SentIn = _sentSequence + 1;
        return new Renewal(mount, place, _epoch, ++_sentSequence, [.. taken], [.. Drain(_toRelease)]);

        static List<ulong> Drain(HashSet<ulong> waiting)
        {
            var some = waiting.Take(MaxInMessage).ToList();
            waiting.ExceptWith(some);
            return some;
        }
    }

    /// <summary>Applies the response to the last renewal, which has arrived at the given tick.</summary>
    /// <returns>The directories whose leases were recalled, with null for each one that has no node.</returns>
    public List<Node?> Accept(Terms terms, long tick)
    {
        if (terms.Epoch != _epoch)
            Clear();
        _epoch = terms.Epoch;

        var recalled = new List<Node?>();
        foreach (var id in terms.Recalled)
        {
            if (_held.Remove(id, out var ended))
                recalled.Add(ended.Directory);
            if (_toAcquire.Remove(id))
                _toRelease.Add(id);
        }

        if (_epoch != 0)
            _positions.Add((tick, terms.Position));
        if (_positions.Count > MaxPositions)
            _positions.RemoveAt(0);
        _acknowledgedSequence = _sentSequence;
        if (_awaited.Remove(_sentSequence, out var awaited))
            awaited.SetResult();
        return recalled;
    }

    public void Clear()
    {
        _held.Clear();
        _toAcquire.Clear();
        _toRelease.Clear();
        _positions.Clear();
    }

    /// <summary>A lease that covers requests sent at or after <c>AskedAt</c>.</summary>
    private sealed record HeldLease(Node? Directory, long AskedAt, ulong Position)
    {
        /// <summary>The sequence number of the renewal that reported the lease to the server.</summary>
        public ulong SentIn { get; set; } = ulong.MaxValue;
    }
}
