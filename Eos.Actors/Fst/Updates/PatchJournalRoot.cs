using Eos.Kernel;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Eos.Fst;

/// <summary>Locates and verifies an entry of a journal. The default value stands for no entry.</summary>
internal readonly record struct PatchJournalPointer(long Offset, int Length, uint Crc);

/// <summary>Names the valid entries of a journal. It fits into a sector, so a disk replaces it atomically.</summary>
/// <param name="Kept">The finalized version, unless the record before the journal describes that.</param>
/// <param name="Pending">The complete update whose outcome is not known yet.</param>
internal readonly record struct PatchJournalRoot(PatchJournalPointer Kept, PatchJournalPointer Pending)
{
    public const int Bytes = (2 * PointerBytes) + sizeof(uint);
    private const int PointerBytes = 16;

    /// <summary>
    /// Whether the data may lack the patches of the kept entry. Format 8 stores this in the sign of the entry's length.
    /// </summary>
    public bool IsUnmerged { get; init; }

    /// <summary>Returns null if the bytes are not a valid root.</summary>
    public static PatchJournalRoot? Decode(ReadOnlySpan<byte> bytes)
    {
        if (ReadUInt32LittleEndian(bytes[^sizeof(uint)..]) != Castagnoli.Compute(bytes[..^sizeof(uint)]))
            return null;

        var kept = Read(bytes);
        return new PatchJournalRoot(kept with { Length = Math.Abs(kept.Length) }, Read(bytes[PointerBytes..]))
        {
            IsUnmerged = kept.Length < 0,
        };
    }

    public byte[] Encode()
    {
        var bytes = new byte[Bytes];
        Write(IsUnmerged ? Kept with { Length = -Kept.Length } : Kept, bytes);
        Write(Pending, bytes.AsSpan(PointerBytes));
        WriteUInt32LittleEndian(bytes.AsSpan(^sizeof(uint)), Castagnoli.Compute(bytes.AsSpan(..^sizeof(uint))));
        return bytes;
    }

    private static PatchJournalPointer Read(ReadOnlySpan<byte> bytes) =>
        new(ReadInt64LittleEndian(bytes), ReadInt32LittleEndian(bytes[8..]), ReadUInt32LittleEndian(bytes[12..]));

    private static void Write(PatchJournalPointer pointer, Span<byte> into)
    {
        WriteInt64LittleEndian(into, pointer.Offset);
        WriteInt32LittleEndian(into[8..], pointer.Length);
        WriteUInt32LittleEndian(into[12..], pointer.Crc);
    }
}
