using System.Buffers;

namespace Eos.Client;

/// <summary>
/// Holds the start of an upload in pooled blocks. A growing array would be copied at each step, and would cause full
/// garbage collections as a large object.
/// </summary>
internal sealed class ReplayBuffer
{
    private const int BlockSize = 64 << 10;

    private readonly List<byte[]> _blocks = [];

    public long Length { get; private set; }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var start = (int)(Length % BlockSize);
            if (start == 0)
                _blocks.Add(ArrayPool<byte>.Shared.Rent(BlockSize));
            var count = Math.Min(bytes.Length, BlockSize - start);
            bytes[..count].CopyTo(_blocks[^1].AsSpan(start));
            bytes = bytes[count..];
            Length += count;
        }
    }

    /// <summary>Reads from an offset below <see cref="Length"/>, up to the end of its block.</summary>
    public int Read(long offset, Span<byte> buffer)
    {
        var start = (int)(offset % BlockSize);
        var count = (int)Math.Min(Math.Min(buffer.Length, BlockSize - start), Length - offset);
        _blocks[(int)(offset / BlockSize)].AsSpan(start, count).CopyTo(buffer);
        return count;
    }

    /// <summary>Returns the blocks to the pool.</summary>
    public void Clear()
    {
        foreach (var block in _blocks)
            ArrayPool<byte>.Shared.Return(block);
        _blocks.Clear();
        Length = 0;
    }
}
