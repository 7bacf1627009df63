using System.Buffers.Binary;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>The type of a pack frame. New values may only be appended.</summary>
internal enum FrameKind : byte
{
    /// <summary>The record and data of an upload, pending a keep or drop marker.</summary>
    Item = 1,

    /// <summary>An item copied by a compaction, also pending a keep or drop marker.</summary>
    Copy = 2,

    /// <summary>Marks an item as the file's replica, optionally naming the item that it replaces.</summary>
    Keep = 3,

    /// <summary>Marks the item at a location as deleted.</summary>
    Drop = 4,
}

/// <summary>One entry of a pack: an item, or a marker that keeps or drops an item.</summary>
/// <remarks>
/// A frame has a 28-byte prefix, a header and data. The prefix holds the pack's tag (8 bytes), the version (1), the
/// kind (1), the lengths of the header (2) and data (4), the file id (8), and a CRC32C (4) of the frame's offset, these
/// fields and the header. Integers are little-endian. The data's checksum is in the record.
/// </remarks>
/// <param name="Head">The header: an item's record, or the item location that a marker refers to.</param>
internal sealed record PackFrame(FrameKind Kind, FileId File, byte[] Head, ReadOnlyMemory<byte> Bytes)
{
    public const int PrefixSize = 28;

    /// <summary>The max data size of an item.</summary>
    public const int MaxBytes = 1 << 20;

    public const int MaxLength = PrefixSize + ushort.MaxValue + MaxBytes;

    private const byte Version = 1;
    private const byte CarriedBit = 0x80;
    private const int ChecksumOffset = PrefixSize - sizeof(uint);

    /// <summary>Whether this marker was carried over from a compacted pack, for an item in another pack.</summary>
    public bool IsCarried { get; init; }

    public bool IsMark => Kind is FrameKind.Keep or FrameKind.Drop;

    public int Length => PrefixSize + Head.Length + Bytes.Length;

    /// <summary>The location of the item that this marker refers to.</summary>
    public ItemPlace Target => ItemPlace.Read(Head);

    /// <summary>The item that this marker drops. Keep markers include it to be atomic on power loss.</summary>
    public ItemPlace? Dropped =>
        Kind == FrameKind.Drop ? Target
        : Head.Length > ItemPlace.Bytes ? ItemPlace.Read(Head.AsSpan(ItemPlace.Bytes))
        : null;

    public static PackFrame ToKeep(FileId file, ItemPlace item, ItemPlace? replaced) =>
        new(FrameKind.Keep, file, [.. item.ToBytes(), .. replaced?.ToBytes() ?? []], default);

    public static PackFrame ToDrop(FileId file, ItemPlace item) => new(FrameKind.Drop, file, item.ToBytes(), default);

    public ItemPlace PlaceAt(uint pack, long offset) => new(pack, (int)offset, Head.Length, Bytes.Length);

    /// <summary>Writes the prefix and the header. The data must follow them.</summary>
    public void WriteHead(Span<byte> into, ulong tag, long offset)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(into, tag);
        into[8] = Version;
        into[9] = (byte)((byte)Kind | (IsCarried ? CarriedBit : 0));
        BinaryPrimitives.WriteUInt16LittleEndian(into[10..], checked((ushort)Head.Length));
        BinaryPrimitives.WriteInt32LittleEndian(into[12..], Bytes.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(into[16..], File.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(into[ChecksumOffset..], Sum(offset, into[..ChecksumOffset], Head));
        Head.CopyTo(into[PrefixSize..]);
    }

    /// <summary>Parses a frame. Returns null if there is none, or its prefix or header is corrupt.</summary>
    /// <param name="from">The bytes to parse. If they end early, the frame's data is truncated.</param>
    public static PackFrame? Read(ReadOnlyMemory<byte> from, long offset)
    {
        var lead = from.Span;
        if (lead.Length < PrefixSize)
            return null;
        var end = PrefixSize + BinaryPrimitives.ReadUInt16LittleEndian(lead[10..]);
        if (end > lead.Length)
            return null;
        var head = lead[PrefixSize..end];
        if (
            BinaryPrimitives.ReadUInt32LittleEndian(lead[ChecksumOffset..]) != Sum(offset, lead[..ChecksumOffset], head)
        )
            return null;
        if (lead[8] > Version)
            throw new DiskFault(
                Errno.NotSupported,
                $"a pack has format {lead[8]}, but this version of Eos supports only up to {Version}"
            );

        var size = Math.Min(BinaryPrimitives.ReadInt32LittleEndian(lead[12..]), lead.Length - end);
        var file = new FileId(BinaryPrimitives.ReadUInt64LittleEndian(lead[16..]));
        return new PackFrame((FrameKind)(lead[9] & ~CarriedBit), file, head.ToArray(), from.Slice(end, size))
        {
            IsCarried = (lead[9] & CarriedBit) != 0,
        };
    }

    private static uint Sum(long offset, ReadOnlySpan<byte> lead, ReadOnlySpan<byte> head)
    {
        var crc = System.Numerics.BitOperations.Crc32C(Castagnoli.Start, (ulong)offset);
        return ~Castagnoli.Update(Castagnoli.Update(crc, lead), head);
    }
}

/// <summary>The location of an item in a pack.</summary>
/// <param name="Size">The size of the item's data, in bytes.</param>
internal readonly record struct ItemPlace(uint Pack, int Offset, int HeadLength, int Size)
{
    public const int Bytes = 14;

    /// <summary>The length of the item's frame, in bytes.</summary>
    public int Length => PackFrame.PrefixSize + HeadLength + Size;

    public bool HasLengthsOf(ItemPlace other) => HeadLength == other.HeadLength && Size == other.Size;

    public bool IsBefore(ItemPlace other) => (Pack, Offset).CompareTo((other.Pack, other.Offset)) < 0;

    public static ItemPlace Read(ReadOnlySpan<byte> from) =>
        new(
            BinaryPrimitives.ReadUInt32LittleEndian(from),
            BinaryPrimitives.ReadInt32LittleEndian(from[4..]),
            BinaryPrimitives.ReadUInt16LittleEndian(from[8..]),
            BinaryPrimitives.ReadInt32LittleEndian(from[10..])
        );

    public byte[] ToBytes()
    {
        var bytes = new byte[Bytes];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Pack);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(4), Offset);
        BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(8), (ushort)HeadLength);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(10), Size);
        return bytes;
    }
}

/// <summary>The file name of a pack.</summary>
/// <param name="Tag">A random frame prefix, to find frames after corruption and never in user data.</param>
internal readonly record struct PackName(uint Number, ulong Tag)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Number:x8}.{Tag:x16}");

    /// <summary>Returns null if the name is not that of a pack.</summary>
    public static PackName? Parse(string name) =>
        name.Split('.') is [{ Length: 8 } first, { Length: 16 } second]
        && uint.TryParse(first, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number)
        && ulong.TryParse(second, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var tag)
            ? new PackName(number, tag)
            : null;
}
