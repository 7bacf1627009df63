using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Defines the in-process messages and the stored events of a filesystem actor. Its messages to directories and views
/// are defined in <see cref="FstProtocol"/>.
/// <para>
/// A data endpoint sends <see cref="Begin"/> and receives <see cref="Begun"/> or <see cref="NotBegun"/>. A read, or a
/// write that left no data, ends with <see cref="End"/>. A write whose data is durable ends with <see cref="Finish"/>;
/// the response is <see cref="Stored"/> or <see cref="NotStored"/> once the directory has decided. If the endpoint
/// stops waiting, the actor continues until it knows the outcome.
/// </para>
/// <para>
/// A filesystem that is not the head of an upload ends with <see cref="Hold"/> instead, and the response is
/// <see cref="Holding"/>. The data then waits for <see cref="Settle"/>, which the head's endpoint sends through the
/// data port once the directory has decided. If it does not arrive, the directory is queried and the open is ended so
/// that it can no longer be committed.
/// </para>
/// <para>
/// Deletion orders are persisted before anything is deleted, and kept until the directory has recorded the deletion.
/// </para>
/// </summary>
public static partial class FilesystemProtocol
{
    // Messages from data endpoints.

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Begin(Capability Capability);

    public sealed record Finish(TransferId Transfer, ReplicaRecord Record)
    {
        /// <summary>For a restored replica, the location that it replaces.</summary>
        public FsId? Replaces { get; init; }

        /// <inheritdoc cref="FstProtocol.AttachReplica.Condition"/>
        internal PlaceCondition? Condition { get; init; }

        /// <summary>For an update, the open with which the client continues.</summary>
        public OpenId? Next { get; init; }

        /// <inheritdoc cref="FstProtocol.CommitFile.Unwritten"/>
        internal string? Unwritten { get; init; }

        /// <summary>For an upload, the filesystems that did not receive their stripes.</summary>
        public ImmutableArray<FsId> Lost { get; init; } = [];
    }

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record End(TransferId Transfer);

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Hold(TransferId Transfer, ReplicaRecord Record);

    /// <summary>Reports the outcome of an upload that this filesystem holds.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Settle(FileId File, OpenId Open, Settlement Settlement);

    /// <summary>Reports that a requested replica is missing or does not match the directory's record.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record FoundBad(ChainGrant Replica, ReplicaFault Fault)
    {
        /// <summary>Whether a writer or an administrator is waiting for the repair.</summary>
        internal bool IsAwaited { get; init; }
    }

    /// <summary>Reports a bad replica. The response is <see cref="RepairEnded"/>, even if the repair fails.</summary>
    internal sealed record Repair(FoundBad Found);

    internal sealed record RepairEnded;

    /// <summary>Reports that the disk has failed an update with an I/O error or for lack of space.</summary>
    internal sealed record UpdateFailed(FileId File);

    /// <summary>Asks the directory to adopt the size or checksum that was read from a replica.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Correct(FstProtocol.CorrectFile Correction);

    /// <summary>Reports that a bad replica was repaired.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record MadeGood(FileId File);

    /// <summary>
    /// Reports a failed local repair. Filesystem reports list the replica until the master examines it.
    /// </summary>
    internal sealed record LocalRepairFailed(FileId File, ReplicaFault Fault);

    /// <summary>Reports that a replica was examined at the master's request.</summary>
    internal sealed record Examined(FileId File);

    // Messages from the node.

    /// <summary>Announces a node shutdown. The response is <see cref="Left"/>, once all transfers have ended.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Leave;

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Left;

    /// <summary>Queries whether this filesystem is no longer part of the instance. The response is a bool.</summary>
    internal sealed record AskIsRemoved;

    // Messages from the scanner, a child actor.

    internal sealed record GetScanConditions;

    /// <param name="RecheckCount">See <see cref="FilesystemState.RecheckCount"/>.</param>
    /// <param name="Reported">The number of bad replicas that the master has not examined yet.</param>
    /// <param name="Known">The progress that the scanner last reported.</param>
    internal sealed record ScanConditions(bool Serves, int RecheckCount, int Reported, ScanProgress Known)
    {
        public static ScanConditions Of(FilesystemState s) =>
            new(s is { Booted: true, HasSwept: true, IsLeaving: false }, s.RecheckCount, s.Unrepaired.Count, s.Scan);
    }

    /// <param name="RecheckCount">
    /// The value of <see cref="FilesystemState.RecheckCount"/> that the scanner has handled.
    /// </param>
    /// <param name="IsComparing">Whether the scanner is comparing all copies with the namespace.</param>
    internal sealed record ScanProgress(int RecheckCount, bool IsComparing);

    internal sealed record ScanFound(FileId File, ReplicaFault Fault);

    // Messages from the instance configuration.

    /// <summary>Delivers the latest configuration of this filesystem.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Configure(FsConfiguration Configuration);

    // Messages to data endpoints.

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Begun(TransferId Transfer);

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record NotBegun(Refusal Refusal);

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Stored(TransferId Transfer)
    {
        /// <inheritdoc cref="FstProtocol.Committed.HasNext"/>
        internal bool HasNext { get; init; }
    }

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record NotStored(TransferId Transfer, Refusal Refusal);

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Holding(TransferId Transfer);

    // Results of disk jobs. A null Refusal means success.

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Attached(DiskSpace Space, Refusal? Refusal)
    {
        /// <inheritdoc cref="IDisk.TakeCleanStop"/>
        internal ulong? Replicas { get; init; }
    }

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Measured(DiskSpace Space, Refusal? Refusal)
    {
        public FstProtocol.FsSystem System { get; init; } = FstProtocol.FsSystem.None;

        /// <inheritdoc cref="IDisk.CountReplicas"/>
        internal ulong? Replicas { get; init; }
    }

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Kept(TransferId Transfer, Refusal? Refusal);

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Discarded(Refusal? Refusal)
    {
        internal FilesystemEffect.Discard? Order { get; init; }
    }

    /// <param name="Replicas">The number of committed replicas that were deleted.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Deleted(DirectoryId Directory, ImmutableArray<FileId> Files, int Replicas, Refusal? Refusal);

    // Messages from the index.

    /// <summary>The index lookup for a file that its directory did not find in the query <c>Asked</c>.</summary>
    /// <param name="Directory">The file's current directory, or null if it has none.</param>
    /// <param name="IsKnown">False if the index did not respond.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Located(OpId Asked, DirectoryId? Directory, bool IsKnown);

    // Messages from the sweep, a child actor.

    /// <summary>Queries which of these opens no running transfer uses. The response is <see cref="Idle"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record AskIdle(ImmutableArray<FstProtocol.Held> Opens);

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Idle(ImmutableArray<FstProtocol.Held> Opens);

    /// <summary>Lists interrupted uploads and abandoned updates to discard.</summary>
    internal sealed record Leftovers(ImmutableArray<FstProtocol.Held> Opens);

    /// <summary>Lists files found on disk that their directory no longer needs.</summary>
    /// <param name="Uncounted">The files among them that are replicas, which the sweep leaves out of its count.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Unwanted(FstProtocol.DropReplicas Order, ImmutableArray<FileId> Uncounted);

    /// <summary>Reports the end of a sweep. Opens that can still be committed are checked again later.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Swept(SweepCounts Counts)
    {
        /// <summary>Whether some opens will be checked again, so that the counts may be too low.</summary>
        internal bool HasMore { get; init; }
    }

    /// <param name="Replicas">Committed replicas found.</param>
    /// <param name="Finished">Complete uploads that a directory had accepted, now finalized.</param>
    /// <param name="Dropped">Replicas without an owner, now deleted.</param>
    /// <param name="Partial">Interrupted uploads, now deleted.</param>
    /// <param name="Strange">Files without a record, moved to the orphans folder.</param>
    /// <param name="Unclaimed">Replicas unknown to their directories, left unchanged.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record SweepCounts(
        ulong Replicas,
        ulong Finished,
        ulong Dropped,
        ulong Partial,
        ulong Strange,
        ulong Unclaimed
    )
    {
        /// <summary>The number of replicas without block checksums, which an older release stored.</summary>
        public ulong Unsummed { get; init; }
    }

    // Messages from the child actor that adds block checksums.

    /// <summary>Reports the number of further replicas that now have block checksums.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record BlocksSummed(ulong Replicas);

    // Timer messages.

    /// <summary>Triggers a disk measurement and a report.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ReportTick;

    /// <summary>Triggers the resending of unanswered messages.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record RetryTick;

    // Events.

    /// <summary>A persisted event. Fields may be appended, but their meaning must never change.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public interface IEvent;

    /// <summary>The mount was labeled. From now on, a mount without that label is not this filesystem.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fs.e.labelled")]
    public sealed partial record Labelled([Field(1)] FsId Fs, [Field(2)] string Uuid) : IEvent;

    /// <summary>A master with this fencing token requested a sweep.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fs.e.master-obeyed")]
    public sealed partial record MasterObeyed([Field(1)] ulong Token) : IEvent;

    /// <summary>A directory requested the deletion of these replicas.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fs.e.drops-ordered")]
    public sealed partial record DropsOrdered([Field(1)] DirectoryId Directory, [Field(2)] ImmutableArray<FileId> Files)
        : IEvent;

    /// <summary>These replicas were deleted, and the directory has acknowledged it.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fs.e.drops-ended")]
    public sealed partial record DropsEnded([Field(1)] ImmutableArray<FileId> Files) : IEvent;
}
