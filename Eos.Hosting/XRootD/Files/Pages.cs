using System.Buffers.Binary;
using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>Whether further status answers follow.</summary>
internal enum StatusType : byte
{
    Final = 0,
    Partial = 1,
}

/// <summary>
/// Bytes of files as `pgread` and `pgwrite` move them: cut where the file's offset is a multiple of 4096, each piece
/// behind its CRC-32C.
/// </summary>
internal static class Pages
{
    public const int Size = 4096;
    private const int SumLength = 4;

    /// <summary>The length of the piece that begins there.</summary>
    public static int PieceAt(long offset, long left) => (int)Math.Min(Size - (offset % Size), left);

    /// <summary>How many pieces these bytes are.</summary>
    public static int CountOf(long offset, int length) =>
        length == 0 ? 0 : (int)((offset + length - 1) / Size - offset / Size) + 1;

    /// <summary>How many bytes they are with their checksums.</summary>
    public static int LengthOf(long offset, int length) => length + SumLength * CountOf(offset, length);

    /// <summary>Writes the bytes at that offset, with their checksums.</summary>
    public static void Write(Span<byte> to, long offset, ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length > 0)
        {
            var piece = bytes[..PieceAt(offset, bytes.Length)];
            BinaryPrimitives.WriteUInt32BigEndian(to, Castagnoli.Compute(piece));
            piece.CopyTo(to[SumLength..]);
            to = to[(SumLength + piece.Length)..];
            offset += piece.Length;
            bytes = bytes[piece.Length..];
        }
    }

    /// <summary>
    /// Takes the checksums out of what a client has sent: the bytes stay, moved together. Returns their number, and in
    /// <paramref name="bad"/> the pieces that do not have their checksum.
    /// </summary>
    /// <exception cref="InvalidDataException">The last piece has no byte.</exception>
    public static int Unpack(long offset, Span<byte> packed, ICollection<BadPiece> bad)
    {
        var end = 0;
        var from = 0;
        while (from < packed.Length)
        {
            if (packed.Length - from <= SumLength)
                throw new InvalidDataException("a page without bytes");
            var sum = BinaryPrimitives.ReadUInt32BigEndian(packed[from..]);
            from += SumLength;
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

    /// <summary>The head of an answer about pages, before the data.</summary>
    /// <param name="length">Bytes of data behind it.</param>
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

    /// <summary>Answers `pgwrite`: which pieces are to come again.</summary>
    public static Reply Written(ushort stream, long offset, IReadOnlyList<BadPiece> bad)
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

/// <summary>A piece that did not arrive as it was sent.</summary>
internal readonly record struct BadPiece(long Offset, int Length);
