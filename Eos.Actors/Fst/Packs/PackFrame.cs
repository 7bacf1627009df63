using System.Buffers.Binary;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Append only.</summary>
internal enum FrameKind : byte
{
    /// <summary>The record and the bytes of an upload. They wait to be kept or dropped.</summary>
    Item = 1,

    /// <summary>The same from a pack that is compacted. It waits to be kept or dropped too.</summary>
    Copy = 2,

    /// <summary>The item at a place is the file's replica. The place of one that it replaces follows.</summary>
    Keep = 3,

    /// <summary>The item at a place counts no more.</summary>
    Drop = 4,
}

/// <summary>What a pack consists of: an item, or a mark that says what has become of one.</summary>
/// <remarks>
/// A frame is a lead of 28 bytes, the head, and the bytes. The lead has the pack's tag (8 bytes), the version (1), the
/// kind (1), the lengths of head (2) and bytes (4), the file (8), and a crc32c of the frame's offset, all that and the
/// head (4). Numbers have their lowest byte first. The record has the checksum of the bytes.
/// </remarks>
/// <param name="Head">Of an item its record; of a mark the place of the item.</param>
internal sealed record PackFrame(FrameKind Kind, FileId File, byte[] Head, ReadOnlyMemory<byte> Bytes)
{
    public const int LeadBytes = 28;

    /// <summary>An item is one block.</summary>
    public const int MaxBytes = BlockTable.UsualBlockSize;

    public const int MaxLength = LeadBytes + ushort.MaxValue + MaxBytes;

    private const byte Version = 1;
    private const byte CarriedBit = 0x80;
    private const int SumAt = LeadBytes - sizeof(uint);

    /// <summary>A mark from a pack that was compacted, whose item lies in another one.</summary>
    public bool IsCarried { get; init; }

    public bool IsMark => Kind is FrameKind.Keep or FrameKind.Drop;

    public int Length => LeadBytes + Head.Length + Bytes.Length;

    /// <summary>Of a mark.</summary>
    public ItemPlace Target => ItemPlace.Read(Head);

    /// <summary>Of a mark: the item that counts no more. Two marks could be parted by a power cut.</summary>
    public ItemPlace? Dropped =>
        Kind == FrameKind.Drop ? Target
        : Head.Length > ItemPlace.Bytes ? ItemPlace.Read(Head.AsSpan(ItemPlace.Bytes))
        : null;

    public static PackFrame ToKeep(FileId file, ItemPlace item, ItemPlace? replaced) =>
        new(FrameKind.Keep, file, [.. item.ToBytes(), .. replaced?.ToBytes() ?? []], default);

    public static PackFrame ToDrop(FileId file, ItemPlace item) => new(FrameKind.Drop, file, item.ToBytes(), default);

    public ItemPlace PlaceAt(uint pack, long offset) => new(pack, (int)offset, Head.Length, Bytes.Length);

    public void Write(Span<byte> into, ulong tag, long offset)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(into, tag);
        into[8] = Version;
        into[9] = (byte)((byte)Kind | (IsCarried ? CarriedBit : 0));
        BinaryPrimitives.WriteUInt16LittleEndian(into[10..], checked((ushort)Head.Length));
        BinaryPrimitives.WriteInt32LittleEndian(into[12..], Bytes.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(into[16..], File.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(into[SumAt..], Sum(offset, into[..SumAt], Head));
        Head.CopyTo(into[LeadBytes..]);
        Bytes.Span.CopyTo(into[(LeadBytes + Head.Length)..]);
    }

    /// <summary>Null: no frame was written at this offset, or its lead or head is damaged.</summary>
    /// <param name="from">Its bytes are shorter than they were if this ends early.</param>
    public static PackFrame? Read(ReadOnlyMemory<byte> from, long offset)
    {
        var lead = from.Span;
        if (lead.Length < LeadBytes)
            return null;
        var end = LeadBytes + BinaryPrimitives.ReadUInt16LittleEndian(lead[10..]);
        if (end > lead.Length)
            return null;
        var head = lead[LeadBytes..end];
        if (BinaryPrimitives.ReadUInt32LittleEndian(lead[SumAt..]) != Sum(offset, lead[..SumAt], head))
            return null;
        if (lead[8] > Version)
            throw new DiskFault(Errno.NotSupported, $"a pack has format {lead[8]}, this version knows {Version}");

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

/// <summary>Where an item lies.</summary>
/// <param name="Size">Of its bytes.</param>
internal readonly record struct ItemPlace(uint Pack, int Offset, int HeadLength, int Size)
{
    public const int Bytes = 14;

    /// <summary>Of its frame.</summary>
    public int Length => PackFrame.LeadBytes + HeadLength + Size;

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

/// <summary>The name of a pack's file.</summary>
/// <param name="Tag">
/// Random. Each frame begins with it, so that frames are found behind damage, and no user's bytes pass for one.
/// </param>
internal readonly record struct PackName(uint Number, ulong Tag)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Number:x8}.{Tag:x16}");

    /// <summary>Null: it is another file.</summary>
    public static PackName? Parse(string name) =>
        name.Split('.') is [{ Length: 8 } first, { Length: 16 } second]
        && uint.TryParse(first, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number)
        && ulong.TryParse(second, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var tag)
            ? new PackName(number, tag)
            : null;
}
