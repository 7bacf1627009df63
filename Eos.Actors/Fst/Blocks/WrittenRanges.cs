using System.Buffers;
using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Verifies the reads of data that has no block checksums yet. It keeps the CRC32C of each written range, computed from
/// the bytes in memory, so that no block checksum is ever computed from bytes that the disk has changed. Reads may run
/// concurrently, but not together with a change.
/// </summary>
/// <param name="readUnchecked">Reads the current data from the disk.</param>
/// <param name="readUnwritten">Reads where nothing was written, without trusting the disk.</param>
internal sealed class WrittenRanges(FileId file, WrittenRanges.Reader readUnchecked, WrittenRanges.Reader readUnwritten)
{
    private const int BlockSize = BlockTable.UsualBlockSize;

    /// <summary>The number of ranges in a block at which they are joined, which bounds the memory.</summary>
    private const int MaxRangesPerBlock = 256;

    /// <summary>The ranges of each block, in order. They do not overlap.</summary>
    private readonly Dictionary<long, ImmutableArray<SummedRange>> _blocks = [];
    private long _lastWriteEnd = -1;

    /// <summary>Reads at least one byte before the end of the data, and returns the count.</summary>
    public delegate int Reader(Span<byte> into, long offset);

    /// <summary>Records a write. Call it before the write, because it reads what remains of earlier ones.</summary>
    public void Add(ReadOnlySpan<byte> bytes, long offset)
    {
        // All reads come first, so that the call can be repeated after one of them has failed.
        var end = offset + bytes.Length;
        for (var block = offset / BlockSize; block * BlockSize < end; block++)
        {
            if (RangesOf(block).Length >= MaxRangesPerBlock)
                Join(block);
            Remove(block, offset, end);
        }

        while (!bytes.IsEmpty)
        {
            var piece = bytes[..(int)Math.Min(bytes.Length, BlockSize - (offset % BlockSize))];
            Insert(piece, offset);
            bytes = bytes[piece.Length..];
            offset += piece.Length;
        }
    }

    /// <summary>Forgets a range before it is overwritten, so that <see cref="Add"/> can follow the write.</summary>
    public void Forget(long start, long end)
    {
        for (var block = start / BlockSize; block * BlockSize < end; block++)
            Remove(block, start, end);
    }

    /// <summary>Forgets everything from an offset on. Call it before the data is truncated.</summary>
    public void CutAt(long length)
    {
        foreach (var block in _blocks.Keys.Where(block => block >= length / BlockSize).ToList())
            Remove(block, length, long.MaxValue);
    }

    /// <inheritdoc cref="Reader"/>
    /// <exception cref="DiskFault">EIO: the disk has other bytes than were written.</exception>
    public int Read(Span<byte> into, long offset)
    {
        into = into[..(int)Math.Min(into.Length, BlockSize - (offset % BlockSize))];
        var ranges = RangesOf(offset / BlockSize);
        var index = IndexFrom(ranges, offset);
        if (index == ranges.Length)
            return readUnwritten(into, offset);

        var range = ranges[index];
        if (range.Start > offset)
            return readUnwritten(into[..(int)Math.Min(into.Length, range.Start - offset)], offset);
        if (range.Start == offset && range.Length <= into.Length)
            return ReadVerified(range, into).Length;

        using var buffer = MemoryPool<byte>.Shared.Rent(range.Length);
        var rest = ReadVerified(range, buffer.Memory.Span)[(int)(offset - range.Start)..];
        var count = Math.Min(rest.Length, into.Length);
        rest[..count].CopyTo(into);
        return count;
    }

    /// <summary>Returns the index of the first range that ends after the offset, or the number of ranges.</summary>
    private static int IndexFrom(ImmutableArray<SummedRange> ranges, long offset)
    {
        var index = ranges.Length;
        while (index > 0 && ranges[index - 1].End > offset)
            index--;
        return index;
    }

    private static void Fill(Reader read, Span<byte> into, long start)
    {
        for (var at = 0; at < into.Length; )
            at += read(into[at..], start + at);
    }

    private ImmutableArray<SummedRange> RangesOf(long block) => _blocks.GetValueOrDefault(block, []);

    private Span<byte> ReadVerified(SummedRange range, Span<byte> buffer)
    {
        var bytes = buffer[..range.Length];
        Fill(readUnchecked, bytes, range.Start);
        return Castagnoli.Compute(bytes) == range.Crc
            ? bytes
            : throw new DiskFault(
                Errno.InputOutput,
                $"checksum mismatch in the newly written bytes {range.Start} to {range.End - 1} of file {file}"
            );
    }

    /// <summary>Adds bytes of one block that no range covers. Consecutive writes share a range.</summary>
    private void Insert(ReadOnlySpan<byte> bytes, long offset)
    {
        var ranges = RangesOf(offset / BlockSize);
        var index = IndexFrom(ranges, offset);
        var continues = offset == _lastWriteEnd && index > 0 && ranges[index - 1].End == offset;
        _blocks[offset / BlockSize] = continues
            ? ranges.SetItem(index - 1, ranges[index - 1].Append(bytes))
            : ranges.Insert(index, SummedRange.Of(bytes, offset));
        _lastWriteEnd = offset + bytes.Length;
    }

    private void Remove(long block, long start, long end)
    {
        var ranges = RangesOf(block);
        var first = IndexFrom(ranges, start);
        var count = 0;
        while (first + count < ranges.Length && ranges[first + count].Start < end)
            count++;
        if (count == 0)
            return;

        var remainders = ranges.Slice(first, count).SelectMany(range => RemaindersOf(range, start, end)).ToList();
        _blocks[block] = ranges.RemoveRange(first, count).InsertRange(first, remainders);
    }

    /// <summary>Returns the parts of a range that lie before <c>start</c> or from <c>end</c> on.</summary>
    private List<SummedRange> RemaindersOf(SummedRange range, long start, long end)
    {
        if (range.Start >= start && range.End <= end)
            return [];

        using var buffer = MemoryPool<byte>.Shared.Rent(range.Length);
        var bytes = ReadVerified(range, buffer.Memory.Span);
        var remainders = new List<SummedRange>();
        if (range.Start < start)
            remainders.Add(SummedRange.Of(bytes[..(int)(start - range.Start)], range.Start));
        if (range.End > end)
            remainders.Add(SummedRange.Of(bytes[(int)(end - range.Start)..], end));
        return remainders;
    }

    /// <summary>Replaces the ranges of a block with one that also covers the bytes between them.</summary>
    private void Join(long block)
    {
        var ranges = _blocks[block];
        using var buffer = MemoryPool<byte>.Shared.Rent(BlockSize);
        var bytes = buffer.Memory.Span[..(int)(ranges[^1].End - ranges[0].Start)];
        Fill(Read, bytes, ranges[0].Start);
        _blocks[block] = [SummedRange.Of(bytes, ranges[0].Start)];
    }

    private readonly record struct SummedRange(long Start, int Length, uint Crc)
    {
        public long End => Start + Length;

        public static SummedRange Of(ReadOnlySpan<byte> bytes, long start) =>
            new(start, bytes.Length, Castagnoli.Compute(bytes));

        public SummedRange Append(ReadOnlySpan<byte> bytes) =>
            new(Start, Length + bytes.Length, ~Castagnoli.Update(~Crc, bytes));
    }
}
