using System.Buffers;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Tracks the blocks that an update changes, and computes the new checksums. Not thread-safe.</summary>
internal abstract class BlockUpdate : IUpdate
{
    protected static readonly uint CrcOfHole = Castagnoli.Compute(new byte[BlockTable.UsualBlockSize]);

    /// <summary>The bytes for the record and partial pages, which a merge may copy on write too.</summary>
    private const int MergeOverhead = 128 << 10;

    private IStoredBytes _basis;
    private BlockTable? _blocks;
    private DiskFault? _failure;
    private bool _isBasisBad;

    /// <param name="basis">The replica to change. The update takes ownership of it.</param>
    /// <param name="record">The new record, except for its size, checksums and times.</param>
    protected BlockUpdate(FolderDisk disk, IStoredBytes basis, ReplicaRecord record)
    {
        Disk = disk;
        Record = record;
        _basis = basis;
        Length = BasisEnd = basis.Length;
        BlockSize = basis.Head.Blocks!.BlockSize;
        Written = new WrittenRanges(record.File, ReadUnchecked, ReadUnwritten);
    }

    public long Length { get; protected set; }

    public long BasisEnd { get; private set; }

    public abstract IEnumerable<(long Start, int Length)> Changes { get; }

    protected FolderDisk Disk { get; }

    protected ReplicaRecord Record { get; }

    protected int BlockSize { get; }

    protected SortedSet<long> Changed { get; } = [];

    /// <summary>Every write and truncation must be recorded here before it reaches the disk.</summary>
    protected WrittenRanges Written { get; }

    /// <summary>The old block checksums, which are loaded when they are first needed.</summary>
    protected BlockTable Blocks => _blocks ??= LoadBlocks();

    public int Read(Span<byte> into, long offset) =>
        offset >= Length || into.IsEmpty
            ? 0
            : Written.Read(into[..(int)Math.Min(into.Length, Length - offset)], offset);

    public abstract void Write(ReadOnlySpan<byte> bytes, long offset);

    public abstract void SetLength(long length);

    public abstract void Sync();

    public abstract Checksum Sum();

    public abstract void Complete(ReplicaRecord record);

    public virtual void Dispose() => _basis.Dispose();

    /// <summary>Reads at least one byte of a range before the end. Written bytes are not verified.</summary>
    protected abstract int ReadUnchecked(Span<byte> into, long offset);

    /// <summary>Reads a range that the update has not written, which has the old data or else zeros.</summary>
    protected int ReadUnwritten(Span<byte> into, long offset)
    {
        if (offset < BasisEnd)
            return ReadBasis(into[..(int)Math.Min(into.Length, BasisEnd - offset)], offset);

        into.Clear();
        return into.Length;
    }

    protected bool IsChanged(long block) => block * BlockSize >= BasisEnd || Changed.Contains(block);

    /// <summary>Sets the length, and forgets the changes and the old data beyond it.</summary>
    protected void MoveEnd(long length)
    {
        if (length < Length)
            Changed.RemoveWhere(block => block * BlockSize >= length);
        BasisEnd = Math.Min(BasisEnd, length);
        Length = length;
    }

    /// <summary>
    /// Replaces the hard links that the merge would change, and returns the space that it needs for blocks that are
    /// copied on write. Needs the file's lock, under which clones and links are made.
    /// </summary>
    /// <param name="written">The ranges that the merge writes.</param>
    /// <param name="movesEnd">Whether the merge truncates or extends the data at <see cref="BasisEnd"/>.</param>
    /// <param name="reserved">The bytes that are already reserved for the changed blocks.</param>
    protected long PrepareMerge(
        IVolumeFile data,
        IEnumerable<(long Start, long Length)> written,
        bool movesEnd,
        long reserved = 0
    )
    {
        var copied = written.Sum(range => data.PrepareOverwrite(range.Start, range.Length));
        if (movesEnd && BasisEnd > 0)
            copied += data.PrepareOverwrite(BasisEnd - 1, 1);

        // Ranges that are close together count the same shared extent more than once.
        copied = Math.Min(copied, ((long)Changed.Count * BlockSize) - reserved);
        return copied > 0 ? copied + MergeOverhead : 0;
    }

    /// <summary>Enforces the hole limit. Holes of earlier updates count too, or small steps could bypass it.</summary>
    protected void CheckHolesUpTo(long end)
    {
        if (!HoleLimit.Applies(Record.Checksum.Type) || end - Length < BlockSize)
            return;
        var written = Blocks.Crcs.AsSpan(0, (int)Blocks.IndexOf(BasisEnd / BlockSize));
        HoleLimit.Check(((end / BlockSize) - written.Length + written.Count(CrcOfHole) - Changed.Count) * BlockSize);
    }

    /// <summary>
    /// Computes the checksums. Reads only changed blocks, unless the checksum type cannot be combined.
    /// </summary>
    protected (Checksum Whole, BlockTable Blocks) ComputeSums()
    {
        var type = Record.Checksum.Type;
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
            block * BlockSize >= BasisEnd
                ? Length / BlockSize
                : Math.Min(block + Blocks.Holes.CountFrom(block), BasisEnd / BlockSize);
        if (end <= block || Changed.Contains(block))
            return 0;
        var next = Changed.GetViewBetween(block, end - 1).Min; // 0 if there is none.
        return (next > block ? next : end) - block;
    }

    /// <param name="bytes">A buffer with the length of the table's next block.</param>
    private void AddBlock(BlockTableBuilder table, ChecksumStream whole, Span<byte> bytes)
    {
        var block = table.Count;
        var isRead = IsChanged(block) || whole.Type != ChecksumType.None;
        var sum = isRead ? SumBlock(block, bytes) : Blocks.SumOf(block);
        if (isRead)
            whole.Append(bytes);
        table.Add(sum.Crc, sum.Sum, bytes.Length);
    }

    /// <summary>Reads a block's new data into a buffer of its length, and returns its checksums.</summary>
    protected virtual BlockSum SumBlock(long block, Span<byte> bytes)
    {
        Fill(bytes, block * BlockSize);
        var type = Record.Checksum.Type;
        var sum = BlockTable.HasSums(type) ? ChecksumStream.ComputeNumber(type, bytes) : 0;
        return new BlockSum(block, Castagnoli.Compute(bytes), sum);
    }

    protected void Fill(Span<byte> bytes, long start)
    {
        for (var at = 0; at < bytes.Length; )
            at += Read(bytes[at..], start + at);
    }

    /// <summary>Reads the original replica. Reopens it after a failure, as it may have been repaired.</summary>
    protected int ReadBasis(Span<byte> into, long offset)
    {
        ReopenIfBad();
        try
        {
            return _basis.Read(into, offset) is var read and > 0
                ? read
                : throw new DiskFault(Errno.InputOutput, $"file {Record.File} is truncated");
        }
        catch (DiskFault bad) when (bad.Why == Errno.InputOutput)
        {
            throw MarkBad(bad);
        }
    }

    /// <summary>
    /// Runs a disk operation. After one failure all later operations fail too, because a second fsync would succeed
    /// even though data was lost.
    /// </summary>
    protected void Guarded(Action work)
    {
        ThrowIfFailed();
        try
        {
            work();
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            throw Fail(failure);
        }
    }

    protected DiskFault Fail(Exception failure) => _failure = DiskFault.From(failure);

    protected void ThrowIfFailed()
    {
        if (_failure is not null)
            throw new DiskFault(_failure.Why, _failure.Message, _failure);
    }

    private BlockTable LoadBlocks()
    {
        ReopenIfBad();
        try
        {
            return _basis.Record.Blocks!;
        }
        catch (DiskFault bad) when (bad.Why == Errno.InputOutput)
        {
            throw MarkBad(bad);
        }
    }

    private DiskFault MarkBad(DiskFault bad)
    {
        _isBasisBad = true;
        return new DiskFault(bad.Why, bad.Message, bad) { BasisFault = ReplicaFault.Broken };
    }

    private void ReopenIfBad()
    {
        if (!_isBasisBad)
            return;

        var repaired = Disk.Open(Record.File, _basis.Head.Open);
        _basis.Dispose();
        _basis = repaired;
        _isBasisBad = false;
    }
}
