using System.Buffers.Binary;
using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Fst;

/// <summary>
/// The block checksums of a replica or stripe, in order. The last block may be short. Holes (full blocks that were
/// never written) have no entries.
/// </summary>
/// <param name="BlockSize">The size of a block, in bytes.</param>
/// <param name="Crcs">The CRC32C of each block, which every read verifies.</param>
/// <param name="Sums">The per-block parts of the file checksum. Empty for CRC32C and non-combinable types.</param>
public sealed record BlockTable(
    int BlockSize,
    [property: NotEncoded("described-block-table")] ImmutableArray<uint> Crcs,
    [property: NotEncoded("described-block-table")] ImmutableArray<ulong> Sums
)
{
    /// <summary>
    /// The default block size in bytes, which is the unit of verified reads. It equals the transfer buffer size, so
    /// that whole files are read without an extra copy in memory.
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

    [NotEncoded("block-table")]
    internal BlockHoles Holes { get; init; } = BlockHoles.None;

    /// <summary>The checksums left on disk while <see cref="Crcs"/> is empty; otherwise null.</summary>
    [NotEncoded]
    internal UnreadSums? Unread { get; init; }

    /// <summary>Whether the checksums are stored after the record's header, however few they are.</summary>
    [NotEncoded]
    internal bool IsSeparate { get; init; }

    /// <summary>Checks whether a block's data matches its checksum, or is all zeros for a hole.</summary>
    public bool Matches(long number, ReadOnlySpan<byte> bytes) =>
        Holes.CountFrom(number) > 0
            ? !bytes.ContainsAnyExcept((byte)0)
            : IndexOf(number) < Crcs.Length && Castagnoli.Compute(bytes) == Crcs[(int)IndexOf(number)];

    /// <summary>Returns the index of a block's checksums. The block must not be a hole.</summary>
    internal long IndexOf(long block) => block - Holes.CountBefore(block);

    /// <summary>Checks whether each block needs a checksum of the file's type in addition to its CRC32C.</summary>
    internal static bool HasSums(ChecksumType type) => ChecksumJoiner.Joins(type) && type != ChecksumType.Crc32C;

    /// <summary>Returns the checksums of a block that is not a hole.</summary>
    internal BlockSum SumOf(long block)
    {
        var index = (int)IndexOf(block);
        return new BlockSum(block, Crcs[index], Sums.IsEmpty ? 0 : Sums[index]);
    }

    /// <summary>Encodes <see cref="Crcs"/> followed by <see cref="Sums"/>, in little-endian order.</summary>
    internal byte[] Pack() =>
        [.. Pack(Crcs.Length, CrcBytes, i => Crcs[i]), .. Pack(Sums.Length, SumBytes, i => Sums[i])];

    /// <summary>Returns a copy of the table with its checksums loaded from the encoded bytes.</summary>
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

    /// <summary>The on-disk size of one element of <see cref="Sums"/>, in bytes.</summary>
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

/// <param name="Count">The number of blocks that have checksums.</param>
/// <param name="SumBytes">The size of one element of <see cref="BlockTable.Sums"/>, in bytes.</param>
internal sealed record UnreadSums(int Count, int SumBytes)
{
    public long Bytes => (long)Count * (sizeof(uint) + SumBytes);
}
