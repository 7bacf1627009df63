using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Defines the messages exchanged by directories, filesystems and views.
/// <para>
/// Once an upload is complete and durable, the filesystem server (FST) sends <see cref="CommitFile"/> to the directory
/// through sharding. It retries with the same operation id until it receives <see cref="Committed"/> or
/// <see cref="CommitRefused"/>, and then keeps or deletes the data. No response or <see cref="CommitUnknown"/> means
/// that it must retry. With several replicas, the first filesystem (the head) commits for all. The others hold their
/// data until the head reports the outcome, and query the directory (<see cref="WhoOwns"/>) if it does not. A failed
/// upload is reported once with <see cref="AbandonOpen"/>; this is best effort, because opens expire.
/// </para>
/// <para>
/// A directory tracks an unlinked replica until it receives <see cref="ReplicaDropped"/>, and periodically sends
/// <see cref="DropReplicas"/> through the view. A lost order only causes a delay, because the FST's sweep sends
/// <see cref="WhoOwns"/> to each directory for what it finds on disk. All messages may be repeated.
/// </para>
/// </summary>
public static partial class FstProtocol
{
    // Commands to a directory.

    /// <summary>Commits a complete upload. Accepted once, and only for the name's current open.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fst.commit")]
    public sealed partial record CommitFile(
        DirectoryId Directory,
        [Field(2)] OpId Op,
        [Field(3)] OpenId Open,
        [Field(4)] FileId File,
        [Field(5)] ulong Size,
        [Field(6)] Checksum Checksum,
        [Field(7)] ImmutableArray<FsId> Locations,
        [Field(8)] Instant Modified
    ) : IForDirectory
    {
        /// <summary>Whether this is an in-place update, which keeps the file's id.</summary>
        [Field(9)]
        public bool IsUpdate { get; init; }

        /// <summary>For an update, the client's next open, which changes the data that this open wrote.</summary>
        [Field(10)]
        public OpenId? Next { get; init; }

        /// <summary>The directory's receipt for an open that it had not stored yet. Empty for a stored open.</summary>
        [Field(11)]
        internal string Receipt { get; init; } = "";

        /// <summary>For a mount's follow-up, its <see cref="Api.OpenHandle.Unwritten"/>; otherwise null.</summary>
        [Field(170)]
        internal string? Unwritten { get; init; }
    }

    /// <summary>Aborts the open of a failed upload. The directory entry stays unchanged.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fst.abandon")]
    public sealed partial record AbandonOpen(
        DirectoryId Directory,
        [Field(2)] OpId Op,
        [Field(3)] OpenId Open,
        [Field(4)] FileId File
    ) : IForDirectory;

    /// <summary>
    /// Adds or confirms the filesystem as a location after it has restored a replica. Accepted only for the file's
    /// current version. Responses and retries are the same as for a commit.
    /// </summary>
    /// <param name="Name">The file's last known name, for a fast lookup.</param>
    /// <param name="Replaces">A lost location to remove from the file.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fst.attach")]
    public sealed partial record AttachReplica(
        DirectoryId Directory,
        [Field(2)] OpId Op,
        [Field(3)] Held Replica,
        [Field(4)] FsId Fs,
        [Field(5)] ulong Size,
        [Field(6)] Checksum Checksum,
        [Field(7)] string Name,
        [Field(8)] FsId? Replaces
    ) : IForDirectory
    {
        /// <summary>For background work: EAGAIN if the locations changed, EBUSY during an update.</summary>
        [Field(9)]
        internal PlaceCondition? Condition { get; init; }

        /// <summary>The file's last known count of replica deletions, or null to skip that check.</summary>
        [Field(10)]
        internal ulong? Drops { get; init; }
    }

    /// <summary>
    /// Sets a file's size or checksum to a replica's actual values, at an administrator's request. Accepted only for
    /// the file's current version and locations. Has the responses of a commit, but is not retried.
    /// </summary>
    /// <param name="Size">The new size, or null to keep it.</param>
    /// <param name="Checksum">The new checksum, or null to keep it.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fst.correct")]
    public sealed partial record CorrectFile(
        DirectoryId Directory,
        [Field(2)] OpId Op,
        [Field(3)] Held Replica,
        [Field(4)] FsId Fs,
        [Field(5)] string Name,
        [Field(6)] ulong? Size,
        [Field(7)] Checksum? Checksum
    ) : IForDirectory;

    /// <summary>Reports that these replicas were deleted, so that the directory can stop tracking them.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fst.dropped")]
    public sealed partial record ReplicaDropped(
        DirectoryId Directory,
        [Field(2)] OpId Op,
        [Field(3)] FsId Fs,
        [Field(4)] ImmutableArray<FileId> Files
    ) : IForDirectory;

    // Queries to a directory.

    /// <summary>Queries whether to keep these replicas, at most 1,000. <see cref="Asked"/> is the query's id.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fst.who-owns")]
    public sealed partial record WhoOwns(
        DirectoryId Directory,
        [Field(2)] OpId Asked,
        [Field(3)] FsId Fs,
        [Field(4)] ImmutableArray<Held> Replicas
    ) : IForDirectory
    {
        /// <summary>
        /// Whether the single replica will be overwritten if unknown, which voids its attach requests in flight.
        /// </summary>
        [Field(6)]
        internal bool IsBeforeOverwrite { get; init; }

        /// <summary>
        /// The generation that the single held update creates, or 0. If set, the update is kept if it was committed,
        /// even if others have followed.
        /// </summary>
        [Field(100)]
        internal uint Generation { get; init; }

        /// <summary>The file whose record the response is to carry, or null. Its idle updates are then ended.</summary>
        [Field(90)]
        internal FileId? File { get; init; }

        /// <summary>The fill of <see cref="File"/> whose copy the filesystem has completed, or null.</summary>
        [Field(91)]
        internal OpId? CompletedFill { get; init; }
    }

    /// <summary>Identifies a replica found on disk, complete or not.</summary>
    [Wire("held")]
    public readonly partial record struct Held([Field(1)] FileId File, [Field(2)] OpenId Open)
    {
        /// <summary>
        /// Whether this is an update or a layout conversion, which is valid only if the directory accepted it.
        /// </summary>
        [Field(3)]
        public bool IsUpdate { get; init; }
    }

    // Responses from a directory.

    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fst.committed")]
    public sealed partial record Committed([Field(1)] OpId Op, [Field(2)] FileId File)
    {
        /// <summary>Whether <see cref="CommitFile.Next"/> was opened. False is also sent if that is unknown.</summary>
        [Field(170)]
        internal bool HasNext { get; init; }
    }

    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fst.commit-refused")]
    public sealed partial record CommitRefused([Field(1)] OpId Op, [Field(2)] Errno Why, [Field(3)] string Text);

    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fst.commit-unknown")]
    public sealed partial record CommitUnknown([Field(1)] OpId Op)
    {
        /// <summary>For an attach request, the deletion count to retry with if the data still exists.</summary>
        [Field(2)]
        internal ulong? Drops { get; init; }
    }

    /// <summary>The response to <see cref="AbandonOpen"/> and <see cref="ReplicaDropped"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fst.noted")]
    public sealed partial record Noted([Field(1)] OpId Op);

    /// <summary>The response to <see cref="WhoOwns"/>, with verdicts in the order of the query.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fst.owned")]
    public sealed partial record Owned(
        [Field(1)] OpId Asked,
        [Field(2)] DirectoryId Directory,
        [Field(3)] ImmutableArray<Ownership> Verdicts
    )
    {
        /// <summary>Whether the directory may be outdated, so that a sweep must retry instead of deleting.</summary>
        [Field(4)]
        internal bool IsDeletionPaused { get; init; }

        /// <summary>Whether the metadata was restored, so that an unknown upload may have been acknowledged.</summary>
        [Field(5)]
        internal bool IsAfterRestore { get; init; }

        /// <summary>
        /// Whether the update of a query with a generation is known to have failed. Otherwise one that is given up may
        /// have been committed and superseded.
        /// </summary>
        [Field(100)]
        internal bool WasNeverCommitted { get; init; }

        /// <summary>The requested file without its attributes, or null if the directory does not have it.</summary>
        [Field(90)]
        internal Api.FileRecord? File { get; init; }

        /// <summary>Whether <see cref="File"/> has been updated recently, or has a fill.</summary>
        [Field(91)]
        internal bool IsChanging { get; init; }
    }

    /// <summary>Specifies what a filesystem must do with a replica. New values may only be appended.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public enum Ownership
    {
        /// <summary>Keep the replica: the file's record lists this filesystem.</summary>
        Keep = 1,

        /// <summary>The open can still be committed. Query again later.</summary>
        Wait = 2,

        /// <summary>The file was removed. Delete the replica and send <see cref="ReplicaDropped"/>.</summary>
        Drop = 3,

        /// <summary>
        /// The directory has neither the file nor the open. An unfinished upload counts as abandoned, but a committed
        /// replica is retained, because the directory may have lost its metadata.
        /// </summary>
        Unknown = 4,

        /// <summary>The directory has never existed in this journal. Leave everything unchanged.</summary>
        Stranger = 5,

        /// <summary>An update or layout conversion is not current. Discard it and keep the file's data.</summary>
        GivenUp = 6,
    }

    // Commands to a filesystem.

    [EditorBrowsable(EditorBrowsableState.Never)]
    public interface IOrder
    {
        [Field(1)]
        FsId Fs { get; }
    }

    /// <summary>Starts the sweep, once per run. <paramref name="Token"/> is the master's fencing token.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fst.sweep")]
    public sealed partial record OrderSweep(FsId Fs, [Field(2)] ulong Token) : IOrder;

    /// <summary>Checks the mount and its label again.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fst.boot")]
    public sealed partial record OrderBoot(FsId Fs) : IOrder
    {
        /// <summary>Whether to also check all files on the disk, as at startup.</summary>
        [Field(2)]
        public bool Sweeps { get; init; }

        /// <summary>Whether the disk was replaced, so that an empty mount receives the filesystem's label.</summary>
        [Field(3)]
        internal bool Relabels { get; init; }
    }

    /// <summary>
    /// Restores a replica from the locations in the read capability, then sends <see cref="AttachReplica"/>. The sender
    /// is responsible for retries.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fst.restore")]
    public sealed partial record RestoreReplica(FsId Fs, [Field(2)] string Capability, [Field(3)] FsId? Replaces)
        : IOrder
    {
        /// <summary>The zero-based index among the missing stripes, when several are requested at once.</summary>
        [Field(4)]
        public uint Ordinal { get; init; }
    }

    /// <summary>
    /// Converts a file to another layout: reads it with the source capability, and writes it as the head of the target
    /// capability. The sender is responsible for retries.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fst.convert")]
    public sealed partial record ConvertFile(FsId Fs, [Field(2)] string Source, [Field(3)] string Target) : IOrder;

    /// <summary>
    /// Verifies a replica against the read capability, and repairs a bad one from the other locations.
    /// </summary>
    /// <param name="Whole">True to read all data; false to check only that it exists.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fst.verify")]
    public sealed partial record VerifyReplica(FsId Fs, [Field(2)] string Capability, [Field(3)] bool Whole) : IOrder
    {
        /// <summary>The metadata to correct from the data found. If any is set, nothing is repaired.</summary>
        [Field(4)]
        public Correction Corrects { get; init; }

        /// <summary>The max read rate in bytes per second, or 0 for unlimited.</summary>
        [Field(5)]
        public ulong Rate { get; init; }
    }

    /// <summary>Deletes replicas and replies <see cref="ReplicaDropped"/>. Unknown files count as deleted.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("fst.drop")]
    public sealed partial record DropReplicas(
        FsId Fs,
        [Field(2)] DirectoryId Directory,
        [Field(3)] ImmutableArray<FileId> Files
    ) : IOrder;
}
