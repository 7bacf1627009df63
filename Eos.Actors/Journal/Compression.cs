using System.Buffers.Binary;
using System.IO.Compression;

namespace Eos.Journal;

/// <summary>
/// Pages and snapshots as the group stores them since format 4: a mark, their length, and the bytes by Brotli. The
/// writer compresses, because members must have equal rows whatever their versions of Brotli are.
/// </summary>
internal static class Compression
{
    private const int Quality = 2;
    private const int Window = 18;
    private const int Head = 8;

    /// <summary>No protobuf begins with 0.</summary>
    private static ReadOnlySpan<byte> Mark => "\0Br1"u8;

    /// <summary>The bytes themselves if they get no shorter.</summary>
    public static ReadOnlyMemory<byte> Compress(ReadOnlyMemory<byte> bytes)
    {
        var stored = new byte[Head + BrotliEncoder.GetMaxCompressedLength(bytes.Length)];
        if (!BrotliEncoder.TryCompress(bytes.Span, stored.AsSpan(Head), out var length, Quality, Window))
            throw new InvalidOperationException($"{bytes.Length} bytes can't be compressed");
        if (Head + length >= bytes.Length && !bytes.Span.StartsWith(Mark))
            return bytes;
        Mark.CopyTo(stored);
        BinaryPrimitives.WriteInt32BigEndian(stored.AsSpan(Mark.Length), bytes.Length);
        return stored.AsMemory(0, Head + length);
    }

    /// <summary>What was stored without the mark is given as it is.</summary>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public static ReadOnlyMemory<byte> Expand(ReadOnlyMemory<byte> stored)
    {
        if (stored.Length < Head || !stored.Span.StartsWith(Mark))
            return stored;
        var bytes = new byte[Math.Max(0, BinaryPrimitives.ReadInt32BigEndian(stored.Span[Mark.Length..]))];
        return BrotliDecoder.TryDecompress(stored.Span[Head..], bytes, out var length) && length == bytes.Length
            ? bytes
            : throw new InvalidDataException("a compressed page or snapshot is damaged");
    }
}
