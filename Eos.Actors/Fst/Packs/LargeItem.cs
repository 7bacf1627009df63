using System.Buffers;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>An item whose blocks are read on demand. Not thread-safe.</summary>
/// <param name="pack">A handle that this reader owns, so that the item stays readable after a compaction.</param>
/// <param name="start">The offset of the item's data in the pack.</param>
internal sealed class LargeItem(ReplicaRecord record, IByteSource pack, long start, int length) : IStoredBytes
{
    /// <summary>Smaller items are read whole, together with their record.</summary>
    public const int MinBytes = (64 << 10) + 1;

    private const int BlockSize = BlockTable.UsualBlockSize;

    private byte[]? _cache;
    private long _cachedBlock = -1;

    public ReplicaRecord Record => record;

    public long Length => length;

    public int Read(Span<byte> into, long offset)
    {
        if (offset >= length || into.IsEmpty)
            return 0;
        var (block, inBlock) = Math.DivRem((int)offset, BlockSize);
        var size = Math.Min(BlockSize, length - (block * BlockSize));
        var count = Math.Min(into.Length, size - inBlock);
        if (count == size)
        {
            ReadBlock(block, into[..size]);
            return size;
        }

        _cache ??= ArrayPool<byte>.Shared.Rent(Math.Min(BlockSize, length));
        if (_cachedBlock != block)
        {
            _cachedBlock = -1;
            ReadBlock(block, _cache.AsSpan(0, size));
            _cachedBlock = block;
        }
        _cache.AsSpan(inBlock, count).CopyTo(into);
        return count;
    }

    public int ReadUnchecked(Span<byte> into, long offset)
    {
        try
        {
            return PackFiles.Fill(pack, into[..(int)Math.Clamp(length - offset, 0, into.Length)], start + offset);
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            throw DiskFault.From(failure);
        }
    }

    public void Dispose()
    {
        pack.Dispose();
        ReleaseBuffer();
    }

    public void ReleaseBuffer()
    {
        _cachedBlock = -1;
        if (Interlocked.Exchange(ref _cache, null) is { } buffer)
            ArrayPool<byte>.Shared.Return(buffer);
    }

    private void ReadBlock(int block, Span<byte> into)
    {
        var first = block * BlockSize;
        if (ReadUnchecked(into, first) < into.Length || record.Blocks?.Matches(block, into) != true)
            throw new DiskFault(
                Errno.InputOutput,
                $"checksum mismatch in bytes {first} to {first + into.Length - 1} of file {record.File}"
            );
    }
}
