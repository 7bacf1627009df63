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
    private readonly BlockTableBuilder _table = new(type);

    /// <summary>Of the block that is not full, or of everything where checksums can't be joined.</summary>
    private ChecksumStream? _sum;
    private uint _crc = Castagnoli.Start;
    private int _inBlock;
    private uint _crcOfCrcs = Castagnoli.Start;

    /// <summary>A checksum of the bytes so far, which does not depend on the pieces that they came in.</summary>
    public uint SoFar => BitOperations.Crc32C(_crcOfCrcs, _crc);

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

    /// <summary>Blocks that nobody has written follow; the last one was full.</summary>
    public void AppendHoles(long count)
    {
        if (!_table.Joins)
            (_sum ??= ChecksumStream.Create(type)).AppendZeros(count * BlockTable.UsualBlockSize);
        _table.AddHoles(count);
    }

    /// <summary>All bytes have come: their checksum, and those of the blocks.</summary>
    public (Checksum Whole, BlockTable Blocks) Finish()
    {
        if (_inBlock > 0)
            EndBlock();
        var blocks = _table.ToTable();
        if (_table.Joins)
            return (_table.Joined, blocks);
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
            pages?.Write(_table.Count, _row);
        _table.Add(~_crc, _table.NeedsSums ? TakeSum() : 0, _inBlock);
        _crcOfCrcs = SoFar;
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
