using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Settings of a node's filesystems and of the actor of each: `eos.fst`.</summary>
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

    /// <summary>Transfers that run when the node is stopped may go on for so long.</summary>
    public TimeSpan LeaveTimeout { get; private init; }

    /// <summary>How long the bytes of an upload wait for its client after their server has stopped.</summary>
    public TimeSpan InterruptedLife { get; private init; }

    /// <summary>Replicas and stripes up to this size are items of packs; 0: none is.</summary>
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

    /// <summary>Filesystems of a node, each with a folder of its own.</summary>
    public int Filesystems { get; }

    /// <summary>Bytes that stay free.</summary>
    public ulong Headroom { get; }

    /// <summary>Between two measurements and reports.</summary>
    public TimeSpan ReportInterval { get; }

    /// <summary>After this silence a message to a directory is repeated.</summary>
    public TimeSpan RetryInterval { get; }

    /// <summary>
    /// Complete bytes for which the head of their chain has not said for so long what became of them are asked about.
    /// </summary>
    public TimeSpan SettleTimeout { get; }

    /// <summary>Replicas being deleted at a time.</summary>
    public int DropsInFlight { get; }

    /// <summary>Events between two snapshots of the deletion list.</summary>
    public int SnapshotEvery { get; }

    public SweepSettings Sweep { get; }
}

/// <summary>Settings of comparing replicas and making them again: `eos.fst.restore`.</summary>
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

    /// <summary>Replicas of a filesystem that are looked after at a time.</summary>
    public int InFlight { get; }

    /// <summary>Replicas that may wait for it.</summary>
    public int Waiting { get; }

    /// <summary>Further tries of what was refused for the moment.</summary>
    public int Tries { get; }

    /// <summary>The wait before each of them.</summary>
    public TimeSpan RetryInterval { get; }
}

/// <summary>Settings of the sweep at start: `eos.fst.sweep`.</summary>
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

    /// <summary>Replicas in one question to a directory.</summary>
    public int Batch { get; }

    /// <summary>Questions that wait for an answer at a time.</summary>
    public int QuestionsInFlight { get; }

    /// <summary>
    /// After this time a question is repeated, and an open that may still be committed is asked about again.
    /// </summary>
    public TimeSpan RetryInterval { get; }
}
