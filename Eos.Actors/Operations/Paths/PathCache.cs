using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// A gateway's lock-free cache of subdirectory names and directory records, shared by its workers. Keyed by (directory
/// id, name), so a directory rename affects one row. Rows expire after the TTL, but may be used for the grace period if
/// the directory does not respond. A name is never used beyond its lease; see <see cref="NameLeases"/>.
/// </summary>
/// <remarks>
/// Snapshots grant no leases. Removing a name always changes the directory's ctime, so one reply with the same
/// ctime renews all such names.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PathCache(TimeSpan timeToLive, TimeSpan grace, int size)
{
    /// <summary>The size of attributes in memory, in bytes, that counts as one extra cached directory.</summary>
    private const int AttributeBytesPerRow = 8 << 10;

    /// <summary>How long small uploads may miss a change of quota, however long directories are cached.</summary>
    private static readonly TimeSpan AmpleQuotaLifetime = TimeSpan.FromSeconds(1);

    private volatile int _size = size;
    private int _longAttributes;
    private int _childCount;
    private int _recordCount;
    private readonly ConcurrentDictionary<(DirectoryId, string), ChildRow> _children = new();
    private readonly ConcurrentDictionary<DirectoryId, RecordRow> _records = new();

    internal NameLeases Leases { get; init; } = new(BootClock.Instance);

    internal TreeSnapshotCache Snapshots { get; } = new();

    internal TimeSpan TimeToLive => timeToLive;

    /// <param name="Seen">The time of the directory's reply.</param>
    /// <param name="Until">The time at which the row expires.</param>
    private sealed record RecordRow(DirectoryRecord Value, Instant Seen, Instant Until)
    {
        /// <summary>Whether a caller has already been chosen to refresh the row.</summary>
        public bool IsRenewing { get; init; }

        /// <inheritdoc cref="Facts.Epoch"/>
        public ulong Epoch { get; init; }

        /// <summary>When this quota node has reported ample quota for an owner, since it was cached.</summary>
        public ImmutableDictionary<(Owner, bool AllowsUnlimited), Instant> AmpleAt { get; init; } =
            ImmutableDictionary<(Owner, bool), Instant>.Empty;
    }

    /// <param name="ParentChanged">The parent's ctime when cached, or null if the ctime cannot renew this row.</param>
    private sealed record ChildRow(
        ChildEntry Value,
        HeldName Held,
        Instant Seen,
        Instant Until,
        Instant? ParentChanged
    );

    /// <summary>
    /// Returns a cached directory and its child, or null if the caller must query the directory. One caller gets null
    /// in the last quarter of the TTL, so that concurrent requests do not all query on expiry.
    /// </summary>
    public (DirectoryRecord Record, ChildEntry Child)? Find(DirectoryId directory, string name, Instant now) =>
        FindRecent(directory, name, now) is { Entry: ChildEntry child } found ? (found.Record, child) : null;

    /// <inheritdoc cref="Find"/>
    internal Waypoint? FindRecent(DirectoryId directory, string name, Instant now)
    {
        if (!_records.TryGetValue(directory, out var record) || now >= record.Until)
            return null;
        if (FindUsable(directory, name) is not { } child)
            return null;
        if (now >= child.Until && !IsRenewed(child, record, within: timeToLive))
            return null;

        var isDue = !record.IsRenewing && now >= record.Until - timeToLive / 4;
        if (isDue && _records.TryUpdate(directory, record with { IsRenewing = true }, record))
            return null;
        return new Waypoint(record.Value, child.Value, child.Held);
    }

    public DirectoryRecord? Record(DirectoryId directory, Instant now) =>
        _records.TryGetValue(directory, out var row) && now < row.Until ? row.Value : null;

    /// <summary>Returns the records above a directory with their expiry times, or null if one is not cached.</summary>
    internal List<(DirectoryRecord Record, Instant Until)>? FindAncestors(DirectoryRecord directory)
    {
        var found = new List<(DirectoryRecord Record, Instant Until)>();
        while (directory.Id != DirectoryId.Root)
        {
            // Records from before and after a move can form a cycle.
            if (
                !_records.TryGetValue(directory.Parent, out var row)
                || found.Exists(one => one.Record.Id == row.Value.Id)
            )
                return null;
            found.Add((directory = row.Value, row.Until));
        }
        return found;
    }

    /// <summary>
    /// Returns the cached directory and child, even if expired, within the grace period. For use while the directory
    /// does not respond.
    /// </summary>
    public (DirectoryRecord Record, ChildEntry Child)? Last(DirectoryId directory, string name, Instant now) =>
        FindLast(directory, name, now) is { Entry: ChildEntry child } found ? (found.Record, child) : null;

    /// <inheritdoc cref="Last"/>
    internal Waypoint? FindLast(DirectoryId directory, string name, Instant now) =>
        FindUsable(directory, name) is { } child
        && _records.TryGetValue(directory, out var record)
        && (now < child.Seen + grace || IsRenewed(child, record, within: grace))
        && now < record.Seen + grace
            ? new Waypoint(record.Value, child.Value, child.Held)
            : null;

    /// <param name="parentChanged">The parent's ctime from the same reply, if it included one.</param>
    public void Remember(DirectoryId parent, ChildEntry child, Instant now, Instant? parentChanged = null) =>
        Remember(child, new HeldName(parent, child.Name, Leases.TakeTicket(), null), now, parentChanged);

    internal void Remember(ChildEntry child, HeldName held, Instant now, Instant? parentChanged = null)
    {
        if (!Leases.IsMember())
            return;

        // Ignore a recent ctime, because a coarse clock may give the next change the same value.
        var settled = parentChanged + timeToLive <= now ? parentChanged : null;
        ClearIfFull(_childCount, child.Seed);
        Put(_children, (held.Directory, child.Name), new(child, held, now, now + timeToLive, settled), ref _childCount);
        if (!Leases.Holds(held))
            Forget(held.Directory, child.Name);
    }

    /// <summary>Caches the name in a directory's reply, if the reply leases it.</summary>
    internal void RememberLeased(IForDirectory request, DirectoryProtocol.IReply? reply, NameTicket ticket, Instant now)
    {
        var (child, grant) = (request, reply) switch
        {
            (_, DirectoryProtocol.Found found) => (found.Entry as ChildEntry, found.Grant),
            (DirectoryProtocol.INamedCommand command, DirectoryProtocol.ChildMade made) => (
                new ChildEntry(command.Name, made.Seed),
                made.Grant
            ),
            _ => (null, null),
        };
        if (child is not null && grant is not null)
            Remember(child, Leases.Accept(request.Directory, child.Name, ticket, grant), now);
    }

    public void Remember(DirectoryRecord record, Instant now) => Remember(record, now, epoch: 0);

    internal void Remember(DirectoryRecord record, Instant now, ulong epoch)
    {
        ClearIfFull(_recordCount, record);
        Put(_records, record.Id, new(record, now, now + timeToLive) { Epoch = epoch }, ref _recordCount);
    }

    /// <summary>Returns the last known <see cref="Facts.Epoch"/> of a directory, or 0.</summary>
    internal ulong EpochOf(DirectoryId directory) => _records.GetValueOrDefault(directory)?.Epoch ?? 0;

    /// <summary>Notes that an owner is far from the limits of a quota node, at most until its row ends.</summary>
    internal void RememberAmpleQuota(DirectoryId node, Owner owner, bool allowsUnlimited, Instant asked)
    {
        if (_records.TryGetValue(node, out var row))
            _records.TryUpdate(node, row with { AmpleAt = row.AmpleAt.SetItem((owner, allowsUnlimited), asked) }, row);
    }

    internal bool HasAmpleQuota(DirectoryId node, Owner owner, bool allowsUnlimited, Instant now) =>
        _records.TryGetValue(node, out var row)
        && now < row.Seen + timeToLive
        && row.AmpleAt.TryGetValue((owner, allowsUnlimited), out var asked)
        && now < asked + AmpleQuotaLifetime;

    /// <summary>
    /// Extends the rows of an unresponsive directory by one TTL, so that not every request waits for it.
    /// </summary>
    public void Believe(DirectoryId directory, string name, Instant now)
    {
        if (_children.TryGetValue((directory, name), out var child))
            _children.TryUpdate((directory, name), child with { Until = now + timeToLive }, child);
        if (_records.TryGetValue(directory, out var record))
            _records.TryUpdate(directory, record with { Until = now + timeToLive }, record);
    }

    /// <summary>Removes a child from the cache and returns it, even if it had expired.</summary>
    public ChildEntry? Forget(DirectoryId parent, string name)
    {
        if (!_children.TryRemove((parent, name), out var row))
            return null;
        Interlocked.Decrement(ref _childCount);
        return row.Value;
    }

    /// <inheritdoc cref="NameLeases.Recall"/>
    internal List<CommandPin> Recall(NameMoved moved)
    {
        var names = moved.ListNames();
        var commands = Leases.Recall(names);
        foreach (var (parent, name) in names)
        {
            if (Forget(parent, name) is { } child)
                Forget(child.Id);
        }
        return commands;
    }

    public void Forget(DirectoryId directory)
    {
        Snapshots.Forget(directory);
        if (_records.TryRemove(directory, out _))
            Interlocked.Decrement(ref _recordCount);
    }

    /// <summary>The current and max number of cached directories.</summary>
    public (int Occupancy, int Size) Figures => (_records.Count, _size);

    /// <summary>Sets the max number of directories. An overfull cache is cleared at the next insertion.</summary>
    public void Resize(int most) => _size = most;

    public void Clear()
    {
        _children.Clear();
        _records.Clear();
        Snapshots.Clear();
        Volatile.Write(ref _childCount, 0);
        Volatile.Write(ref _recordCount, 0);
        Volatile.Write(ref _longAttributes, 0);
    }

    private ChildRow? FindUsable(DirectoryId directory, string name) =>
        _children.TryGetValue((directory, name), out var row) && Leases.Holds(row.Held) && Leases.IsMember()
            ? row
            : null;

    /// <summary>Checks whether a reply about another name has shown this one to be unchanged.</summary>
    private bool IsRenewed(ChildRow child, RecordRow parent, TimeSpan within) =>
        child.Held.Lease is { } lease
            ? Leases.Now < lease.RenewedAt + within
            : child.ParentChanged == parent.Value.Times.Changed;

    /// <param name="count">
    /// Incremented for a new row. The dictionary's own count would block all writers while it runs.
    /// </param>
    private static void Put<TKey, T>(ConcurrentDictionary<TKey, T> rows, TKey key, T row, ref int count)
        where TKey : notnull
    {
        if (rows.TryAdd(key, row))
            Interlocked.Increment(ref count);
        else
            rows[key] = row;
    }

    private void ClearIfFull(int count, DirectoryRecord next)
    {
        var longOnes = Interlocked.Add(ref _longAttributes, (int)(next.Bytes / AttributeBytesPerRow));
        if (count + longOnes >= _size)
            Clear();
    }
}
