using System.Buffers.Binary;
using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Fst;

/// <summary>
/// The checksums of the blocks that bytes on a disk consist of, in order. The last block may be shorter than the
/// others. Holes, which are full blocks that nobody has written, are left out.
/// </summary>
/// <param name="BlockSize">Bytes of a block.</param>
/// <param name="Crcs">The crc32c of each, which every read is checked against.</param>
/// <param name="Sums">The file's own type of checksum of each, from which that of the whole is joined. Empty: that is
///     crc32c too, or a type that can't be joined.</param>
public sealed record BlockTable(int BlockSize, ImmutableArray<uint> Crcs, ImmutableArray<ulong> Sums)
{
    /// <summary>
    /// What a read is checked by, so also the least that it takes from the disk. As large as what transfers move at a
    /// time, so that whole files are read without another copy in memory.
    /// </summary>
    public const int UsualBlockSize = 256 << 10;

    private const int CrcBytes = sizeof(uint);

    internal static readonly Shape<BlockTable> Codec = new(
        "block-table",
        (v, w) =>
        {
            w.UInt(1, (ulong)v.BlockSize);
            w.Bytes(2, Pack(v.Crcs.Length, CrcBytes, i => v.Crcs[i]));
            w.UInt(3, (ulong)v.SumBytes);
            w.Bytes(4, Pack(v.Sums.Length, v.SumBytes, i => v.Sums[i]));
        },
        r => new BlockTable(
            (int)r.UInt(1),
            [.. Unpack(r.Bytes(2), CrcBytes).Select(crc => (uint)crc)],
            [.. Unpack(r.Bytes(4), (int)r.UInt(3))]
        )
    );

    internal BlockHoles Holes { get; init; } = BlockHoles.None;

    /// <summary>Checksums that were left on the disk, while <see cref="Crcs"/> is empty; null: all are here.</summary>
    internal UnreadSums? Unread { get; init; }

    /// <summary>Whether a block's bytes are those that were stored.</summary>
    public bool Matches(long number, ReadOnlySpan<byte> bytes) =>
        Holes.CountFrom(number) > 0
            ? !bytes.ContainsAnyExcept((byte)0)
            : IndexOf(number) < Crcs.Length && Castagnoli.Compute(bytes) == Crcs[(int)IndexOf(number)];

    /// <summary>Where the checksums are of a block that is no hole.</summary>
    internal long IndexOf(long block) => block - Holes.CountBefore(block);

    /// <summary>All of <see cref="Crcs"/>, then all of <see cref="Sums"/>, lowest byte first.</summary>
    internal byte[] Pack() =>
        [.. Pack(Crcs.Length, CrcBytes, i => Crcs[i]), .. Pack(Sums.Length, SumBytes, i => Sums[i])];

    /// <summary>The table with the checksums that were unread.</summary>
    internal BlockTable Unpack(ReadOnlyMemory<byte> packed) =>
        this with
        {
            Crcs = [.. Unpack(packed[..(Unread!.Count * CrcBytes)], CrcBytes).Select(crc => (uint)crc)],
            Sums = [.. Unpack(packed[(Unread.Count * CrcBytes)..], Unread.SumBytes)],
            Unread = null,
        };

    public bool Equals(BlockTable? other) =>
        other is not null
        && BlockSize == other.BlockSize
        && Holes.Runs.SequenceEqual(other.Holes.Runs)
        && Crcs.SequenceEqual(other.Crcs)
        && Sums.SequenceEqual(other.Sums);

    public override int GetHashCode() => HashCode.Combine(BlockSize, Crcs.Length);

    /// <summary>Bytes that one of <see cref="Sums"/> takes on the disk.</summary>
    internal int SumBytes =>
        Sums.IsEmpty ? 0
        : Sums.Any(sum => sum > uint.MaxValue) ? sizeof(ulong)
        : sizeof(uint);

    private static byte[] Pack(int count, int width, Func<int, ulong> value)
    {
        var bytes = new byte[count * width];
        Span<byte> whole = stackalloc byte[sizeof(ulong)];
        for (var i = 0; i < count; i++)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(whole, value(i));
            whole[..width].CopyTo(bytes.AsSpan(i * width));
        }
        return bytes;
    }

    private static IEnumerable<ulong> Unpack(ReadOnlyMemory<byte> bytes, int width)
    {
        for (var at = 0; width > 0 && at + width <= bytes.Length; at += width)
            yield return width == sizeof(uint)
                ? BinaryPrimitives.ReadUInt32LittleEndian(bytes.Span[at..])
                : BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span[at..]);
    }
}

/// <param name="Count">Blocks that have checksums.</param>
/// <param name="SumBytes">What each of <see cref="BlockTable.Sums"/> takes.</param>
internal sealed record UnreadSums(int Count, int SumBytes)
{
    public long Bytes => (long)Count * (sizeof(uint) + SumBytes);
}
