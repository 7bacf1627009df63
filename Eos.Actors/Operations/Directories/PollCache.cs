using System.Collections.Concurrent;
using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Operations;

/// <summary>
/// A gateway's cache of what the polls of sync clients have read. A poll only tells a client when to list, so stale
/// data delays a sync by at most the TTL. No other request may use it. Thread-safe.
/// </summary>
internal sealed class PollCache
{
    /// <summary>With the clients' interval of 30 s, this leaves a quarter of a minute for the sync itself.</summary>
    public static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(15);

    /// <summary>The cache is cleared after this many bytes have been added. A row counts as at least 1 KiB.</summary>
    private const long MaxBytes = 64 << 20,
        RowBytes = 1 << 10;

    private readonly ConcurrentDictionary<DirectoryId, Row<Found>> _directories = new();
    private readonly ConcurrentDictionary<(DirectoryId, string), Row<Name>> _names = new();
    private readonly ConcurrentDictionary<string, Row<SystemProtocol.IndexRows>> _rows = new();
    private long _bytes;

    /// <param name="ReadAt">The time at which the query was sent.</param>
    private sealed record Row<T>(T Value, Instant ReadAt)
    {
        public bool IsRecent(Instant now) => now >= ReadAt && now < ReadAt + TimeToLive;
    }

    /// <param name="ParentChanged">The parent's ctime, or null if the same ctime does not prove the same entry.</param>
    private sealed record Name(DirectoryEntry Entry, Instant? ParentChanged);

    /// <summary>
    /// Returns the reply to a lookup, or null. A subdirectory keeps its name while its parent keeps its ctime, so one
    /// query of the directory of all homes renews all their names.
    /// </summary>
    public Found? Find(Lookup lookup, Instant now)
    {
        if (!_directories.TryGetValue(lookup.Directory, out var directory) || !directory.IsRecent(now))
            return null;
        if (lookup.Name.Length == 0)
            return directory.Value;
        return
            _names.TryGetValue((lookup.Directory, lookup.Name), out var name)
            && (name.IsRecent(now) || name.Value.ParentChanged == directory.Value.Self.Times.Changed)
            ? directory.Value with
            {
                Entry = name.Value.Entry,
            }
            : null;
    }

    public SystemProtocol.IndexRows? Find(string query, Instant now) =>
        _rows.TryGetValue(query, out var row) && row.IsRecent(now) ? row.Value : null;

    public void Add(Lookup lookup, Found found, Instant readAt)
    {
        Count(found.Self.Bytes);
        _directories[lookup.Directory] = new(found with { Entry = null, Grant = null }, readAt);
        if (found.Entry is not { } entry)
        {
            _names.TryRemove((lookup.Directory, lookup.Name), out _);
            return;
        }

        // A coarse clock may give the next change the same ctime as a recent one.
        var changed = found.Self.Times.Changed;
        var isSettled = entry is ChildEntry && changed + TimeToLive <= readAt;
        Count(entry is ChildEntry child ? child.Seed.Bytes : Weigh(((FileEntry)entry).File));
        _names[(lookup.Directory, lookup.Name)] = new(new(entry, isSettled ? changed : null), readAt);
    }

    public void Add(string query, SystemProtocol.IndexRows rows, Instant readAt)
    {
        Count(rows.Rows.Length * RowBytes);
        _rows[query] = new(rows, readAt);
    }

    private static long Weigh(FileRecord file) => file.Attributes.Sum(one => 2L * (one.Key.Length + one.Value.Length));

    private void Count(long bytes)
    {
        if (Interlocked.Add(ref _bytes, RowBytes + bytes) < MaxBytes)
            return;
        Volatile.Write(ref _bytes, 0);
        _directories.Clear();
        _names.Clear();
        _rows.Clear();
    }
}
