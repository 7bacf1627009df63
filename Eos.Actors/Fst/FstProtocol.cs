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
    public sealed record CommitFile(
        DirectoryId Directory,
        OpId Op,
        OpenId Open,
        FileId File,
        ulong Size,
        Checksum Checksum,
        ImmutableArray<FsId> Locations,
        Instant Modified
    ) : IForDirectory
    {
        /// <summary>Whether this is an in-place update, which keeps the file's id.</summary>
        public bool IsUpdate { get; init; }

        /// <summary>For an update, the client's next open, which changes the data that this open wrote.</summary>
        public OpenId? Next { get; init; }

        /// <summary>The directory's receipt for an open that it had not stored yet. Empty for a stored open.</summary>
        internal string Receipt { get; init; } = "";
    }

    /// <summary>Aborts the open of a failed upload. The directory entry stays unchanged.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record AbandonOpen(DirectoryId Directory, OpId Op, OpenId Open, FileId File) : IForDirectory;

    /// <summary>
    /// Adds or confirms the filesystem as a location after it has restored a replica. Accepted only for the file's
    /// current version. Responses and retries are the same as for a commit.
    /// </summary>
    /// <param name="Name">The file's last known name, for a fast lookup.</param>
    /// <param name="Replaces">A lost location to remove from the file.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record AttachReplica(
        DirectoryId Directory,
        OpId Op,
        Held Replica,
        FsId Fs,
        ulong Size,
        Checksum Checksum,
        string Name,
        FsId? Replaces
    ) : IForDirectory
    {
        /// <summary>For background work: EAGAIN if the locations changed, EBUSY during an update.</summary>
        internal PlaceCondition? Condition { get; init; }

        /// <summary>The file's last known count of replica deletions. Null if sent by an older release.</summary>
        internal ulong? Drops { get; init; }
    }

    /// <summary>
    /// Sets a file's size or checksum to a replica's actual values, at an administrator's request. Accepted only for
    /// the file's current version and locations. Has the responses of a commit, but is not retried.
    /// </summary>
    /// <param name="Size">The new size, or null to keep it.</param>
    /// <param name="Checksum">The new checksum, or null to keep it.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record CorrectFile(
        DirectoryId Directory,
        OpId Op,
        Held Replica,
        FsId Fs,
        string Name,
        ulong? Size,
        Checksum? Checksum
    ) : IForDirectory;

    /// <summary>Reports that these replicas were deleted, so that the directory can stop tracking them.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ReplicaDropped(DirectoryId Directory, OpId Op, FsId Fs, ImmutableArray<FileId> Files)
        : IForDirectory;

    // Queries to a directory.

    /// <summary>Queries whether to keep these replicas, at most 1,000. <see cref="Asked"/> is the query's id.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record WhoOwns(DirectoryId Directory, OpId Asked, FsId Fs, ImmutableArray<Held> Replicas)
        : IForDirectory
    {
        /// <summary>
        /// Whether the single replica will be overwritten if unknown, which voids its attach requests in flight.
        /// </summary>
        internal bool IsBeforeOverwrite { get; init; }
    }

    /// <summary>Identifies a replica found on disk, complete or not.</summary>
    public readonly record struct Held(FileId File, OpenId Open)
    {
        /// <summary>
        /// Whether this is an update or a layout conversion, which is valid only if the directory accepted it.
        /// </summary>
        public bool IsUpdate { get; init; }
    }

    // Responses from a directory.

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Committed(OpId Op, FileId File);

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record CommitRefused(OpId Op, Errno Why, string Text);

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record CommitUnknown(OpId Op)
    {
        /// <summary>For an attach request, the deletion count to retry with if the data still exists.</summary>
        internal ulong? Drops { get; init; }
    }

    /// <summary>The response to <see cref="AbandonOpen"/> and <see cref="ReplicaDropped"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Noted(OpId Op);

    /// <summary>The response to <see cref="WhoOwns"/>, with verdicts in the order of the query.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Owned(OpId Asked, DirectoryId Directory, ImmutableArray<Ownership> Verdicts)
    {
        /// <summary>Whether the directory may be outdated, so that a sweep must retry instead of deleting.</summary>
        internal bool IsDeletionPaused { get; init; }

        /// <summary>Whether the metadata was restored, so that an unknown upload may have been acknowledged.</summary>
        internal bool IsAfterRestore { get; init; }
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

        /// <summary>An update or layout conversion was not accepted. Discard it and keep the file's data.</summary>
        GivenUp = 6,
    }

    // Commands to a filesystem.

    [EditorBrowsable(EditorBrowsableState.Never)]
    public interface IOrder
    {
        FsId Fs { get; }
    }

    /// <summary>Starts the sweep, once per run. <paramref name="Token"/> is the master's fencing token.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record OrderSweep(FsId Fs, ulong Token) : IOrder;

    /// <summary>Checks the mount and its label again.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record OrderBoot(FsId Fs) : IOrder
    {
        /// <summary>Whether to also check all files on the disk, as at startup.</summary>
        public bool Sweeps { get; init; }

        /// <summary>Whether the disk was replaced, so that an empty mount receives the filesystem's label.</summary>
        internal bool Relabels { get; init; }
    }

    /// <summary>
    /// Restores a replica from the locations in the read capability, then sends <see cref="AttachReplica"/>. The sender
    /// is responsible for retries.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record RestoreReplica(FsId Fs, string Capability, FsId? Replaces) : IOrder
    {
        /// <summary>The zero-based index among the missing stripes, when several are requested at once.</summary>
        public uint Ordinal { get; init; }
    }

    /// <summary>
    /// Converts a file to another layout: reads it with the source capability, and writes it as the head of the target
    /// capability. The sender is responsible for retries.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ConvertFile(FsId Fs, string Source, string Target) : IOrder;

    /// <summary>
    /// Verifies a replica against the read capability, and repairs a bad one from the other locations.
    /// </summary>
    /// <param name="Whole">True to read all data; false to check only that it exists.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record VerifyReplica(FsId Fs, string Capability, bool Whole) : IOrder
    {
        /// <summary>The metadata to correct from the data found. If any is set, nothing is repaired.</summary>
        public Correction Corrects { get; init; }

        /// <summary>The max read rate in bytes per second, or 0 for unlimited.</summary>
        public ulong Rate { get; init; }
    }

    /// <summary>Deletes replicas and replies <see cref="ReplicaDropped"/>. Unknown files count as deleted.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record DropReplicas(FsId Fs, DirectoryId Directory, ImmutableArray<FileId> Files) : IOrder;
}
