using System.Collections.Immutable;
using System.Numerics;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Sums bytes that come in order: each block, and the whole. Not thread-safe.
/// </summary>
/// <param name="type">Of the whole's checksum.</param>
/// <param name="pages">Gets the row of each full block.</param>
internal sealed class BlockSummer(ChecksumType type, PageSums? pages = null) : IDisposable
{
    private readonly uint[] _row = new uint[PageSums.PagesOfBlock];
    private readonly ImmutableArray<uint>.Builder _crcs = ImmutableArray.CreateBuilder<uint>(1);
    private readonly ImmutableArray<ulong>.Builder _sums = ImmutableArray.CreateBuilder<ulong>(1);
    private readonly ChecksumJoiner _joiner = new(type);
    private ulong _joined = ChecksumJoiner.Empty(type);

    /// <summary>Of the block that is not full, or of everything where checksums can't be joined.</summary>
    private ChecksumStream? _sum;
    private uint _crc = Castagnoli.Start;
    private int _inBlock;
    private uint _crcOfCrcs = Castagnoli.Start;

    /// <summary>A checksum of the bytes so far, which does not depend on the pieces that they came in.</summary>
    public uint SoFar => BitOperations.Crc32C(_crcOfCrcs, _crc);

    private bool Joins => ChecksumJoiner.Joins(type);

    public void Append(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var piece = bytes[..Math.Min(bytes.Length, BlockTable.UsualBlockSize - _inBlock)];
            AppendPages(piece);
            if (type != ChecksumType.Crc32C)
                (_sum ??= ChecksumStream.Create(type)).Append(piece);
            if (_inBlock == BlockTable.UsualBlockSize)
                EndBlock();
            bytes = bytes[piece.Length..];
        }
    }

    /// <summary>All bytes have come: their checksum, and those of the blocks.</summary>
    public (Checksum Whole, BlockTable Blocks) Finish()
    {
        if (_inBlock > 0)
            EndBlock();
        var blocks = new BlockTable(BlockTable.UsualBlockSize, _crcs.ToImmutable(), _sums.ToImmutable());
        if (Joins)
            return (ChecksumStream.FromNumber(type, _joined), blocks);
        using var whole = _sum ?? ChecksumStream.Create(type);
        _sum = null;
        return (whole.FinishValue(), blocks);
    }

    public void Dispose() => _sum?.Dispose();

    private void AppendPages(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var (page, inPage) = Math.DivRem(_inBlock, PageSums.PageSize);
            var length = Math.Min(bytes.Length, PageSums.PageSize - inPage);
            _row[page] = _crc = Castagnoli.Update(_crc, bytes[..length]);
            _inBlock += length;
            bytes = bytes[length..];
        }
    }

    private void EndBlock()
    {
        if (_inBlock == BlockTable.UsualBlockSize)
            pages?.Write(_crcs.Count, _row);
        _crcs.Add(~_crc);
        _crcOfCrcs = SoFar;
        if (Joins)
        {
            var sum = type == ChecksumType.Crc32C ? ~_crc : TakeSum();
            _joined = _joiner.Join(_joined, sum, _inBlock);
        }
        _crc = Castagnoli.Start;
        _inBlock = 0;
    }

    private ulong TakeSum()
    {
        using var ofBlock = _sum!;
        _sum = null;
        var sum = ofBlock.FinishNumber();
        _sums.Add(sum);
        return sum;
    }
}
