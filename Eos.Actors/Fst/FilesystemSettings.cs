using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>The settings of a node's filesystems and their actors: <c>eos.fst</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FilesystemSettings
{
    public FilesystemSettings(
        int filesystems,
        ulong headroom,
        TimeSpan reportInterval,
        TimeSpan retryInterval,
        TimeSpan settleTimeout,
        int dropsInFlight,
        int snapshotEvery,
        SweepSettings sweep
    )
    {
        ArgumentOutOfRangeException.ThrowIfNegative(filesystems);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(filesystems, 1000);
        ArgumentOutOfRangeException.ThrowIfLessThan(reportInterval, TimeSpan.FromMilliseconds(100));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(reportInterval, TimeSpan.FromMinutes(1));
        ArgumentOutOfRangeException.ThrowIfLessThan(retryInterval, TimeSpan.FromMilliseconds(100));
        ArgumentOutOfRangeException.ThrowIfLessThan(settleTimeout, TimeSpan.FromMilliseconds(100));
        ArgumentOutOfRangeException.ThrowIfLessThan(dropsInFlight, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(snapshotEvery, 10);
        Filesystems = filesystems;
        Headroom = headroom;
        ReportInterval = reportInterval;
        RetryInterval = retryInterval;
        SettleTimeout = settleTimeout;
        DropsInFlight = dropsInFlight;
        SnapshotEvery = snapshotEvery;
        Sweep = sweep;
    }

    /// <summary>How long running transfers may continue when the node is stopping.</summary>
    public TimeSpan LeaveTimeout { get; private init; }

    /// <summary>How long an upload interrupted by a server stop is kept for its client to resume.</summary>
    public TimeSpan InterruptedLife { get; private init; }

    /// <summary>The max size of a replica or stripe that is stored in a pack, in bytes. 0 disables packing.</summary>
    internal int ItemBytes { get; private init; }

    public static FilesystemSettings From(Settings s) =>
        new(
            s.Int("filesystems"),
            (ulong)s.Bytes("headroom"),
            s.Duration("report-interval"),
            s.Duration("retry-interval"),
            s.Duration("settle-timeout"),
            s.Int("drops-in-flight"),
            s.Int("snapshot-every"),
            SweepSettings.From(s.Section("sweep"))
        )
        {
            LeaveTimeout = s.Duration("leave-timeout"),
            InterruptedLife = s.Duration("interrupted-ttl"),
            ItemBytes = s.Bytes("pack-up-to") is >= 0 and <= PackFrame.MaxBytes and var bytes
                ? (int)bytes
                : throw new ArgumentOutOfRangeException(nameof(s), "pack-up-to must be 0 .. 256 KiB"),
        };

    /// <summary>The number of filesystems per node, each in its own folder.</summary>
    public int Filesystems { get; }

    /// <summary>The number of bytes to keep free on each filesystem.</summary>
    public ulong Headroom { get; }

    /// <summary>The interval between disk measurements and reports.</summary>
    public TimeSpan ReportInterval { get; }

    /// <summary>The time after which an unanswered message to a directory is resent.</summary>
    public TimeSpan RetryInterval { get; }

    /// <summary>
    /// How long a complete upload waits for the head to report its outcome before the directory is queried.
    /// </summary>
    public TimeSpan SettleTimeout { get; }

    /// <summary>The max number of replicas being deleted at a time.</summary>
    public int DropsInFlight { get; }

    /// <summary>The number of events between snapshots of the deletion list.</summary>
    public int SnapshotEvery { get; }

    public SweepSettings Sweep { get; }
}

/// <summary>The settings for verifying and repairing replicas: <c>eos.fst.restore</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RestoreSettings
{
    public RestoreSettings(int inFlight, int waiting, int tries, TimeSpan retryInterval)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(inFlight, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(waiting, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(tries, 0);
        ArgumentOutOfRangeException.ThrowIfLessThan(retryInterval, TimeSpan.FromMilliseconds(10));
        InFlight = inFlight;
        Waiting = waiting;
        Tries = tries;
        RetryInterval = retryInterval;
    }

    public static RestoreSettings From(Settings s) =>
        new(s.Int("in-flight"), s.Int("waiting"), s.Int("tries"), s.Duration("retry-interval"));

    /// <summary>The max number of concurrent verifications and repairs per filesystem.</summary>
    public int InFlight { get; }

    /// <summary>The max number of replicas queued for verification or repair.</summary>
    public int Waiting { get; }

    /// <summary>The number of retries after a transient error.</summary>
    public int Tries { get; }

    /// <summary>The delay before each retry.</summary>
    public TimeSpan RetryInterval { get; }
}

/// <summary>The settings of the startup sweep: <c>eos.fst.sweep</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SweepSettings
{
    public SweepSettings(int batch, int questionsInFlight, TimeSpan retryInterval)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(batch, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(batch, 1000);
        ArgumentOutOfRangeException.ThrowIfLessThan(questionsInFlight, 1, "queries-in-flight");
        ArgumentOutOfRangeException.ThrowIfLessThan(retryInterval, TimeSpan.FromMilliseconds(100));
        Batch = batch;
        QuestionsInFlight = questionsInFlight;
        RetryInterval = retryInterval;
    }

    public static SweepSettings From(Settings s) =>
        new(s.Int("batch"), s.Int("queries-in-flight"), s.Duration("retry-interval"));

    /// <summary>The max number of replicas in one query to a directory.</summary>
    public int Batch { get; }

    /// <summary>The max number of queries in flight.</summary>
    public int QuestionsInFlight { get; }

    /// <summary>The interval for resending a query, and for rechecking an open that can still be committed.</summary>
    public TimeSpan RetryInterval { get; }
}
