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
    // commands to a directory

    /// <summary>The bytes of an open are complete. Accepted once, for the open that is current for its name.</summary>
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
        /// <summary>The bytes change those that the file has; it stays the same file.</summary>
        public bool IsUpdate { get; init; }

        /// <summary>Of an update: the client goes on with this open, which changes what this one wrote.</summary>
        public OpenId? Next { get; init; }

        /// <summary>What the directory has given for an open that it had not stored yet; empty: it had.</summary>
        internal string Receipt { get; init; } = "";
    }

    /// <summary>The upload ended without its bytes: the open is over, the name is as it was.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record AbandonOpen(DirectoryId Directory, OpId Op, OpenId Open, FileId File) : IForDirectory;

    /// <summary>
    /// The filesystem has made a replica of the file from others: it is, or stays, one of its places. Accepted for the
    /// file's current bytes only. Answered as a commit is, and repeated like one.
    /// </summary>
    /// <param name="Name">The file's name as it was last known, to find it quickly.</param>
    /// <param name="Replaces">A place that is lost: the file has it no more.</param>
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
        /// <summary>Of background work: EAGAIN if the places have changed, EBUSY while the file is updated.</summary>
        internal PlaceCondition? Condition { get; init; }

        /// <summary>The file's count of drops, as last heard. Null: the sender is of a release without it.</summary>
        internal ulong? Drops { get; init; }
    }

    /// <summary>
    /// An administrator wants what a replica's bytes are to count in the namespace. Accepted for the file's current
    /// open and one of its places; answered as a commit is, and not repeated.
    /// </summary>
    /// <param name="Size">Null: as it is.</param>
    /// <param name="Checksum">Null: as it is.</param>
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

    /// <summary>These files have no bytes on the filesystem any more: the directory may forget them.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ReplicaDropped(DirectoryId Directory, OpId Op, FsId Fs, ImmutableArray<FileId> Files)
        : IForDirectory;

    // queries to a directory

    /// <summary>May these replicas stay? At most 1 000 in a message. <see cref="Asked"/> names the question.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record WhoOwns(DirectoryId Directory, OpId Asked, FsId Fs, ImmutableArray<Held> Replicas)
        : IForDirectory
    {
        /// <summary>
        /// The one replica is overwritten if it is unknown, so no attachment that was sent for it may count any more.
        /// </summary>
        internal bool IsBeforeOverwrite { get; init; }
    }

    /// <summary>One replica found on disk, complete or not.</summary>
    public readonly record struct Held(FileId File, OpenId Open)
    {
        /// <summary>
        /// Changes to a file, or its bytes in another layout: they count only if the directory has accepted them.
        /// </summary>
        public bool IsUpdate { get; init; }
    }

    // replies of a directory

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Committed(OpId Op, FileId File);

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record CommitRefused(OpId Op, Errno Why, string Text);

    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record CommitUnknown(OpId Op)
    {
        /// <summary>Of an attachment: a filesystem that still has the bytes repeats it with this count.</summary>
        internal ulong? Drops { get; init; }
    }

    /// <summary>Answers <see cref="AbandonOpen"/> and <see cref="ReplicaDropped"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Noted(OpId Op);

    /// <summary>Answers <see cref="WhoOwns"/>, in the order of the question.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Owned(OpId Asked, DirectoryId Directory, ImmutableArray<Ownership> Verdicts)
    {
        /// <summary>The directory may be older than the disk: a sweep deletes nothing, and asks again.</summary>
        internal bool IsDeletionPaused { get; init; }

        /// <summary>After a restore, an upload that is unknown here may have been acknowledged.</summary>
        internal bool IsAfterRestore { get; init; }
    }

    /// <summary>Specifies what a filesystem must do with a replica. New values may only be appended.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public enum Ownership
    {
        /// <summary>The file's record names this filesystem.</summary>
        Keep = 1,

        /// <summary>An open that can still be committed: ask again later.</summary>
        Wait = 2,

        /// <summary>The file was removed: delete, and tell <see cref="ReplicaDropped"/>.</summary>
        Drop = 3,

        /// <summary>The directory knows neither the file nor the open: an upload whose end was not seen was given up,
        /// but a kept replica belongs to a past that the directory has lost, and stays.</summary>
        Unknown = 4,

        /// <summary>There is no such directory, and never was in this journal: everything stays as it is.</summary>
        Stranger = 5,

        /// <summary>
        /// An update, or the same file in another layout, that was not accepted: it goes, and the file's bytes stay.
        /// </summary>
        GivenUp = 6,
    }

    // orders to a filesystem

    [EditorBrowsable(EditorBrowsableState.Never)]
    public interface IOrder
    {
        FsId Fs { get; }
    }

    /// <summary>
    /// Look for what earlier runs left, once in each run. <paramref name="Token"/> is that of the master's lease.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record OrderSweep(FsId Fs, ulong Token) : IOrder;

    /// <summary>Look at the mount and its label again.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record OrderBoot(FsId Fs) : IOrder
    {
        /// <summary>And at everything that lies there, as after a start.</summary>
        public bool Sweeps { get; init; }

        /// <summary>The disk was replaced: an empty mount gets the filesystem's label.</summary>
        internal bool Relabels { get; init; }
    }

    /// <summary>
    /// Make a replica from those that the capability for reading names, and tell <see cref="AttachReplica"/>. Lost
    /// orders are given again by whoever wants it.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record RestoreReplica(FsId Fs, string Capability, FsId? Replaces) : IOrder
    {
        /// <summary>Of several stripes that are ordered at once: which of the missing ones, from 0.</summary>
        public uint Ordinal { get; init; }
    }

    /// <summary>
    /// Store a file in another layout: read it with the one capability, write it as the head of the other. Lost orders
    /// are given again by whoever wants it.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ConvertFile(FsId Fs, string Source, string Target) : IOrder;

    /// <summary>
    /// Compare the replica with what the capability for reading says; a bad one is made again from the others that it
    /// names.
    /// </summary>
    /// <param name="Whole">Read all bytes; else see only whether they are there.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record VerifyReplica(FsId Fs, string Capability, bool Whole) : IOrder
    {
        /// <summary>What of the bytes that are found counts from now on. With any, nothing is repaired.</summary>
        public Correction Corrects { get; init; }

        /// <summary>Bytes a second that are read at most; 0: as fast as it goes.</summary>
        public ulong Rate { get; init; }
    }

    /// <summary>
    /// Delete these replicas and answer <see cref="ReplicaDropped"/>. Unknown files count as dropped.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record DropReplicas(FsId Fs, DirectoryId Directory, ImmutableArray<FileId> Files) : IOrder;
}
