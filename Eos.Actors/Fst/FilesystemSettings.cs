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
        Filesystems = SettingRange.Check("eos.fst.filesystems", filesystems, 0, 1000);
        Headroom = headroom;
        ReportInterval = SettingRange.Check(
            "eos.fst.report-interval",
            reportInterval,
            TimeSpan.FromMilliseconds(100),
            TimeSpan.FromMinutes(1)
        );
        RetryInterval = SettingRange.Check("eos.fst.retry-interval", retryInterval, TimeSpan.FromMilliseconds(100));
        SettleTimeout = SettingRange.Check("eos.fst.settle-timeout", settleTimeout, TimeSpan.FromMilliseconds(100));
        DropsInFlight = SettingRange.Check("eos.fst.drops-in-flight", dropsInFlight, 1);
        SnapshotEvery = SettingRange.Check("eos.fst.snapshot-every", snapshotEvery, 10);
        Sweep = sweep;
    }

    /// <summary>How long running transfers may continue when the node is stopping.</summary>
    public TimeSpan LeaveTimeout { get; private init; }

    /// <summary>How long an upload interrupted by a server stop is kept for its client to resume.</summary>
    public TimeSpan InterruptedLife { get; private init; }

    /// <summary>The max size of a replica or stripe that is stored in a pack. 0 disables packing.</summary>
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
            ItemBytes = (int)
                SettingRange.Check(
                    "eos.fst.pack-up-to",
                    s.Bytes("pack-up-to"),
                    0,
                    PackFrame.MaxBytes,
                    format: SettingRange.FormatSize
                ),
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
        InFlight = SettingRange.Check("eos.fst.restore.in-flight", inFlight, 1);
        Waiting = SettingRange.Check("eos.fst.restore.waiting", waiting, 1);
        Tries = SettingRange.Check("eos.fst.restore.tries", tries, 0);
        RetryInterval = SettingRange.Check(
            "eos.fst.restore.retry-interval",
            retryInterval,
            TimeSpan.FromMilliseconds(10)
        );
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
        Batch = SettingRange.Check("eos.fst.sweep.batch", batch, 1, 1000);
        QuestionsInFlight = SettingRange.Check("eos.fst.sweep.queries-in-flight", questionsInFlight, 1);
        RetryInterval = SettingRange.Check(
            "eos.fst.sweep.retry-interval",
            retryInterval,
            TimeSpan.FromMilliseconds(100)
        );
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
