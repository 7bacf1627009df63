using System.ComponentModel;
using Settings = Eos.Kernel.Settings;

namespace Eos.Kv;

/// <summary>The settings of a member's state file: <c>eos.qdb.state</c>. Sizes are in bytes.</summary>
/// <param name="PageSize">The page size of a new file.</param>
/// <param name="CacheBytes">The size of the row cache, excluding unwritten rows.</param>
/// <param name="PageCacheBytes">The size of SQLite's page cache for the applying thread, and for all readers.</param>
/// <param name="BehindBytes">The size of unwritten rows at which applying pauses.</param>
/// <param name="Replay">The amount of log to replay after a restart at which applying pauses.</param>
/// <param name="FlushInterval">The max time that a row stays unwritten.</param>
/// <param name="Keep">When the state is synced, so that the log before it can be trimmed.</param>
/// <param name="CheckpointAfter">The WAL size that triggers a checkpoint.</param>
/// <param name="RetryInterval">The time between retries of a failed write.</param>
/// <param name="SnapshotHold">How long a snapshot that no member reads is retained.</param>
/// <param name="LockWait">How long opening waits for an earlier process to release the file.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StateSettings(
    int PageSize,
    long CacheBytes,
    long PageCacheBytes,
    long BehindBytes,
    Replay Replay,
    TimeSpan FlushInterval,
    KeepPace Keep,
    long CheckpointAfter,
    TimeSpan RetryInterval,
    TimeSpan SnapshotHold,
    TimeSpan LockWait
)
{
    /// <summary>The time between two background checks of all rows.</summary>
    internal TimeSpan ScrubInterval { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>The time from startup to the first background check, unless the interval is shorter.</summary>
    internal TimeSpan ScrubDelay { get; init; }

    public static StateSettings From(Settings s)
    {
        var settings = new StateSettings(
            (int)s.Bytes("page-size", 512, 64 << 10),
            s.Bytes("cache-size", 0, 1L << 40),
            s.Bytes("page-cache-size", 64 << 10, 1L << 40),
            s.Bytes("behind-size", 64 << 10, 1L << 40),
            Replay.From(s.Section("replay")),
            s.Duration("flush-interval", TimeSpan.FromMilliseconds(1), TimeSpan.FromMinutes(10)),
            KeepPace.From(s.Section("keep")),
            s.Bytes("checkpoint-after", 64 << 10, 1 << 30),
            s.Duration("retry-interval", TimeSpan.FromMilliseconds(10)),
            s.Duration("snapshot-hold", TimeSpan.FromMilliseconds(10)),
            s.Duration("lock-wait")
        )
        {
            ScrubInterval = s.Duration("scrub-interval", TimeSpan.FromMilliseconds(100), TimeSpan.FromDays(30)),
            ScrubDelay = s.Duration("scrub-delay", TimeSpan.FromMilliseconds(100)),
        };
        return int.IsPow2(settings.PageSize)
            ? settings
            : throw s.Invalid("page-size", "a power of two", s.Text("page-size"));
    }
}

/// <summary>The amount of work that is in the log but not yet in the state file.</summary>
/// <param name="Changes">The number of row writes and deletions.</param>
/// <param name="LogBytes">The size of the log entries.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Replay(long Changes, long LogBytes)
{
    public static Replay operator +(Replay a, Replay b) => new(a.Changes + b.Changes, a.LogBytes + b.LogBytes);

    public static Replay From(Settings s) => new(s.Int("changes", 2), s.Bytes("log-size", 64 << 10));
}

/// <summary>The thresholds for syncing the state file. Whichever is reached first triggers a sync.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record KeepPace(ulong Entries, long Bytes, TimeSpan Interval)
{
    public static KeepPace From(Settings s) =>
        new(
            s.InRange("entries", (ulong)s.Int("entries"), 1UL),
            s.Bytes("bytes", 1),
            s.Duration("interval", TimeSpan.FromMilliseconds(1))
        );
}
