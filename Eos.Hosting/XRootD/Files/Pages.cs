using System.Buffers.Binary;
using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>Indicates whether more status responses follow.</summary>
internal enum StatusType : byte
{
    Final = 0,
    Partial = 1,
}

/// <summary>
/// Encodes file data for <c>pgread</c> and <c>pgwrite</c>. The data is split at file offsets that are multiples of
/// 4096, and each piece is preceded by its CRC-32C.
/// </summary>
internal static class Pages
{
    public const int Size = 4096;
    private const int ChecksumLength = 4;

    /// <summary>Returns the length of the piece that starts at an offset.</summary>
    public static int PieceAt(long offset, long left) => (int)Math.Min(Size - (offset % Size), left);

    /// <summary>Returns the number of pages that a byte range spans.</summary>
    public static int CountOf(long offset, int length) =>
        length == 0 ? 0 : (int)((offset + length - 1) / Size - offset / Size) + 1;

    /// <summary>Returns the encoded length of a byte range, including its checksums.</summary>
    public static int LengthOf(long offset, int length) => length + ChecksumLength * CountOf(offset, length);

    /// <summary>Encodes the data at a file offset, adding its checksums.</summary>
    public static void Write(Span<byte> to, long offset, ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length > 0)
        {
            var piece = bytes[..PieceAt(offset, bytes.Length)];
            BinaryPrimitives.WriteUInt32BigEndian(to, Castagnoli.Compute(piece));
            piece.CopyTo(to[ChecksumLength..]);
            to = to[(ChecksumLength + piece.Length)..];
            offset += piece.Length;
            bytes = bytes[piece.Length..];
        }
    }

    /// <summary>
    /// Strips the checksums from received data in place, and returns the data length. Adds the pieces with a wrong
    /// checksum to <paramref name="bad"/>.
    /// </summary>
    /// <exception cref="InvalidDataException">The last piece has no data.</exception>
    public static int Unpack(long offset, Span<byte> packed, ICollection<BadPiece> bad)
    {
        var end = 0;
        var from = 0;
        while (from < packed.Length)
        {
            if (packed.Length - from <= ChecksumLength)
                throw new InvalidDataException("a page has a checksum but no data");
            var sum = BinaryPrimitives.ReadUInt32BigEndian(packed[from..]);
            from += ChecksumLength;
            var length = PieceAt(offset, packed.Length - from);
            var piece = packed.Slice(from, length);
            if (Castagnoli.Compute(piece) != sum)
                bad.Add(new BadPiece(offset, length));
            piece.CopyTo(packed[end..]);
            from += length;
            end += length;
            offset += length;
        }
        return end;
    }

    /// <summary>Builds the status header that precedes the data of a page read or write response.</summary>
    /// <param name="length">The number of data bytes that follow.</param>
    public static Reply StatusOf(ushort stream, RequestCode code, StatusType type, int length, long offset)
    {
        const int firstCode = 3000;
        var body = new byte[24];
        BinaryPrimitives.WriteUInt16BigEndian(body.AsSpan(4), stream);
        body[6] = (byte)((int)code - firstCode);
        body[7] = (byte)type;
        BinaryPrimitives.WriteInt32BigEndian(body.AsSpan(12), length);
        BinaryPrimitives.WriteInt64BigEndian(body.AsSpan(16), offset);
        BinaryPrimitives.WriteUInt32BigEndian(body, Castagnoli.Compute(body.AsSpan(4)));
        return new Reply(ResponseStatus.Status, body);
    }

    /// <summary>Builds the response to <c>pgwrite</c>, which lists the pieces to resend.</summary>
    public static Reply CreateWriteResponse(ushort stream, long offset, IReadOnlyList<BadPiece> bad)
    {
        if (bad.Count == 0)
            return StatusOf(stream, RequestCode.PageWrite, StatusType.Final, 0, offset);
        var data = new byte[8 + 8 * bad.Count];
        BinaryPrimitives.WriteUInt16BigEndian(data.AsSpan(4), (ushort)bad[0].Length);
        BinaryPrimitives.WriteUInt16BigEndian(data.AsSpan(6), (ushort)bad[^1].Length);
        for (var i = 0; i < bad.Count; i++)
            BinaryPrimitives.WriteInt64BigEndian(data.AsSpan(8 + 8 * i), bad[i].Offset);
        BinaryPrimitives.WriteUInt32BigEndian(data, Castagnoli.Compute(data.AsSpan(4)));
        return StatusOf(stream, RequestCode.PageWrite, StatusType.Final, data.Length, offset) with { Data = data };
    }
}

/// <summary>A page, or part of one, that arrived with a wrong checksum.</summary>
internal readonly record struct BadPiece(long Offset, int Length);
