using System.Buffers;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// A replica opened for reading, with its record. Every disk read is verified if checksums exist. A small read uses
/// page checksums where available; otherwise it reads the whole block and caches it. Not thread-safe.
/// </summary>
/// <param name="basis">The file with the blocks that an update left unchanged, or null without an update.</param>
/// <param name="stillExists">Checks whether the disk still has this version, which an update may replace.</param>
internal sealed class StoredFile(
    IVolumeFile handle,
    IVolumeFile? basis,
    PageSums pages,
    RecordFile record,
    Func<bool> stillExists
) : IStoredBytes
{
    private byte[]? _block;
    private long _blockStart = -1;

    public ReplicaRecord Record => record.Whole;

    public ReplicaRecord Head => record.Head;

    public long Length { get; } = LengthOf(record, handle.Length);

    /// <summary>Returns the file that starts with all the data, or null if an update overlays it.</summary>
    public IVolumeFile? FindSingleFile() => basis is null && record.Patched?.IsMerged() != false ? handle : null;

    public int Read(Span<byte> into, long offset)
    {
        if (Head.Blocks is not { } blocks)
            return ReadUnchecked(into, offset);
        if (offset >= Length || into.IsEmpty)
            return 0;

        var start = offset - (offset % blocks.BlockSize);
        var length = (int)Math.Min(blocks.BlockSize, Length - start);
        if (blocks.Holes.CountFrom(start / blocks.BlockSize) > 0)
        {
            var zeros = into[..(int)Math.Min(into.Length, start + length - offset)];
            zeros.Clear();
            return zeros.Length;
        }
        if (offset == start && ReadBlocks(blocks, start, into) is var several and > 0)
            return several;
        if (offset == start && into.Length >= length && _blockStart != start)
        {
            ReadBlock(blocks, start, into[..length]);
            return length;
        }

        var inBlock = (int)(offset - start);
        var count = Math.Min(into.Length, length - inBlock);
        if (_blockStart != start)
        {
            _blockStart = -1;
            _block ??= ArrayPool<byte>.Shared.Rent((int)Math.Min(blocks.BlockSize, Length));
            if (length == BlockTable.UsualBlockSize && TryReadPages(blocks, start, inBlock, into[..count]))
                return count;
            ReadBlock(blocks, start, _block.AsSpan(0, length));
            _blockStart = start;
        }
        _block.AsSpan(inBlock, count).CopyTo(into);
        return count;
    }

    public int ReadUnchecked(Span<byte> into, long offset)
    {
        into = into[..(int)Math.Clamp(Length - offset, 0, into.Length)];
        try
        {
            if (basis is null)
                return record.Patched?.Read(handle, into, offset) ?? handle.Read(into, offset);
            var size = Head.Blocks!.BlockSize;
            var block = offset / size;
            var max = (int)Math.Min(into.Length, ((block + 1) * size) - offset);
            return (Head.Update!.Changes(block, size) ? handle : basis).Read(into[..max], offset);
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            throw DiskFault.From(failure);
        }
    }

    public void Dispose()
    {
        handle.Dispose();
        basis?.Dispose();
        pages.Dispose();
        record.Dispose();
        ReleaseBuffer();
    }

    public void ReleaseBuffer()
    {
        if (_block is not null)
            ArrayPool<byte>.Shared.Return(_block);
        _block = null;
        _blockStart = -1;
    }

    /// <summary>Hides what an update has appended. Without a journal, any other length is damage.</summary>
    private static long LengthOf(RecordFile record, long onDisk)
    {
        var size = (long)record.Head.Size;
        return record.Journal is { Exists: true } && onDisk >= (record.Patched?.DataEnd ?? size) ? size : onDisk;
    }

    /// <summary>Returns false if the page checksums are missing or differ, so the whole block is needed.</summary>
    private bool TryReadPages(BlockTable blocks, long start, int inBlock, Span<byte> into)
    {
        Span<uint> row = stackalloc uint[PageSums.PagesOfBlock];
        var block = start / blocks.BlockSize;
        if (!pages.TryRead(block, row) || ~row[^1] != record.CrcOf(block))
            return false;
        var (first, inPage) = Math.DivRem(inBlock, PageSums.PageSize);
        var count = (inPage + into.Length + PageSums.PageSize - 1) / PageSums.PageSize;
        var bytes = _block.AsSpan(0, count * PageSums.PageSize);
        if (ReadUnchecked(bytes, start + inBlock - inPage) < bytes.Length || !PageSums.Match(row, first, bytes))
            return false;
        bytes.Slice(inPage, into.Length).CopyTo(into);
        return true;
    }

    /// <summary>Reads several blocks with one system call, and returns the length of the leading intact ones.</summary>
    private int ReadBlocks(BlockTable blocks, long start, Span<byte> into)
    {
        var size = blocks.BlockSize;
        var length = (int)(Length - start <= into.Length ? Length - start : into.Length / size * size);
        if (length <= size || basis is not null || !blocks.Holes.Runs.IsEmpty)
            return 0;

        var intact = 0;
        try
        {
            var read = ReadUnchecked(into[..length], start);
            for (; intact < length; intact += size)
            {
                var end = Math.Min(intact + size, length);
                if (end > read || Castagnoli.Compute(into[intact..end]) != record.CrcOf((start + intact) / size))
                    break;
            }
        }
        catch (DiskFault)
        {
            // The caller reads a single block, since the bad sector may be further on.
        }
        return Math.Min(intact, length);
    }

    private void ReadBlock(BlockTable blocks, long start, Span<byte> into)
    {
        for (var filled = 0; filled < into.Length; )
        {
            var read = ReadUnchecked(into[filled..], start + filled);
            if (read == 0)
                throw Fault($"file {Head.File} is truncated at byte {start + filled}");
            filled += read;
        }
        if (Castagnoli.Compute(into) == record.CrcOf(start / blocks.BlockSize))
            return;
        var end = start + into.Length - 1;
        throw Fault($"checksum mismatch in bytes {start} to {end} of file {Head.File}");
    }

    private DiskFault Fault(string broken) =>
        stillExists()
            ? new DiskFault(Errno.InputOutput, broken)
            : new DiskFault(Errno.Stale, $"file {Head.File} was changed while it was being read");
}
