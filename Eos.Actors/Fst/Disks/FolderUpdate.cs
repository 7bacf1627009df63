using System.Buffers;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// An update that can't use the replica's journal. Changed blocks are stored whole, at their own offsets in a separate
/// sparse file, until the update is finalized. Not thread-safe.
/// </summary>
internal sealed class FolderUpdate : BlockUpdate, IUpdate
{
    private readonly OpenId _basisOpen;
    private readonly long _basisLength;
    private IVolumeFile _handle;
    private long _reservedBytes;
    private bool _isComplete;
    private (Checksum Whole, BlockTable Blocks)? _sums;

    public FolderUpdate(FolderDisk disk, IStoredBytes basis, ReplicaRecord record, string path)
        : base(disk, basis, record)
    {
        _basisOpen = basis.Record.Open; // Loads the table while its damage can still be repaired.
        _basisLength = basis.Length;
        try
        {
            _handle = disk.Volume.Open(path, FileMode.CreateNew, FileAccess.ReadWrite);
        }
        catch (IOException) when (disk.Volume.Exists(path))
        {
            throw new DiskFault(Errno.Busy, $"open {record.Open} is already being written");
        }
    }

    /// <summary>Whether this is scratch data that never becomes a replica.</summary>
    public bool IsScratch { get; init; }

    void IUpdate.TakeDraft(OpenId open, long at) =>
        Guarded(() =>
        {
            _handle.SetLength(at);
            Disk.Offers.TryTake(open, Disk.Paths.PartPath(Record.File, Record.Open), at, ref _handle);
        });

    public override void Write(ReadOnlySpan<byte> bytes, long offset)
    {
        if (bytes.IsEmpty)
            return;
        CheckHolesUpTo(offset);
        _sums = null;
        if (offset + bytes.Length > Length)
            Resize(offset + bytes.Length);
        while (!bytes.IsEmpty)
        {
            var block = offset / BlockSize;
            var end = Math.Min((block + 1) * BlockSize, Length);
            var piece = bytes[..(int)Math.Min(bytes.Length, end - offset)];
            var isWhole = offset == block * BlockSize && offset + piece.Length == end;
            MarkBlockChanged(block, copies: !isWhole);
            WritePartFile(piece, offset);
            bytes = bytes[piece.Length..];
            offset += piece.Length;
        }
    }

    public override void SetLength(long length)
    {
        CheckHolesUpTo(length);
        Resize(length);
    }

    private void Resize(long length)
    {
        if (length == Length)
            return;
        _sums = null;
        // The block at the shorter end changes its length, and therefore its checksum.
        var shorter = Math.Min(length, Length);
        if (shorter % BlockSize != 0)
            MarkBlockChanged(shorter / BlockSize, copies: true);
        if (length < Length)
        {
            Written.CutAt(length);
            Guarded(() =>
            {
                if (_handle.Length > length)
                    _handle.SetLength(length);
            });
        }
        MoveEnd(length);
    }

    public override IEnumerable<(long Start, int Length)> Changes =>
        Changed.Select(block =>
            (block * BlockSize, (int)(Math.Min((block + 1) * BlockSize, Length) - (block * BlockSize)))
        );

    public override Checksum Sum() => (_sums ??= ComputeSums()).Whole;

    public override void Complete(ReplicaRecord record)
    {
        _sums ??= ComputeSums();
        Guarded(() =>
        {
            ReserveSharedBlocks();
            _handle.SetLength(Length);
            _handle.Sync();
            Disk.Writer.WriteRecord(
                record with
                {
                    Blocks = _sums.Value.Blocks,
                    Update = new ReplicaUpdate(_basisOpen, BasisEnd, ReplicaUpdate.RunsOf(Changed)),
                }
            );
            _isComplete = true;
        });
    }

    public override void Sync() => Guarded(_handle.Sync);

    public override void Dispose()
    {
        _handle.Dispose();
        base.Dispose();
        if (!_isComplete)
            Disk.Writer.Abandon(Record.File, Record.Open);
    }

    protected override int ReadUnchecked(Span<byte> into, long offset)
    {
        var block = offset / BlockSize;
        var max = (int)Math.Min(into.Length, ((block + 1) * BlockSize) - offset);
        if (!IsChanged(block))
            return ReadBasis(into[..max], offset);
        var stored = 0L;
        Guarded(() => stored = _handle.Length);
        var read = stored > offset ? ReadPartFile(into[..max], offset) : 0;
        into[read..max].Clear(); // Unwritten ranges read as zeros.
        return max;
    }

    /// <summary>Marks a block as changed, and reserves its space.</summary>
    /// <param name="copies">Whether to copy the old data first, because the block is only partly written.</param>
    private void MarkBlockChanged(long block, bool copies)
    {
        if (Changed.Contains(block))
            return;
        Guarded(() => Disk.FreeSpace.Reserve(() => (ulong)BlockSize + ReserveSpaceFor(block), () => { }));
        if (copies && !IsChanged(block))
            CopyFromBasis(block);
        Changed.Add(block); // Only after the copy, because reads use whatever a changed block contains.
    }

    /// <summary>
    /// Reserves the extra space needed to copy a block into the replica, unless it overwrites allocated data.
    /// </summary>
    /// <returns>The number of bytes that could not be reserved.</returns>
    private ulong ReserveSpaceFor(long block)
    {
        var isStored =
            (block + 1) * BlockSize <= BasisEnd
            && Blocks.Holes.CountFrom(block) == 0
            && Blocks.Crcs[(int)Blocks.IndexOf(block)] != CrcOfHole; // Older releases store checksums for holes.
        if (IsScratch || isStored)
            return 0;
        var missing = Disk.Updates.ReserveSpace(Record, _reservedBytes, BlockSize);
        _reservedBytes += BlockSize;
        return missing;
    }

    /// <summary>Reserves the space for the changed blocks that the merge can't overwrite in place.</summary>
    private void ReserveSharedBlocks()
    {
        using var alone = Disk.Writer.LockOf(Record.File).EnterScope();
        string[] paths = [Disk.PathOf(Record.File), Disk.Paths.PartPath(Record.File, _basisOpen)];
        if (Array.Find(paths, Disk.Volume.Exists) is not { } path) // The basis may not have its final name yet.
            return;

        using var data = Disk.Volume.Open(path, FileMode.Open, FileAccess.ReadWrite);
        var written = Changes.Select(block => (block.Start, (long)block.Length));
        var movesEnd = BasisEnd != _basisLength || Length != _basisLength;
        var copied = PrepareMerge(data, written, movesEnd, _reservedBytes);
        if (copied > 0)
            Disk.FreeSpace.Reserve(
                () => Disk.Updates.ReserveSpace(Record, _reservedBytes, copied),
                () => Disk.Updates.ReleaseSpace(Record)
            );
    }

    private void CopyFromBasis(long block)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BlockSize);
        try
        {
            var start = block * BlockSize;
            var length = (int)(Math.Min(start + BlockSize, BasisEnd) - start);
            for (var at = 0; at < length; )
                at += ReadBasis(buffer.AsSpan(at, length - at), start + at);
            WritePartFile(buffer.AsSpan(0, length), start);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private int ReadPartFile(Span<byte> into, long offset)
    {
        try
        {
            return _handle.Read(into, offset);
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            throw Fail(failure);
        }
    }

    private void WritePartFile(ReadOnlySpan<byte> bytes, long offset)
    {
        ThrowIfFailed();
        Written.Add(bytes, offset);
        try
        {
            _handle.Write(bytes, offset);
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            throw Fail(failure);
        }
    }
}
