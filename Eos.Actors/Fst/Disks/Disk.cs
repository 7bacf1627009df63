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
    /// <summary>The mount.</summary>
    string Root { get; }

    /// <summary>
    /// Bytes of the mount that uploads leave free: others share its device, the node's own log among them.
    /// </summary>
    ulong Headroom { get; set; }

    internal IVolume Volume => LocalVolume.Instance;

    /// <summary>Checks that the mount is the filesystem that it should be; labels an empty one.</summary>
    /// <param name="labelled">It is known to have been labelled once: a mount without a label is then a disk that
    ///     is not mounted.</param>
    void Attach(FsId id, string uuid, bool labelled);

    /// <summary>ENODEV if the mount has lost the label that it was attached with.</summary>
    internal void CheckLabel() { }

    /// <summary>Does what the disk has to do by itself. It is called about each second.</summary>
    internal void Tend() { }

    /// <summary>The kept replicas that lie here now. Null: <see cref="Tend"/> has not counted them yet.</summary>
    internal ulong? CountReplicas() => null;

    /// <summary>
    /// The count of replicas if the last run has left nothing for a sweep, else null. It is given once. A writable disk
    /// is asked before anything is written to it.
    /// </summary>
    internal ulong? TakeCleanStop() => null;

    /// <summary>The filesystem ends in order, and has so many replicas. It does not block.</summary>
    internal void NoteCleanStop(ulong replicas) { }

    /// <summary>Bytes and inodes as the operating system counts them.</summary>
    DiskSpace Space();

    /// <summary>
    /// Opens a temporary file for the bytes of one open. A second one for the same open is refused with EBUSY, one
    /// whose bytes are kept already with ESTALE.
    /// </summary>
    /// <param name="reserve">Bytes to reserve at once; ENOSPC if they are not there beside the headroom. What comes
    /// beyond them is reserved while it comes.</param>
    /// <param name="sum">Type of the file's checksum.</param>
    IResumableUpload Begin(FileId file, OpenId open, ulong reserve, ChecksumType sum);

    /// <summary>The same for bytes that take the place of the file's, which are missing or broken.</summary>
    IResumableUpload BeginAnew(FileId file, OpenId open, ulong reserve, ChecksumType sum);

    /// <summary>
    /// Takes the bytes that an upload had noted when its server stopped, so that the open can begin again. They are
    /// gone when the result is disposed. Null: there are none, or the upload still runs.
    /// </summary>
    IInterruptedUpload? TakeInterrupted(FileId file, OpenId open);

    /// <summary>Removes interrupted uploads that have noted no progress since then.</summary>
    void DropInterrupted(Instant since);

    /// <summary>
    /// Begins to change the bytes that an open wrote. They stay as they are until the update is kept. Their blocks must
    /// have checksums.
    /// </summary>
    /// <param name="next">What becomes the record, but for size, checksums and times.</param>
    IUpdate BeginUpdate(ReplicaRecord next, OpenId basis);

    /// <summary>Room for bytes at any offset that nobody else sees, and that go when it is disposed.</summary>
    IUpdate BeginScratch(FileId file, OpenId open);

    /// <summary>Whether bytes of an open are complete, and neither kept nor discarded.</summary>
    bool IsUnsettled(FileId file, OpenId open);

    /// <summary>Makes the complete bytes of an open the file's bytes. Repeating it is harmless.</summary>
    void Keep(FileId file, OpenId open);

    /// <summary>Removes whatever an open that was not kept has left.</summary>
    void Discard(FileId file, OpenId open);

    /// <summary>
    /// Removes these files' bytes and records, and what opens of them left; durable when it returns. The number of kept
    /// replicas that went.
    /// </summary>
    int Delete(IReadOnlyCollection<FileId> files);

    /// <summary>
    /// Opens the bytes that an open wrote, kept already or only complete; ENOENT if this mount has them not.
    /// </summary>
    IStoredBytes Open(FileId file, OpenId open);

    /// <summary>Opens the file's bytes if they were updated more often; null: they were not.</summary>
    IStoredBytes? OpenNewer(FileId file, uint generation);

    /// <summary>Opens the file's bytes without a record, also if they were put aside; null: there are none.</summary>
    internal (IBareBytes Bytes, Instant Written)? OpenBare(FileId file) => null;

    /// <summary>The head of the record of the file's kept bytes; null: one of both is missing.</summary>
    internal ReplicaRecord? FindRecord(FileId file) => null;

    /// <summary>The same of all files with higher numbers, in order. Lazy.</summary>
    internal IEnumerable<ReplicaRecord> ListRecords(FileId after) => [];

    /// <inheritdoc cref="FstProtocol.ItemHeader"/>
    /// <returns>Null: the file has no kept item here.</returns>
    internal string? DescribeItem(FileId file) => null;

    /// <inheritdoc cref="ItemRun.Find"/>
    internal List<ItemRun> FindItems(IEnumerable<FileId> files) => [];

    /// <summary>Gives kept bytes another record, durably; ENOENT if the file is not kept as that open.</summary>
    void Rewrite(ReplicaRecord record);

    /// <summary>
    /// All that lies on the mount, one folder at a time. Lazy: other calls may change things meanwhile.
    /// </summary>
    IEnumerable<FoundFolder> Survey();

    /// <summary>Puts aside, below <c>.eosorphans</c>, a file that nobody can be asked about.</summary>
    void SetAside(string path);
}

/// <summary>Bytes on their way in. Disposing it before <see cref="Complete"/> removes them.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IUpload : IDisposable
{
    /// <summary>Writes at the offset. Of an upload that is where the bytes before have ended.</summary>
    void Write(ReadOnlySpan<byte> bytes, long offset);

    /// <summary>What was written is on stable storage when it returns.</summary>
    void Sync();

    /// <summary>There are no more bytes: the checksum of all.</summary>
    Checksum Sum();

    /// <summary>Bytes, record and names are on stable storage when it returns.</summary>
    /// <param name="record">Without its blocks, whose checksums are added here.</param>
    void Complete(ReplicaRecord record);

    /// <summary>The same without holding a thread, so that small uploads can share a sync.</summary>
    internal Task CompleteAsync(ReplicaRecord record)
    {
        Complete(record);
        return Task.CompletedTask;
    }
}

/// <summary>An upload whose bytes can outlast its server, for a client that does not send them again.</summary>
public interface IResumableUpload : IUpload
{
    UploadProgress Progress { get; }

    /// <summary>
    /// The next bytes are those of a replica on this disk. Where its file system can, both share them: the writes that
    /// follow then only sum them.
    /// </summary>
    internal void Share(IStoredBytes next) { }

    /// <summary>The next block, at the offset, is a hole. Space that was reserved is given back.</summary>
    internal void WriteHole(long offset) => Write(new byte[BlockTable.UsualBlockSize], offset);

    /// <summary>Writes down <see cref="Progress"/>, without a sync: it survives the process, not a power cut.</summary>
    void NoteProgress();

    /// <summary>Takes the note back.</summary>
    void ForgetProgress();

    /// <summary>Has disposing leave the bytes as a crash would. False: no progress is noted, so they go.</summary>
    bool Suspend();
}

/// <summary>How many bytes an upload has, and a checksum by which they are recognized.</summary>
public readonly record struct UploadProgress(long Length, uint Sum);

/// <summary>Bytes of an upload whose server stopped. They were never synced: the caller compares them.</summary>
public interface IInterruptedUpload : IDisposable
{
    UploadProgress Noted { get; }

    /// <summary>Reads at the offset; 0 at the end.</summary>
    int Read(Span<byte> into, long offset);
}

/// <summary>
/// Changes to a replica on their way in: bytes at any offset. Disposing it before <see cref="IUpload.Complete"/>
/// removes them.
/// </summary>
public interface IUpdate : IUpload
{
    long Length { get; }

    /// <summary>Reads what the replica would be now; 0 at the end.</summary>
    int Read(Span<byte> into, long offset);

    /// <summary>Cuts the file, or lets it grow by bytes that are zero.</summary>
    void SetLength(long length);

    /// <summary>From here on nothing counts of the bytes that are updated.</summary>
    long BasisEnd { get; }

    /// <summary>
    /// Ranges that were written, in order. With them and both lengths another replica can be made equal.
    /// </summary>
    IEnumerable<(long Start, int Length)> Changes { get; }
}

/// <summary>Bytes of one complete replica.</summary>
public interface IStoredBytes : IDisposable
{
    ReplicaRecord Record { get; }

    /// <summary>The record for who needs no checksums of blocks: those of a large file are not read for it.</summary>
    internal ReplicaRecord Head => Record;

    /// <summary>Bytes that are there; differs from the record's size only on a broken replica.</summary>
    long Length { get; }

    /// <summary>
    /// Reads at the offset; 0 at the end. EIO when the bytes are not those that were stored, as far as their record
    /// tells.
    /// </summary>
    int Read(Span<byte> into, long offset);

    /// <summary>The same for bytes whatever they are.</summary>
    int ReadUnchecked(Span<byte> into, long offset);
}

/// <summary>Counts of a mount.</summary>
/// <param name="Free">For us, without what the system reserves for root.</param>
/// <param name="Busy">How long the device has had something to do, since the machine started; zero where the system
///     does not say.</param>
public readonly record struct DiskSpace(ulong Capacity, ulong Free, ulong Inodes, ulong InodesFree, TimeSpan Busy)
{
    internal bool IsReadOnly { get; init; }

    /// <inheritdoc cref="FstProtocol.FsUsage.Dead"/>
    internal ulong Dead { get; init; }
}

/// <summary>What lies in one folder of a mount.</summary>
/// <param name="Kept">Whole replicas.</param>
/// <param name="Complete">Whole replicas that were not yet kept when their server stopped.</param>
/// <param name="Partial">Opens that ended mid-way.</param>
/// <param name="Strange">Files without a readable record: paths.</param>
public sealed record FoundFolder(
    IReadOnlyList<ReplicaRecord> Kept,
    IReadOnlyList<ReplicaRecord> Complete,
    IReadOnlyList<FstProtocol.Held> Partial,
    IReadOnlyList<string> Strange
);
