using System.Buffers.Binary;
using System.IO.Compression;

namespace Eos.Journal;

/// <summary>
/// Compresses pages and snapshots since format 4, as a marker, the length and the Brotli data. The writer compresses,
/// because all Raft members must store identical rows whatever their Brotli version.
/// </summary>
internal static class Compression
{
    private const int Quality = 2;
    private const int Window = 18;
    private const int HeaderSize = 8;

    /// <summary>The marker of compressed data. A protobuf message never starts with a zero byte.</summary>
    private static ReadOnlySpan<byte> Marker => "\0Br1"u8;

    /// <summary>Compresses the bytes, or returns them unchanged if that saves no space.</summary>
    public static ReadOnlyMemory<byte> Compress(ReadOnlyMemory<byte> bytes)
    {
        var stored = new byte[HeaderSize + BrotliEncoder.GetMaxCompressedLength(bytes.Length)];
        if (!BrotliEncoder.TryCompress(bytes.Span, stored.AsSpan(HeaderSize), out var length, Quality, Window))
            throw new InvalidOperationException($"could not compress {bytes.Length} bytes");
        if (HeaderSize + length >= bytes.Length && !bytes.Span.StartsWith(Marker))
            return bytes;
        Marker.CopyTo(stored);
        BinaryPrimitives.WriteInt32BigEndian(stored.AsSpan(Marker.Length), bytes.Length);
        return stored.AsMemory(0, HeaderSize + length);
    }

    /// <summary>Decompresses stored bytes. Data without the marker is returned unchanged.</summary>
    /// <exception cref="InvalidDataException">The data is corrupt.</exception>
    public static ReadOnlyMemory<byte> Decompress(ReadOnlyMemory<byte> stored)
    {
        if (stored.Length < HeaderSize || !stored.Span.StartsWith(Marker))
            return stored;
        var bytes = new byte[Math.Max(0, BinaryPrimitives.ReadInt32BigEndian(stored.Span[Marker.Length..]))];
        return BrotliDecoder.TryDecompress(stored.Span[HeaderSize..], bytes, out var length) && length == bytes.Length
            ? bytes
            : throw new InvalidDataException("a compressed page or snapshot is damaged");
    }
}
