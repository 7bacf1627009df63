using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Builds a block table, and combines the block checksums into the file checksum. Not thread-safe.</summary>
internal sealed class BlockTableBuilder(ChecksumType type, int blockSize = BlockTable.UsualBlockSize)
{
    private readonly ImmutableArray<uint>.Builder _crcs = ImmutableArray.CreateBuilder<uint>(1);
    private readonly ImmutableArray<ulong>.Builder _sums = ImmutableArray.CreateBuilder<ulong>(1);
    private readonly ChecksumJoiner _joiner = new(type);
    private List<ulong>? _holes;
    private ulong _joined = ChecksumJoiner.Empty(type);

    /// <summary>The number of blocks added, including holes.</summary>
    public long Count { get; private set; }

    public bool CanCombine => ChecksumJoiner.Joins(type);

    /// <summary>Whether each block needs a checksum of the file's type in addition to its CRC32C.</summary>
    public bool NeedsSums => BlockTable.HasSums(type);

    /// <summary>The file checksum. Valid only if <see cref="CanCombine"/> is true.</summary>
    public Checksum CombinedChecksum => ChecksumStream.FromNumber(type, _joined);

    /// <param name="sum">Ignored unless <see cref="NeedsSums"/> is true.</param>
    public void Add(uint crc, ulong sum, int length)
    {
        _crcs.Add(crc);
        if (NeedsSums)
            _sums.Add(sum);
        if (CanCombine)
            _joined = _joiner.Join(_joined, NeedsSums ? sum : crc, length);
        Count++;
    }

    public void AddHoles(long count)
    {
        _holes ??= [];
        if (_holes.Count > 0 && _holes[^2] + _holes[^1] == (ulong)Count)
            _holes[^1] += (ulong)count;
        else
            _holes.AddRange((ulong)Count, (ulong)count);
        if (CanCombine)
            _joined = _joiner.JoinZeros(_joined, count * blockSize);
        Count += count;
    }

    public BlockTable ToTable() =>
        new(blockSize, _crcs.ToImmutable(), _sums.ToImmutable())
        {
            Holes = _holes is null ? BlockHoles.None : new BlockHoles([.. _holes]),
        };
}
