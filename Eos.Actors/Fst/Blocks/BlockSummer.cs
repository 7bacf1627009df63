using System.Numerics;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Computes the block checksums and the file checksum of sequential data. Not thread-safe.</summary>
/// <param name="type">The type of the file checksum.</param>
/// <param name="pages">Receives the page checksums of each full block.</param>
internal sealed class BlockSummer(ChecksumType type, PageSums? pages = null) : IDisposable
{
    private readonly uint[] _row = new uint[PageSums.PagesOfBlock];
    private readonly BlockTableBuilder _table = new(type);

    /// <summary>The checksum of the current block, or of all data if the type cannot be combined from blocks.</summary>
    private ChecksumStream? _sum;
    private uint _crc = Castagnoli.Start;
    private int _inBlock;
    private uint _crcOfCrcs = Castagnoli.Start;

    /// <summary>A checksum of the data so far that does not depend on how the data was split into writes.</summary>
    public uint RunningChecksum => BitOperations.Crc32C(_crcOfCrcs, _crc);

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

    /// <summary>Appends unwritten blocks. The preceding block must be full.</summary>
    public void AppendHoles(long count)
    {
        if (!_table.CanCombine)
            (_sum ??= ChecksumStream.Create(type)).AppendZeros(count * BlockTable.UsualBlockSize);
        _table.AddHoles(count);
    }

    /// <summary>Appends the full blocks of another replica by their checksums, without the data.</summary>
    /// <returns>Their length, or 0 if the blocks do not line up or the checksums can't be combined.</returns>
    public long AppendKnown(ReplicaRecord other, PageSums otherPages)
    {
        const int size = BlockTable.UsualBlockSize;
        var isCombinable = other.Checksum.Type == type && (_table.CanCombine || type == ChecksumType.None);
        if (_inBlock > 0 || !isCombinable || other.Blocks is not { BlockSize: size, Holes.Runs.IsEmpty: true } blocks)
            return 0;

        var count = (long)other.Size / size;
        for (var block = 0; block < count; block++)
        {
            if (otherPages.TryReadAny(block, _row))
                pages?.Append(_table.Count, _row);
            _table.Add(blocks.Crcs[block], _table.NeedsSums ? blocks.Sums[block] : 0, size);
        }
        return count * size;
    }

    /// <summary>Ends the data, and returns the file checksum and the block checksums.</summary>
    public (Checksum Whole, BlockTable Blocks) Finish()
    {
        if (_inBlock > 0)
            EndBlock();
        var blocks = _table.ToTable();
        if (_table.CanCombine)
            return (_table.CombinedChecksum, blocks);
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
            pages?.Append(_table.Count, _row);
        _table.Add(~_crc, _table.NeedsSums ? TakeSum() : 0, _inBlock);
        _crcOfCrcs = RunningChecksum;
        _crc = Castagnoli.Start;
        _inBlock = 0;
    }

    private ulong TakeSum()
    {
        using var ofBlock = _sum!;
        _sum = null;
        return ofBlock.FinishNumber();
    }
}
