using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Fst;

/// <summary>The persistent state of a filesystem.</summary>
/// <param name="Uuid">The UUID in the label, or empty until the mount is labeled.</param>
/// <param name="Drops">The replicas to delete, each with the directory to notify.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FilesystemMemory(string Uuid, ImmutableSortedDictionary<FileId, DirectoryId> Drops)
{
    public static readonly FilesystemMemory Empty = new("", ImmutableSortedDictionary<FileId, DirectoryId>.Empty);

    /// <summary>The highest fencing token received in a master's command.</summary>
    public ulong Token { get; init; }

    public FilesystemMemory Apply(IEvent e) =>
        e switch
        {
            Labelled x => this with { Uuid = x.Uuid },
            MasterObeyed x => this with { Token = x.Token },
            DropsOrdered x => this with
            {
                Drops = Drops.SetItems(x.Files.Select(file => KeyValuePair.Create(file, x.Directory))),
            },
            DropsEnded x => this with { Drops = Drops.RemoveRange(x.Files) },
            _ => throw new InvalidOperationException($"unhandled event {e.GetType().Name}"),
        };
}

/// <summary>An open transfer.</summary>
/// <param name="Commit">The commit message sent to the directory, or null until the data is complete.</param>
/// <param name="Awaiting">Set while the complete data waits for the head to report the outcome.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Transfer(Capability Capability, IForDirectory? Commit, Awaiting? Awaiting = null)
{
    public bool Writes => Capability.Operation is CapabilityOperation.Write or CapabilityOperation.Restore;

    public bool Restores => Capability.Operation == CapabilityOperation.Restore;

    /// <summary>The error with which the directory rejected the commit, if any. May be unconfirmed.</summary>
    public Refusal? Refused { get; init; }

    internal Instant Begun { get; init; }

    /// <inheritdoc cref="FstProtocol.Committed.HasNext"/>
    internal bool HasNext { get; init; }

    /// <summary>The id of a gateway's inline upload, or null for a transfer of a data port.</summary>
    internal OpId? Attempt { get; init; }

    /// <summary>Whether the gateway gave up its inline upload before the replica was written.</summary>
    internal bool IsDropped { get; init; }
}

/// <summary>The wait of a complete upload for its outcome, and the id of the pending query, if any.</summary>
/// <param name="At">When the upload was completed, or the directory was last queried.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Awaiting(Instant At, OpId? Asked)
{
    /// <summary>The file's current directory according to the index, or null for the one it was opened in.</summary>
    public DirectoryId? Elsewhere { get; init; }

    /// <summary>Whether the directory was queried, but its response did not decide the outcome.</summary>
    internal bool IsOverdue { get; init; }
}

/// <summary>A notification of deleted replicas that the directory has not acknowledged yet.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Notice(FstProtocol.ReplicaDropped Message, Instant Sent);

/// <summary>Holds the complete state of a filesystem actor.</summary>
/// <param name="Deleting">The replicas whose deletion is in progress, or finished but not yet acknowledged.</param>
/// <param name="Sent">The time at which each commit was last sent, and whether that was a retry.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FilesystemState(
    FilesystemMemory Memory,
    FstProtocol.FsHealth Health,
    DiskSpace Space,
    ulong Replicas,
    ImmutableDictionary<TransferId, Transfer> Transfers,
    ImmutableDictionary<OpId, (TransferId Transfer, Instant At, bool Again)> Sent,
    ImmutableDictionary<OpId, Notice> Notices,
    ImmutableHashSet<FileId> Deleting
)
{
    public static readonly FilesystemState Empty = new(
        FilesystemMemory.Empty,
        new FstProtocol.FsHealth(FstProtocol.BootStatus.Booting, Errno.None, "booting"),
        default,
        0,
        ImmutableDictionary<TransferId, Transfer>.Empty,
        ImmutableDictionary<OpId, (TransferId, Instant, bool)>.Empty,
        ImmutableDictionary<OpId, Notice>.Empty,
        []
    );

    /// <summary>The number of transfers and operations started, from which the next id is derived.</summary>
    public ulong Begun { get; init; }

    /// <summary>Whether the sweep was requested in this run, or skipped after a clean shutdown.</summary>
    public bool Swept { get; init; }

    /// <summary>Whether the node is stopping, so that only clients already redirected should arrive.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>Whether the last sweep has finished.</summary>
    public bool HasSwept { get; init; }

    /// <summary>The replica count from before the running sweep, which counts those replicas again.</summary>
    public ulong Counted { get; init; }

    /// <summary>The number of replicas that have no block checksums yet.</summary>
    public ulong Unsummed { get; init; }

    /// <summary>The last measured resource usage of the process.</summary>
    public FstProtocol.FsSystem System { get; init; } = FstProtocol.FsSystem.None;

    /// <summary>The settings that administrators have configured for the filesystem.</summary>
    public FsConfiguration Configured { get; init; } = FsConfiguration.None;

    /// <summary>The counts of bad replicas since startup. Each is counted once until it is repaired.</summary>
    public FstProtocol.FsFaults Faults { get; init; }

    /// <summary>The bad replicas that have not been repaired.</summary>
    public ImmutableHashSet<FileId> Bad { get; init; } = [];

    /// <summary>The bad replicas to report to the master.</summary>
    internal ImmutableDictionary<FileId, ReplicaFault> Unrepaired { get; init; } =
        ImmutableDictionary<FileId, ReplicaFault>.Empty;

    /// <summary>The discards that were started but have not finished.</summary>
    internal ImmutableList<FilesystemEffect.Discard> Discarding { get; init; } = [];

    public Returns Returns { get; init; } = Returns.None;

    internal ImmutableDictionary<TransferId, FailedFold> FailedFolds { get; init; } =
        ImmutableDictionary<TransferId, FailedFold>.Empty;

    /// <summary>The bad replicas whose repair failed recently, with the time of the failure.</summary>
    internal ImmutableDictionary<FileId, Instant> RepairFailedAt { get; init; } =
        ImmutableDictionary<FileId, Instant>.Empty;

    /// <summary>The latest files whose updates the disk has failed, oldest first.</summary>
    internal ImmutableList<(FileId File, Instant At)> FailedUpdates { get; init; } = [];

    /// <summary>Whether the disk was unmounted or swapped since it was last attached.</summary>
    internal bool WasOffline { get; init; }

    /// <summary>The number of times in this run that the disk may have returned with outdated contents.</summary>
    internal int RecheckCount { get; init; }

    internal FilesystemProtocol.ScanProgress Scan { get; init; } = new(0, false);

    /// <summary>Whether the next run must sweep, due to a disk error or an unreliable replica count.</summary>
    internal bool NeedsSweep { get; init; }

    /// <summary>The max rate of background reads, in bytes per second, or 0 for no limit.</summary>
    internal ulong ScanRate => 1_000_000 * (Digits.TryParse(Configured["scanrate"], out ulong rate) ? rate : 0);

    public bool Booted => Health.Boot == FstProtocol.BootStatus.Booted;

    public FilesystemState Apply(IEvent e) => this with { Memory = Memory.Apply(e) };
}
