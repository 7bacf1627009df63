using System.ComponentModel;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>A task for one replica. The read capability specifies the expected contents.</summary>
/// <param name="Replaces">For an attach: the filesystem that the new replica replaces.</param>
/// <param name="Tries">The number of transient failures so far.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RestoreJob(RestoreTask Task, ChainGrant Grant, FsId? Replaces, int Tries = 0)
{
    /// <summary>For a verification: the values to adopt from the stored data.</summary>
    public FstProtocol.Correction Corrects { get; init; }

    /// <summary>For an attach: the zero-based index among the missing stripes.</summary>
    public int Ordinal { get; init; }

    /// <summary>For a verification: the max bytes per second, or 0 for no limit.</summary>
    public ulong Rate { get; init; }

    /// <summary>For a conversion: the write capability.</summary>
    public ChainGrant? Target { get; init; }

    /// <summary>The order that awaits the result, or null.</summary>
    internal ReplicaOrder? Order { get; init; }

    /// <summary>Canceled when the order is abandoned.</summary>
    internal CancellationToken Cancel { get; init; }

    /// <summary>If set, awaited before the copy is stored, for batching.</summary>
    internal Func<Task>? Gather { get; init; }

    public FileId File => Grant.Capability.File;

    /// <summary>Whether the job creates a stripe rather than a replica.</summary>
    public bool IsStripe => Grant.Capability.Content.Layout.IsCoded;

    /// <summary>Whether data transfer dominates the job's time, rather than syncs and replies.</summary>
    internal bool IsLarge => Grant.Capability.Content.Size is not < (4 << 20);
}

/// <summary>The kind of restore job. Append only.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum RestoreTask
{
    /// <summary>Repairs a bad replica.</summary>
    Heal = 1,

    /// <summary>Adds a replica.</summary>
    Attach = 2,

    /// <summary>Checks that the replica exists.</summary>
    Look = 3,

    /// <summary>Verifies all of the replica's data.</summary>
    Verify = 4,

    /// <summary>Adopts the replica's actual size or checksum.</summary>
    Correct = 5,

    /// <summary>Converts the file to another layout.</summary>
    Convert = 6,
}
