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
public static class FilesystemProtocol
{
    // signals: from data endpoints

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Begin(Capability Capability);

    public sealed record Finish(TransferId Transfer, ReplicaRecord Record)
    {
        /// <summary>Of a restored replica: the place that it takes over.</summary>
        public FsId? Replaces { get; init; }

        /// <inheritdoc cref="FstProtocol.AttachReplica.Condition"/>
        internal PlaceCondition? Condition { get; init; }

        /// <summary>Of an update: the open with which the client goes on.</summary>
        public OpenId? Next { get; init; }

        /// <summary>Of an upload: places that have not got their stripes.</summary>
        public ImmutableArray<FsId> Lost { get; init; } = [];
    }

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record End(TransferId Transfer);

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Hold(TransferId Transfer, ReplicaRecord Record);

    /// <summary>What became of an open whose bytes are held here.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Settle(FileId File, OpenId Open, Settlement Settlement);

    /// <summary>A replica of this filesystem was wanted, and is not there or not what the directory recorded.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record FoundBad(ChainGrant Replica, ReplicaFault Fault)
    {
        /// <summary>A writer or an administrator waits for the repair.</summary>
        internal bool IsAwaited { get; init; }
    }

    /// <summary>The same of an endpoint that waits. Answered <see cref="RepairEnded"/>, whatever came of it.</summary>
    internal sealed record Repair(FoundBad Found);

    internal sealed record RepairEnded;

    /// <summary>The bytes of a replica were read and the directory is to take what they are.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Correct(FstProtocol.CorrectFile Correction);

    /// <summary>A replica that was found bad is made good.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record MadeGood(FileId File);

    /// <summary>
    /// A bad replica could not be made good from here. The reports name it until the master has looked.
    /// </summary>
    internal sealed record LeftBad(FileId File, ReplicaFault Fault);

    /// <summary>The master has had a replica examined, and knows what it is.</summary>
    internal sealed record Examined(FileId File);

    // signals: from the node

    /// <summary>The node is being stopped. Answered <see cref="Left"/> when nobody moves bytes here any more.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Leave;

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Left;

    /// <summary>Answered with whether the instance does not count this filesystem.</summary>
    internal sealed record AskIsOut;

    // signals: from the scanner, a child

    /// <summary>Answered <see cref="ScanTerms"/>.</summary>
    internal sealed record AskScanTerms;

    /// <param name="Doubts">See <see cref="FilesystemState.Doubts"/>.</param>
    /// <param name="Reported">Bad replicas that the master has not looked at yet.</param>
    /// <param name="Known">What the scanner has last said.</param>
    internal sealed record ScanTerms(bool Serves, int Doubts, int Reported, ScanProgress Known)
    {
        public static ScanTerms Of(FilesystemState s) =>
            new(s is { Booted: true, HasSwept: true, IsLeaving: false }, s.Doubts, s.Unrepaired.Count, s.Scan);
    }

    /// <param name="Doubts">The <see cref="FilesystemState.Doubts"/> that the scanner has acted on.</param>
    /// <param name="IsComparing">It is comparing all copies with the namespace.</param>
    internal sealed record ScanProgress(int Doubts, bool IsComparing);

    internal sealed record ScanFound(FileId File, ReplicaFault Fault);

    // signals: from the configuration

    /// <summary>What administrators want of this filesystem, the newest.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Configure(FsConfiguration Configuration);

    // signals: to data endpoints

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Begun(TransferId Transfer);

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record NotBegun(Refusal Refusal);

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Stored(TransferId Transfer);

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record NotStored(TransferId Transfer, Refusal Refusal);

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Holding(TransferId Transfer);

    // signals: what a disk job came to. Refusal null: done.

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

    /// <param name="Replicas">Kept replicas among them.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Deleted(DirectoryId Directory, ImmutableArray<FileId> Files, int Replicas, Refusal? Refusal);

    // signals: from the index

    /// <summary>Where a file is that a directory did not know, which was asked under that number.</summary>
    /// <param name="Directory">Null: nowhere.</param>
    /// <param name="IsKnown">False: the index did not answer.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Located(OpId Asked, DirectoryId? Directory, bool IsKnown);

    // signals: from the sweep, a child

    /// <summary>Which of these does no transfer of now use? Answered <see cref="Idle"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record AskIdle(ImmutableArray<FstProtocol.Held> Opens);

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Idle(ImmutableArray<FstProtocol.Held> Opens);

    /// <summary>Uploads that were cut off, and updates that were given up.</summary>
    internal sealed record Leftovers(ImmutableArray<FstProtocol.Held> Opens);

    /// <summary>A directory does not want what was found.</summary>
    /// <param name="Uncounted">Those of the files that are replicas: the sweep leaves them out of its count.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Unwanted(FstProtocol.DropReplicas Order, ImmutableArray<FileId> Uncounted);

    /// <summary>
    /// The sweep has seen everything. What an open that may still be committed left is looked at again later.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Swept(SweepCounts Counts)
    {
        /// <summary>Some opens are looked at again, so the counts may be too low.</summary>
        internal bool HasMore { get; init; }
    }

    /// <param name="Replicas">Kept replicas found.</param>
    /// <param name="Finished">Complete uploads that were owned and are kept now.</param>
    /// <param name="Dropped">Replicas that nobody owned, deleted.</param>
    /// <param name="Partial">Uploads cut off, removed.</param>
    /// <param name="Strange">Files without a record, put aside.</param>
    /// <param name="Unclaimed">Replicas of which their directories know nothing, left as they are.</param>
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
        /// <summary>Kept replicas whose blocks have no checksums, because an earlier version stored them.</summary>
        public ulong Unsummed { get; init; }
    }

    // signals: from the pass that gives blocks their checksums, a child

    /// <summary>So many more replicas have them.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record BlocksSummed(ulong Replicas);

    // signals: time

    /// <summary>Time to measure and report.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ReportTick;

    /// <summary>Time to repeat what was not answered.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record RetryTick;

    // events

    /// <summary>Happened; stored for ever. Append fields, never change their meaning.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public interface IEvent;

    /// <summary>The mount carries the label: from now on a mount without it is not this filesystem.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Labelled(FsId Fs, string Uuid) : IEvent;

    /// <summary>A master with this token has ordered a sweep.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record MasterObeyed(ulong Token) : IEvent;

    /// <summary>A directory wants these replicas deleted.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record DropsOrdered(DirectoryId Directory, ImmutableArray<FileId> Files) : IEvent;

    /// <summary>They are deleted and the directory knows.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record DropsEnded(ImmutableArray<FileId> Files) : IEvent;
}
