using System.Runtime.InteropServices;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// The file <c>&lt;fid&gt;.pages</c>, which lets small reads verify pages instead of a block. Not thread-safe.
/// </summary>
/// <remarks>
/// Each full block has a row with its running CRC32C at the end of each page. A row is valid only if it ends with the
/// block checksum in the record. Otherwise the whole block is read, so the file needs no sync and may be missing.
/// </remarks>
internal sealed class PageSums(IVolume volume, string path) : IDisposable
{
    public const int PageSize = 4096;
    public const int PagesOfBlock = BlockTable.UsualBlockSize / PageSize;
    private const int RowBytes = PagesOfBlock * sizeof(uint);

    /// <summary>The block at which the file is created, so that small files need no extra inode.</summary>
    private const int FirstBlock = 4;

    /// <summary>The number of rows per read or write. The ranges of a vector read are mostly in order.</summary>
    private const int RowsTogether = 32;

    /// <summary>The rows of the blocks just before <see cref="_nextBlock"/>.</summary>
    private readonly List<uint> _unwritten = [];
    private IVolumeFile? _handle;
    private uint[]? _rows;
    private long _nextBlock;
    private long _group = -1;
    private bool _isUnusable;

    /// <summary>Computes and writes the page checksums of a full block.</summary>
    public void Add(long block, ReadOnlySpan<byte> bytes)
    {
        Span<uint> row = stackalloc uint[PagesOfBlock];
        var crc = Castagnoli.Start;
        for (var page = 0; page < row.Length; page++)
            row[page] = crc = Castagnoli.Update(crc, bytes.Slice(page * PageSize, PageSize));
        Append(block, row);
        Flush();
    }

    /// <summary>Collects the row of a block. Consecutive rows are written together.</summary>
    public void Append(long block, ReadOnlySpan<uint> row)
    {
        if (block != _nextBlock || _unwritten.Count == RowsTogether * PagesOfBlock)
            Flush();
        _unwritten.AddRange(row);
        _nextBlock = block + 1;
    }

    public void Flush()
    {
        try
        {
            if (_unwritten.Count == 0 || _nextBlock <= FirstBlock || _isUnusable)
                return;
            var rows = MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(_unwritten));
            _handle ??= volume.Open(path, FileMode.OpenOrCreate, FileAccess.Write);
            _handle.Write(rows, (_nextBlock * RowBytes) - rows.Length);
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            _isUnusable = true;
        }
        finally
        {
            _unwritten.Clear();
        }
    }

    /// <summary>Reads the page checksums of a block. Returns false if they are not available.</summary>
    public bool TryRead(long block, Span<uint> row) => block >= FirstBlock && TryReadAny(block, row);

    /// <summary>Reads the page checksums of any block, even one before <see cref="FirstBlock"/>.</summary>
    public bool TryReadAny(long block, Span<uint> row)
    {
        if (_isUnusable)
            return false;
        try
        {
            var (group, inGroup) = Math.DivRem(block, RowsTogether);
            ReadRows(group).AsSpan((int)inGroup * PagesOfBlock, PagesOfBlock).CopyTo(row);
            return true;
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            _isUnusable = true;
            return false;
        }
    }

    /// <summary>Verifies whole pages, starting at page <c>first</c> of their block, against the block's row.</summary>
    public static bool Match(ReadOnlySpan<uint> row, int first, ReadOnlySpan<byte> pages) =>
        Castagnoli.Update(first == 0 ? Castagnoli.Start : row[first - 1], pages)
        == row[first + (pages.Length / PageSize) - 1];

    public void Dispose() => _handle?.Dispose();

    private uint[] ReadRows(long group)
    {
        _rows ??= new uint[RowsTogether * PagesOfBlock];
        if (group == _group)
            return _rows;
        _handle ??= volume.Open(path, FileMode.Open, FileAccess.Read);
        var bytes = MemoryMarshal.AsBytes(_rows.AsSpan());
        bytes[_handle.Read(bytes, group * bytes.Length)..].Clear();
        _group = group;
        return _rows;
    }
}
