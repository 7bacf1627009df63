using System.ComponentModel;
using Akka.Configuration;
using Settings = Eos.Kernel.Settings;

namespace Eos.Kv;

/// <summary>The settings of a member's state file: <c>eos.qdb.state</c>. Sizes are in bytes.</summary>
/// <param name="PageSize">The page size of a new file.</param>
/// <param name="CacheBytes">The size of the row cache, excluding unwritten rows.</param>
/// <param name="PageCacheBytes">The size of SQLite's page cache for the applying thread.</param>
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
            (int)s.Bytes("page-size"),
            s.Bytes("cache-size"),
            s.Bytes("page-cache-size"),
            s.Bytes("behind-size"),
            Replay.From(s.Section("replay")),
            s.Duration("flush-interval"),
            KeepPace.From(s.Section("keep")),
            s.Bytes("checkpoint-after"),
            s.Duration("retry-interval"),
            s.Duration("snapshot-hold"),
            s.Duration("lock-wait")
        )
        {
            ScrubInterval = s.Duration("scrub-interval"),
            ScrubDelay = s.Duration("scrub-delay"),
        };
        settings.Check();
        return settings;
    }

    private void Check()
    {
        Must(PageSize is >= 512 and <= 65536 && int.IsPow2(PageSize), "page-size must be a power of two, 512 .. 65536");
        Must(CacheBytes is >= 0 and <= 1L << 40, "cache-size must be 0 .. 1 TiB");
        Must(PageCacheBytes is >= 64 << 10 and <= 1L << 40, "page-cache-size must be 64 KiB .. 1 TiB");
        Must(BehindBytes is >= 64 << 10 and <= 1L << 40, "behind-size must be 64 KiB .. 1 TiB");
        Must(
            FlushInterval >= TimeSpan.FromMilliseconds(1) && FlushInterval <= TimeSpan.FromMinutes(10),
            "flush-interval must be 1ms .. 10min"
        );
        Must(CheckpointAfter is >= 64 << 10 and <= 1 << 30, "checkpoint-after must be 64 KiB .. 1 GiB");
        Must(RetryInterval >= TimeSpan.FromMilliseconds(10), "retry-interval must be at least 10ms");
        Must(
            ScrubInterval >= TimeSpan.FromMilliseconds(100) && ScrubInterval <= TimeSpan.FromDays(30),
            "scrub-interval must be 100ms .. 30d"
        );
        Must(ScrubDelay >= TimeSpan.FromMilliseconds(100), "scrub-delay must be at least 100ms");
        Must(SnapshotHold >= TimeSpan.FromMilliseconds(10), "snapshot-hold must be at least 10ms");
    }

    private static void Must(bool holds, string law)
    {
        if (!holds)
            throw new ConfigurationException($"eos.qdb.state: {law}");
    }
}

/// <summary>The amount of work that is in the log but not yet in the state file.</summary>
/// <param name="Changes">The number of row writes and deletions.</param>
/// <param name="LogBytes">The size of the log entries.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Replay(long Changes, long LogBytes)
{
    public static Replay operator +(Replay a, Replay b) => new(a.Changes + b.Changes, a.LogBytes + b.LogBytes);

    public static Replay From(Settings s)
    {
        var max = new Replay(s.Int("changes"), s.Bytes("log-size"));
        if (max.Changes < 2)
            throw new ConfigurationException("eos.qdb.state.replay.changes must be at least 2");
        if (max.LogBytes < 64 << 10)
            throw new ConfigurationException("eos.qdb.state.replay.log-size must be at least 64 KiB");
        return max;
    }
}

/// <summary>The thresholds for syncing the state file. Whichever is reached first triggers a sync.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record KeepPace(ulong Entries, long Bytes, TimeSpan Interval)
{
    public static KeepPace From(Settings s)
    {
        var pace = new KeepPace((ulong)s.Int("entries"), s.Bytes("bytes"), s.Duration("interval"));
        if (pace.Entries < 1)
            throw new ConfigurationException("eos.qdb.state.keep.entries must be at least 1");
        if (pace.Bytes < 1)
            throw new ConfigurationException("eos.qdb.state.keep.bytes must be at least 1");
        if (pace.Interval < TimeSpan.FromMilliseconds(1))
            throw new ConfigurationException("eos.qdb.state.keep.interval must be at least 1ms");
        return pace;
    }
}
