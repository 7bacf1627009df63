using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Provides the only access to a mount that stores replicas. Any call may block, and all failures are thrown as
/// <see cref="DiskFault"/>. Implementations are thread-safe. Each open has its own temporary name, so only one upload
/// writes to a file at a time.
/// </summary>
public interface IDisk
{
    /// <summary>The path of the mount.</summary>
    string Root { get; }

    /// <summary>The bytes that uploads leave free for other users of the device, such as the node's own log.</summary>
    ulong Headroom { get; set; }

    internal IVolume Volume => LocalVolume.Instance;

    /// <summary>Null if replicas cannot take over the data of drafts.</summary>
    internal DraftOffers? Offers => null;

    /// <summary>Null if replicas are not kept open between reads.</summary>
    internal IdleReplicas? Idle => null;

    internal FolderFills Fills => throw new DiskFault(Errno.NotSupported, $"{Root} cannot copy a file that changes");

    /// <summary>Verifies that the mount holds the expected filesystem, or labels an empty mount.</summary>
    /// <param name="labelled">Whether it was labeled before, so that no label means it is not mounted.</param>
    void Attach(FsId id, string uuid, bool labelled);

    /// <summary>Throws ENODEV if the mount no longer has the label that it was attached with.</summary>
    internal void CheckLabel() { }

    /// <summary>Runs the disk's background maintenance. Called about once a second.</summary>
    internal void RunMaintenance() { }

    /// <summary>
    /// Returns the number of committed replicas, or null until <see cref="RunMaintenance"/> has counted them.
    /// </summary>
    internal ulong? CountReplicas() => null;

    /// <summary>
    /// Returns the replica count if the last run left nothing to sweep; otherwise, and on later calls, null. Must be
    /// called before the first write to a writable disk.
    /// </summary>
    internal ulong? TakeCleanStop() => null;

    /// <summary>Records a clean shutdown with the given replica count. Does not block.</summary>
    internal void NoteCleanStop(ulong replicas) { }

    /// <summary>Returns the byte and inode usage that the operating system reports.</summary>
    DiskSpace Space();

    /// <summary>Starts an upload. Throws EBUSY if the open already has one, or ESTALE if it is committed.</summary>
    /// <param name="reserve">
    /// The bytes to reserve up front; ENOSPC if they would cut into the headroom. Further space is reserved as data
    /// arrives.
    /// </param>
    /// <param name="sum">The type of the file checksum.</param>
    IResumableUpload Begin(FileId file, OpenId open, ulong reserve, ChecksumType sum);

    /// <summary>Starts an upload that replaces a missing or corrupt replica.</summary>
    IResumableUpload BeginAnew(FileId file, OpenId open, ulong reserve, ChecksumType sum);

    /// <summary>
    /// Takes over the data of an upload that a server stop interrupted, so that the open can restart. Disposing the
    /// result deletes the data. Returns null if there is none or the upload is still running.
    /// </summary>
    IInterruptedUpload? TakeInterrupted(FileId file, OpenId open);

    /// <summary>Removes interrupted uploads that have recorded no progress since the given time.</summary>
    void DropInterrupted(Instant since);

    /// <summary>
    /// Starts an in-place update of the data that the open <c>basis</c> wrote. That data must have block checksums, and
    /// stays unchanged until the update is finalized.
    /// </summary>
    /// <param name="next">The new record, except for its size, checksums and times.</param>
    IUpdate BeginUpdate(ReplicaRecord next, OpenId basis);

    /// <inheritdoc cref="FolderUpdates.IsMerging"/>
    internal bool IsMerging(FileId file) => false;

    /// <summary>Creates a private random-access scratch file that is deleted when disposed.</summary>
    IUpdate BeginScratch(FileId file, OpenId open);

    /// <summary>Checks whether an open's data is complete but neither finalized nor discarded.</summary>
    bool IsUnsettled(FileId file, OpenId open);

    /// <summary>Finalizes an open: makes its complete data the file's replica. Idempotent.</summary>
    void Keep(FileId file, OpenId open);

    /// <summary>Removes the temporary files of an open that was not finalized.</summary>
    void Discard(FileId file, OpenId open);

    /// <summary>
    /// Durably deletes the files' data, records and temporary files. Returns the number of committed replicas deleted.
    /// </summary>
    int Delete(IReadOnlyCollection<FileId> files);

    /// <summary>
    /// Opens the complete data of an open, finalized or not. Throws ENOENT if it is not on this mount.
    /// </summary>
    IStoredBytes Open(FileId file, OpenId open);

    /// <summary>Opens the file's replica if it is newer than the given generation; otherwise returns null.</summary>
    IStoredBytes? OpenNewer(FileId file, uint generation);

    /// <summary>Opens a newer generation if the replica has one, and otherwise the data of the given open.</summary>
    internal IStoredBytes OpenCurrent(FileId file, OpenId open, uint generation) =>
        OpenNewer(file, generation) ?? Open(file, open);

    /// <summary>Opens the file's raw data without a record, even if orphaned. Returns null if missing.</summary>
    internal (IByteSource Bytes, Instant Written)? OpenBare(FileId file) => null;

    /// <summary>Returns the replica's record header, or null if the data or the record is missing.</summary>
    internal ReplicaRecord? FindRecord(FileId file) => null;

    /// <summary>Lazily lists the record headers of all files with higher ids, in order.</summary>
    internal IEnumerable<ReplicaRecord> ListRecords(FileId after) => [];

    /// <summary>Returns a replica's pending update if that belongs to a series, or else null.</summary>
    internal PendingUpdate? FindPendingUpdate(FileId file) => null;

    /// <inheritdoc cref="FstProtocol.ItemHeader"/>
    /// <returns>Null if the file has no committed item on this disk.</returns>
    internal string? DescribeItem(FileId file) => null;

    /// <inheritdoc cref="ItemRun.Find"/>
    internal List<ItemRun> FindItems(IEnumerable<FileId> files) => [];

    /// <summary>Durably replaces a replica's record. Throws ENOENT if the open did not write the replica.</summary>
    void Rewrite(ReplicaRecord record);

    /// <summary>Lazily lists the mount's contents, one folder at a time. Concurrent calls may change them.</summary>
    IEnumerable<FoundFolder> Survey();

    /// <summary>Like <see cref="Survey"/>, but also yields null after every few records that it has read.</summary>
    internal IEnumerable<FoundFolder?> SurveyInSteps() => Survey();

    /// <summary>Moves a file whose owner cannot be determined to <c>.eosorphans</c>.</summary>
    void SetAside(string path);
}

/// <summary>An upload in progress. Disposing it before <see cref="Complete"/> deletes its data.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IUpload : IDisposable
{
    /// <summary>Writes at the offset. Except in an update, writes must be sequential.</summary>
    void Write(ReadOnlySpan<byte> bytes, long offset);

    /// <summary>Writes the buffers consecutively, with one system call if possible.</summary>
    internal void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long offset)
    {
        foreach (var piece in pieces)
        {
            Write(piece.Span, offset);
            offset += piece.Length;
        }
    }

    /// <summary>Flushes the written data to stable storage.</summary>
    void Sync();

    /// <summary>Ends the data and returns its checksum.</summary>
    Checksum Sum();

    /// <summary>Writes the record, and syncs the data, the record and their names to stable storage.</summary>
    /// <param name="record">The record without block checksums, which this method adds.</param>
    void Complete(ReplicaRecord record);

    /// <summary>Completes the upload in the disk's turn. Small uploads share a turn and a sync.</summary>
    internal Task CompleteAsync(ReplicaRecord record, DiskLane lane) => lane.RunAsync(() => Complete(record)).AsTask();
}

/// <summary>An upload that can survive a server restart, for clients that do not resend their data.</summary>
public interface IResumableUpload : IUpload
{
    UploadProgress Progress { get; }

    /// <summary>
    /// Shares the extents of a replica on this disk as the next data, if the file system supports it. The writes that
    /// follow then only compute checksums.
    /// </summary>
    internal void Share(IStoredBytes next) { }

    /// <summary>Like <see cref="Share"/>, but takes over the file and the checksums of a part.</summary>
    /// <returns>The number of bytes that were appended with known checksums. The rest must still be written.</returns>
    internal long Link(IStoredBytes part) => 0;

    /// <summary>Appends a hole of one block at the offset, and releases reserved space.</summary>
    internal void WriteHole(long offset) => Write(new byte[BlockTable.UsualBlockSize], offset);

    /// <summary>Saves <see cref="Progress"/> unsynced, so it survives a crash but not a power failure.</summary>
    void NoteProgress();

    /// <summary>Deletes the saved progress.</summary>
    void ForgetProgress();

    /// <summary>Makes disposal leave the data on disk. Returns false if no progress is saved.</summary>
    bool Suspend();
}

/// <summary>The length of an upload so far, in bytes, and a checksum that identifies its data.</summary>
public readonly record struct UploadProgress(long Length, uint Sum);

/// <summary>The unsynced data of an upload that a server stop interrupted. Callers must verify it.</summary>
public interface IInterruptedUpload : IDisposable
{
    UploadProgress Noted { get; }

    /// <summary>Reads at the offset. Returns 0 at the end of the data.</summary>
    int Read(Span<byte> into, long offset);
}

/// <summary>
/// An in-place update of a replica, with writes at any offset. Disposing it before <see cref="IUpload.Complete"/>
/// discards the changes.
/// </summary>
public interface IUpdate : IUpload
{
    long Length { get; }

    /// <summary>Reads the replica with the changes applied. Returns 0 at the end of the data.</summary>
    int Read(Span<byte> into, long offset);

    /// <summary>Truncates the file, or extends it with zeros.</summary>
    void SetLength(long length);

    /// <summary>Fills an unused scratch file from an offset on with the draft that an open commits, if any.</summary>
    internal void TakeDraft(OpenId open, long at) { }

    /// <summary>
    /// Announces, before the first write, that this update is small and another will follow soon. The disk may then
    /// merge them together.
    /// </summary>
    /// <param name="locations">See <see cref="PendingUpdate.Locations"/>.</param>
    internal void ExpectNext(ImmutableArray<FsId> locations) { }

    /// <summary>The offset from which the original data is no longer used.</summary>
    long BasisEnd { get; }

    /// <summary>The written ranges, in order. With both lengths, they suffice to update another replica.</summary>
    IEnumerable<(long Start, int Length)> Changes { get; }
}

/// <summary>The data of one complete replica, opened for reading.</summary>
public interface IStoredBytes : IDisposable
{
    ReplicaRecord Record { get; }

    /// <summary>The record header. For a large file, it does not load the block checksums.</summary>
    internal ReplicaRecord Head => Record;

    /// <summary>The length on disk, in bytes. Differs from the record's size only if the replica is corrupt.</summary>
    long Length { get; }

    /// <summary>
    /// Reads at the offset, and returns 0 at the end. Throws EIO if the data does not match the checksums in its
    /// record.
    /// </summary>
    int Read(Span<byte> into, long offset);

    /// <summary>Reads at the offset without verifying checksums.</summary>
    int ReadUnchecked(Span<byte> into, long offset);

    /// <summary>Frees the cached block, if any, so that the next read comes from the disk.</summary>
    internal void ReleaseBuffer() { }
}

/// <summary>The usage statistics of a mount.</summary>
/// <param name="Free">The available bytes, excluding those reserved for root.</param>
/// <param name="Busy">
/// The device's total busy time since the machine started, or zero if the system does not report it.
/// </param>
public readonly record struct DiskSpace(ulong Capacity, ulong Free, ulong Inodes, ulong InodesFree, TimeSpan Busy)
{
    internal bool IsReadOnly { get; init; }

    internal Api.EncryptionKind Encryption { get; init; }

    /// <inheritdoc cref="FstProtocol.FsUsage.Dead"/>
    internal ulong Dead { get; init; }

    /// <inheritdoc cref="FstProtocol.FsUsage.Volume"/>
    internal ulong Volume { get; init; }

    /// <inheritdoc cref="FstProtocol.FsUsage.Device"/>
    internal ulong Device { get; init; }
}

/// <summary>The contents of one folder of a mount.</summary>
/// <param name="Kept">The finalized replicas.</param>
/// <param name="Complete">Complete replicas that were not yet finalized when their server stopped.</param>
/// <param name="Partial">The opens of incomplete uploads.</param>
/// <param name="Strange">The paths of files without a readable record.</param>
public sealed record FoundFolder(
    IReadOnlyList<ReplicaRecord> Kept,
    IReadOnlyList<ReplicaRecord> Complete,
    IReadOnlyList<FstProtocol.Held> Partial,
    IReadOnlyList<string> Strange
);
