using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Stores a replica or stripe of a copy for snapshots. It shares the blocks of the original if that is on the same disk
/// and the file system can. Blocks of zeros become holes.
/// </summary>
internal sealed class PreservedUpload(IResumableUpload upload) : IResumableUpload
{
    private const int BlockSize = BlockTable.UsualBlockSize;

    /// <summary>The checksum of the original whose blocks may be shared, or null if there is none.</summary>
    private Checksum? _shared;
    private long _length;

    /// <summary>
    /// The only blocks of a stripe that may become holes, or null for a replica. A hole in one stripe stands for zeros
    /// in all of them, which only the original's holes show.
    /// </summary>
    private BlockHoles? _stripeHoles;

    /// <summary>The number of zeros at the start of the current block that are not written yet.</summary>
    private int _zeros;

    public UploadProgress Progress => upload.Progress;

    /// <summary>Starts any upload on a disk, and wraps that of a preserved copy with at least one block.</summary>
    public static IResumableUpload Begin(IDisk disk, ChainGrant to, ulong reserve, ChecksumType sum)
    {
        var write = to.Capability;
        if (write.Lineage is not { } original || original.File == write.File || to.Booking < BlockSize)
            return disk.Begin(write.File, write.Open, reserve, sum);

        var copy = new PreservedUpload(disk.Begin(write.File, write.Open, reserve: 0, sum));
        try
        {
            copy.ShareOriginal(disk, to, original);
            return copy;
        }
        catch
        {
            copy.Dispose();
            throw;
        }
    }

    public void Write(ReadOnlySpan<byte> bytes, long offset)
    {
        while (!bytes.IsEmpty)
        {
            var inBlock = (int)(_length % BlockSize);
            var piece = bytes[..Math.Min(bytes.Length, BlockSize - inBlock)];
            var mayBeHole = _zeros == inBlock && _stripeHoles?.CountFrom(_length / BlockSize) != 0;
            if (mayBeHole && !piece.ContainsAnyExcept((byte)0))
                _zeros += piece.Length;
            else
            {
                WriteZeros();
                upload.Write(piece, _length);
            }

            _length += piece.Length;
            bytes = bytes[piece.Length..];
            if (_zeros == BlockSize)
            {
                upload.WriteHole(_length - BlockSize);
                _zeros = 0;
            }
        }
    }

    public Checksum Sum()
    {
        WriteZeros();
        var sum = upload.Sum();
        return _shared is null || sum == _shared
            ? sum
            : throw new EosException(Errno.Stale, "the file was changed while it was being copied");
    }

    public void Sync() => upload.Sync();

    public void Complete(ReplicaRecord record) => upload.Complete(record);

    Task IUpload.CompleteAsync(ReplicaRecord record, DiskLane lane) => upload.CompleteAsync(record, lane);

    public void NoteProgress() => upload.NoteProgress();

    public void ForgetProgress() => upload.ForgetProgress();

    public bool Suspend() => upload.Suspend();

    public void Dispose() => upload.Dispose();

    /// <summary>Opens this disk's replica of a file, or returns null if it is missing or unreadable.</summary>
    private static IStoredBytes? TryOpen(IDisk disk, FileId file)
    {
        try
        {
            return disk.FindRecord(file) is { } record ? disk.Open(file, record.Open) : null;
        }
        catch (DiskFault)
        {
            return null;
        }
    }

    private void ShareOriginal(IDisk disk, ChainGrant to, PreservedName name)
    {
        var content = to.Capability.Content;
        _stripeHoles = to.Stripe is null ? null : BlockHoles.None;
        using var original = TryOpen(disk, name.File);
        if (
            original?.Head is not { } head
            || (head.Lineage ?? new(head.File, head.Generation)) != name
            || head.Layout != content.Layout
            || StoredBytesRules.FindMismatch(original, content) is not null
        )
            return;

        if (to.Stripe is not null)
            _stripeHoles = head.Blocks?.Holes ?? BlockHoles.None;
        if (head.Stripe != to.Stripe)
            return;

        upload.Share(original);
        _shared = head.Checksum;
    }

    private void WriteZeros()
    {
        if (_zeros > 0)
            upload.Write(new byte[_zeros], _length - _zeros);
        _zeros = 0;
    }
}
