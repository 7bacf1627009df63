using System.Buffers;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// An in-place update of a replica. Changed blocks are stored whole, at their own offsets in a separate sparse file,
/// until the update is finalized. Not thread-safe.
/// </summary>
internal sealed class FolderUpdate : IUpdate
{
    private static readonly uint CrcOfHole = Castagnoli.Compute(new byte[BlockTable.UsualBlockSize]);

    private readonly FolderDisk _disk;
    private readonly BlockTable _blocks;
    private readonly ReplicaRecord _record;
    private readonly IVolumeFile _handle;
    private readonly SortedSet<long> _changed = [];
    private IStoredBytes _basis;
    private long _basisEnd;
    private long _reservedBytes;
    private DiskFault? _failure;
    private bool _isBasisBad;
    private bool _isComplete;
    private (Checksum Whole, BlockTable Blocks)? _sums;

    /// <param name="basis">The replica to change. The update takes ownership of it.</param>
    /// <param name="blocks">The replica's block checksums.</param>
    /// <param name="record">The new record, except for its size, checksums and times.</param>
    public FolderUpdate(FolderDisk disk, IStoredBytes basis, BlockTable blocks, ReplicaRecord record, string path)
    {
        _disk = disk;
        _basis = basis;
        _blocks = blocks;
        _record = record;
        Length = _basisEnd = basis.Length;
        try
        {
            _handle = disk.Volume.Open(path, FileMode.CreateNew, FileAccess.ReadWrite);
        }
        catch (IOException) when (disk.Volume.Exists(path))
        {
            throw new DiskFault(Errno.Busy, $"open {record.Open} is already being written");
        }
    }

    public long Length { get; private set; }

    /// <summary>Whether this is scratch data that never becomes a replica.</summary>
    public bool IsScratch { get; init; }

    private int BlockSize => _blocks.BlockSize;

    public int Read(Span<byte> into, long offset)
    {
        if (offset >= Length || into.IsEmpty)
            return 0;
        var block = offset / BlockSize;
        var max = (int)Math.Min(into.Length, Math.Min((block + 1) * BlockSize, Length) - offset);
        if (!IsChanged(block))
            return ReadBasis(into[..max], offset);
        var stored = 0L;
        Guarded(() => stored = _handle.Length);
        var read = stored > offset ? ReadPartFile(into[..max], offset) : 0;
        into[read..max].Clear(); // Unwritten ranges read as zeros.
        return max;
    }

    public void Write(ReadOnlySpan<byte> bytes, long offset)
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

    public void SetLength(long length)
    {
        CheckHolesUpTo(length);
        Resize(length);
    }

    /// <summary>Enforces the hole limit. Holes of earlier updates count too, or small steps could bypass it.</summary>
    private void CheckHolesUpTo(long end)
    {
        if (!HoleLimit.Applies(_record.Checksum.Type) || end - Length < BlockSize)
            return;
        var written = _blocks.Crcs.AsSpan(0, (int)_blocks.IndexOf(_basisEnd / BlockSize));
        HoleLimit.Check(((end / BlockSize) - written.Length + written.Count(CrcOfHole) - _changed.Count) * BlockSize);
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
            _changed.RemoveWhere(block => block * BlockSize >= length);
            _basisEnd = Math.Min(_basisEnd, length);
            Guarded(() =>
            {
                if (_handle.Length > length)
                    _handle.SetLength(length);
            });
        }
        Length = length;
    }

    public IEnumerable<(long Start, int Length)> Changes =>
        _changed.Select(block =>
            (block * BlockSize, (int)(Math.Min((block + 1) * BlockSize, Length) - (block * BlockSize)))
        );

    public long BasisEnd => _basisEnd;

    public Checksum Sum() => (_sums ??= ComputeSums()).Whole;

    public void Complete(ReplicaRecord record)
    {
        _sums ??= ComputeSums();
        Guarded(() =>
        {
            _handle.SetLength(Length);
            _handle.Sync();
            _disk.Writer.WriteRecord(
                record with
                {
                    Blocks = _sums.Value.Blocks,
                    Update = new ReplicaUpdate(_basis.Record.Open, _basisEnd, ReplicaUpdate.RunsOf(_changed)),
                }
            );
            _isComplete = true;
        });
    }

    public void Sync() => Guarded(_handle.Sync);

    public void Dispose()
    {
        _handle.Dispose();
        _basis.Dispose();
        if (!_isComplete)
            _disk.Writer.Abandon(_record.File, _record.Open);
    }

    private bool IsChanged(long block) => block * BlockSize >= _basisEnd || _changed.Contains(block);

    /// <summary>Marks a block as changed, and reserves its space.</summary>
    /// <param name="copies">Whether to copy the old data first, because the block is only partly written.</param>
    private void MarkBlockChanged(long block, bool copies)
    {
        if (_changed.Contains(block))
            return;
        Guarded(() => _disk.FreeSpace.Reserve(() => (ulong)BlockSize + ReserveSpaceFor(block), () => { }));
        if (copies && !IsChanged(block))
            CopyFromBasis(block);
        _changed.Add(block); // Only after the copy, because reads use whatever a changed block contains.
    }

    /// <summary>
    /// Reserves the extra space needed to copy a block into the replica, unless it overwrites allocated data.
    /// </summary>
    /// <returns>The number of bytes that could not be reserved.</returns>
    private ulong ReserveSpaceFor(long block)
    {
        var isStored =
            (block + 1) * BlockSize <= _basisEnd
            && _blocks.Holes.CountFrom(block) == 0
            && _blocks.Crcs[(int)_blocks.IndexOf(block)] != CrcOfHole; // Older releases store checksums for holes.
        if (IsScratch || isStored)
            return 0;
        var missing = _disk.Updates.ReserveSpace(_record, _reservedBytes, BlockSize);
        _reservedBytes += BlockSize;
        return missing;
    }

    private void CopyFromBasis(long block)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BlockSize);
        try
        {
            var start = block * BlockSize;
            var length = (int)(Math.Min(start + BlockSize, _basisEnd) - start);
            for (var at = 0; at < length; )
                at += ReadBasis(buffer.AsSpan(at, length - at), start + at);
            WritePartFile(buffer.AsSpan(0, length), start);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>
    /// Computes the checksums. Reads only changed blocks, unless the checksum type cannot be combined.
    /// </summary>
    private (Checksum Whole, BlockTable Blocks) ComputeSums()
    {
        var type = _record.Checksum.Type;
        var table = new BlockTableBuilder(type, BlockSize);
        using var whole = ChecksumStream.Create(table.CanCombine ? ChecksumType.None : type);
        var buffer = ArrayPool<byte>.Shared.Rent(BlockSize);
        try
        {
            while (table.Count * BlockSize is var start && start < Length)
            {
                if (CountHolesFrom(table.Count) is var holes and > 0)
                {
                    whole.AppendZeros(holes * BlockSize);
                    table.AddHoles(holes);
                }
                else
                    AddBlock(table, whole, buffer.AsSpan(0, (int)Math.Min(BlockSize, Length - start)));
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
        return (table.CanCombine ? table.CombinedChecksum : whole.FinishValue(), table.ToTable());
    }

    private long CountHolesFrom(long block)
    {
        var end =
            block * BlockSize >= _basisEnd
                ? Length / BlockSize
                : Math.Min(block + _blocks.Holes.CountFrom(block), _basisEnd / BlockSize);
        if (end <= block || _changed.Contains(block))
            return 0;
        var next = _changed.GetViewBetween(block, end - 1).Min; // 0 if there is none.
        return (next > block ? next : end) - block;
    }

    /// <param name="bytes">A buffer with the length of the table's next block.</param>
    private void AddBlock(BlockTableBuilder table, ChecksumStream whole, Span<byte> bytes)
    {
        var block = table.Count;
        if (IsChanged(block) || whole.Type != ChecksumType.None)
        {
            Fill(bytes, block * BlockSize);
            whole.Append(bytes);
            var sum = table.NeedsSums ? ChecksumStream.ComputeNumber(_record.Checksum.Type, bytes) : 0;
            table.Add(Castagnoli.Compute(bytes), sum, bytes.Length);
            return;
        }
        var index = (int)_blocks.IndexOf(block);
        table.Add(_blocks.Crcs[index], _blocks.Sums.IsEmpty ? 0 : _blocks.Sums[index], bytes.Length);
    }

    private void Fill(Span<byte> bytes, long start)
    {
        for (var at = 0; at < bytes.Length; )
            at += Read(bytes[at..], start + at);
    }

    /// <summary>Reads the original replica. Reopens it after a failure, as it may have been repaired.</summary>
    private int ReadBasis(Span<byte> into, long offset)
    {
        if (_isBasisBad)
        {
            var repaired = _disk.Open(_record.File, _basis.Record.Open);
            _basis.Dispose();
            (_basis, _isBasisBad) = (repaired, false);
        }
        try
        {
            return _basis.Read(into, offset) is var read and > 0
                ? read
                : throw new DiskFault(Errno.InputOutput, $"file {_record.File} is truncated");
        }
        catch (DiskFault bad) when (bad.Why == Errno.InputOutput)
        {
            _isBasisBad = true;
            throw new DiskFault(bad.Why, bad.Message, bad) { BasisFault = ReplicaFault.Broken };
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
            throw _failure = DiskFault.From(failure);
        }
    }

    private void WritePartFile(ReadOnlySpan<byte> bytes, long offset)
    {
        if (_failure is not null)
            throw PreviousFailure();
        try
        {
            _handle.Write(bytes, offset);
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            throw _failure = DiskFault.From(failure);
        }
    }

    /// <summary>
    /// Runs a disk operation. After one failure all later operations fail too, because a second fsync would succeed
    /// even though data was lost.
    /// </summary>
    private void Guarded(Action work)
    {
        if (_failure is not null)
            throw PreviousFailure();
        try
        {
            work();
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            throw _failure = DiskFault.From(failure);
        }
    }

    private DiskFault PreviousFailure() => new(_failure!.Why, _failure.Message, _failure);
}
