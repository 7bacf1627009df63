using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Fst;

/// <summary>What a filesystem remembers over restarts.</summary>
/// <param name="Uuid">Its label; empty until the mount was labelled.</param>
/// <param name="Drops">Replicas to delete, and the directory to tell.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FilesystemMemory(string Uuid, ImmutableSortedDictionary<FileId, DirectoryId> Drops)
{
    public static readonly FilesystemMemory Empty = new("", ImmutableSortedDictionary<FileId, DirectoryId>.Empty);

    /// <summary>The highest that a master's order has carried.</summary>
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
            _ => throw new InvalidOperationException($"no fold for {e.GetType().Name}"),
        };
}

/// <summary>A transfer that is open.</summary>
/// <param name="Commit">What was sent to the directory, and under which operation, when the bytes were complete;
///     null until then.</param>
/// <param name="Awaiting">The bytes are complete and wait for the head's word; null if they do not.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Transfer(Capability Capability, IForDirectory? Commit, Awaiting? Awaiting = null)
{
    public bool Writes => Capability.Operation is CapabilityOperation.Write or CapabilityOperation.Restore;

    public bool Restores => Capability.Operation == CapabilityOperation.Restore;

    /// <summary>Why the directory refused the commit; null: it did not, or is not believed yet.</summary>
    public Refusal? Refused { get; init; }

    internal Instant Begun { get; init; }
}

/// <summary>How long bytes have waited, and the question about them that is open.</summary>
/// <param name="At">When they were complete, or the directory was last asked.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Awaiting(Instant At, OpId? Asked)
{
    /// <summary>
    /// The directory that has the file by now, as the index says; null: the one that it was opened in.
    /// </summary>
    public DirectoryId? Elsewhere { get; init; }

    /// <summary>The directory was asked, and its answer has not ended the wait.</summary>
    internal bool IsOverdue { get; init; }
}

/// <summary>Deleted replicas that the directory has not yet noted.</summary>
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

    /// <summary>Transfers and operations begun so far; names the next one.</summary>
    public ulong Begun { get; init; }

    /// <summary>The look for what earlier runs left was ordered in this run.</summary>
    public bool Swept { get; init; }

    /// <summary>Its node is being stopped: it serves whoever was sent to it, and wants nobody else.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>The last sweep has ended.</summary>
    public bool HasSwept { get; init; }

    /// <summary>Replicas that were counted before the sweep that runs, which counts them again.</summary>
    public ulong Counted { get; init; }

    /// <summary>Replicas whose blocks have no checksums yet.</summary>
    public ulong Unsummed { get; init; }

    /// <summary>What the process takes of its machine, when it was last measured.</summary>
    public FstProtocol.FsSystem System { get; init; } = FstProtocol.FsSystem.None;

    /// <summary>What administrators want of it.</summary>
    public FsConfiguration Configured { get; init; } = FsConfiguration.None;

    /// <summary>Replicas found wrong since the start, each counted once until it is made good.</summary>
    public FstProtocol.FsFaults Faults { get; init; }

    /// <summary>Those of them that are not made good.</summary>
    public ImmutableHashSet<FileId> Bad { get; init; } = [];

    /// <summary>Bad replicas that the master has to hear of.</summary>
    internal ImmutableDictionary<FileId, ReplicaFault> Unrepaired { get; init; } =
        ImmutableDictionary<FileId, ReplicaFault>.Empty;

    /// <summary>Ordered, and not done yet.</summary>
    internal ImmutableList<FilesystemEffect.Discard> Discarding { get; init; } = [];

    public Returns Returns { get; init; } = Returns.None;

    internal ImmutableDictionary<TransferId, FailedFold> FailedFolds { get; init; } =
        ImmutableDictionary<TransferId, FailedFold>.Empty;

    /// <summary>Bad replicas whose repair has failed a short while ago, and when.</summary>
    internal ImmutableDictionary<FileId, Instant> Resting { get; init; } = ImmutableDictionary<FileId, Instant>.Empty;

    /// <summary>Its disk was not mounted, or another one was, since it was attached last.</summary>
    internal bool WasAway { get; init; }

    /// <summary>How often in this run its disk may have come back older than it was.</summary>
    internal int Doubts { get; init; }

    internal FilesystemProtocol.ScanProgress Scan { get; init; } = new(0, false);

    /// <summary>Its count of replicas may be wrong, or its disk has failed: the next run sweeps.</summary>
    internal bool NeedsSweep { get; init; }

    public bool Booted => Health.Boot == FstProtocol.BootStatus.Booted;

    public FilesystemState Apply(IEvent e) => this with { Memory = Memory.Apply(e) };
}
