using System.Collections.Concurrent;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Names of sub-directories and attributes of directories that this gateway has seen lately. Keyed by (directory id,
/// name), so that renaming a directory touches one row. What is older than the time to live is not believed, unless the
/// directory does not answer: then up to the grace. What this gateway changes itself is forgotten at once. Shared by
/// workers, lock-free.
/// </summary>
/// <remarks>
/// No name leaves a directory without a change of its ctime. So one answer with the same ctime renews all its names.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PathCache(TimeSpan timeToLive, TimeSpan grace, int size)
{
    /// <summary>Attributes of so many bytes in memory count as another directory.</summary>
    private const int BytesOfOne = 8 << 10;

    private volatile int _size = size;
    private int _longAttributes;
    private int _childCount;
    private int _recordCount;
    private readonly ConcurrentDictionary<(DirectoryId, string), ChildRow> _children = new();
    private readonly ConcurrentDictionary<DirectoryId, RecordRow> _records = new();

    /// <param name="Seen">When a directory said so.</param>
    /// <param name="Until">So long it is believed without a question.</param>
    private sealed record RecordRow(DirectoryRecord Value, Instant Seen, Instant Until)
    {
        /// <summary>Somebody has been sent to ask for the next one.</summary>
        public bool IsRenewing { get; init; }
    }

    /// <param name="ParentChanged">The parent's ctime at that moment; null: it says nothing about this name.</param>
    private sealed record ChildRow(ChildEntry Value, Instant Seen, Instant Until, Instant? ParentChanged)
    {
        public bool IsRenewedBy(RecordRow parent) => ParentChanged == parent.Value.Times.Changed;
    }

    /// <summary>
    /// A directory and its child. Null: the caller asks the directory. One caller is sent to ask in the last quarter of
    /// the time to live, or at its end all requests under way would ask.
    /// </summary>
    public (DirectoryRecord Record, ChildEntry Child)? Find(DirectoryId directory, string name, Instant now)
    {
        if (!_records.TryGetValue(directory, out var record) || now >= record.Until)
            return null;
        if (!_children.TryGetValue((directory, name), out var child))
            return null;
        if (now >= child.Until && !child.IsRenewedBy(record))
            return null;

        var isDue = !record.IsRenewing && now >= record.Until - timeToLive / 4;
        if (isDue && _records.TryUpdate(directory, record with { IsRenewing = true }, record))
            return null;
        return (record.Value, child.Value);
    }

    public DirectoryRecord? Record(DirectoryId directory, Instant now) =>
        _records.TryGetValue(directory, out var row) && now < row.Until ? row.Value : null;

    /// <summary>
    /// What the directory said last of itself and of that child, if that is not too long ago to go by while it does not
    /// answer.
    /// </summary>
    public (DirectoryRecord Record, ChildEntry Child)? Last(DirectoryId directory, string name, Instant now) =>
        _children.TryGetValue((directory, name), out var child)
        && _records.TryGetValue(directory, out var record)
        && (now < child.Seen + grace || child.IsRenewedBy(record))
        && now < record.Seen + grace
            ? (record.Value, child.Value)
            : null;

    /// <param name="parentChanged">The parent's ctime in the same answer, if it had one.</param>
    public void Remember(DirectoryId parent, ChildEntry child, Instant now, Instant? parentChanged = null)
    {
        // A coarse clock may give the next change the ctime of a recent one.
        var settled = parentChanged + timeToLive <= now ? parentChanged : null;
        MakeRoom(_childCount, child.Seed);
        Put(_children, (parent, child.Name), new(child, now, now + timeToLive, settled), ref _childCount);
    }

    public void Remember(DirectoryRecord record, Instant now)
    {
        MakeRoom(_recordCount, record);
        Put(_records, record.Id, new(record, now, now + timeToLive), ref _recordCount);
    }

    /// <summary>
    /// The directory did not answer: what it said last is believed for another time to live, so that not every request
    /// waits for it.
    /// </summary>
    public void Believe(DirectoryId directory, string name, Instant now)
    {
        if (_children.TryGetValue((directory, name), out var child))
            _children.TryUpdate((directory, name), child with { Until = now + timeToLive }, child);
        if (_records.TryGetValue(directory, out var record))
            _records.TryUpdate(directory, record with { Until = now + timeToLive }, record);
    }

    /// <summary>What was remembered, however old.</summary>
    public ChildEntry? Forget(DirectoryId parent, string name)
    {
        if (!_children.TryRemove((parent, name), out var row))
            return null;
        Interlocked.Decrement(ref _childCount);
        return row.Value;
    }

    public void Forget(DirectoryId directory)
    {
        if (_records.TryRemove(directory, out _))
            Interlocked.Decrement(ref _recordCount);
    }

    /// <summary>How many directories are remembered, and at most.</summary>
    public (int Occupancy, int Size) Figures => (_records.Count, _size);

    /// <summary>Another most; what is too much goes with the next that is learnt.</summary>
    public void Resize(int most) => _size = most;

    public void Clear()
    {
        _children.Clear();
        _records.Clear();
        Volatile.Write(ref _childCount, 0);
        Volatile.Write(ref _recordCount, 0);
        Volatile.Write(ref _longAttributes, 0);
    }

    /// <param name="count">
    /// Goes up with a new row. The dictionary's own count stops all others for as long as it takes.
    /// </param>
    private static void Put<TKey, T>(ConcurrentDictionary<TKey, T> rows, TKey key, T row, ref int count)
        where TKey : notnull
    {
        if (rows.TryAdd(key, row))
            Interlocked.Increment(ref count);
        else
            rows[key] = row;
    }

    private void MakeRoom(int count, DirectoryRecord next)
    {
        var longOnes = Interlocked.Add(ref _longAttributes, (int)(next.Bytes / BytesOfOne));
        if (count + longOnes >= _size)
            Clear();
    }
}
