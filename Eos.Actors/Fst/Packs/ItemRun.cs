using System.Buffers;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Committed items that are close enough in one pack to be fetched with a single read.</summary>
internal sealed class ItemRun
{
    private const int MaxBytes = 1 << 20;

    /// <summary>The largest gap that is faster to read than to seek over, in bytes.</summary>
    private const int MaxGap = 128 << 10;

    private readonly PackFiles _packs;
    private readonly List<(FileId File, ItemPlace Place)> _items = [];

    private ItemRun(PackFiles packs) => _packs = packs;

    public IEnumerable<FileId> Files => _items.Select(item => item.File);

    /// <summary>The number of bytes to read, including gaps.</summary>
    public int Length => End - First.Offset;

    private ItemPlace First => _items[0].Place;

    private int End => _items[^1].Place.Offset + _items[^1].Place.Length;

    /// <summary>Groups the items of the given files into runs, in disk order. Reads only the index.</summary>
    public static List<ItemRun> Find(PackLog log, IEnumerable<FileId> files)
    {
        var items =
            from file in files
            let place = log.Use(index => index.Find(file))
            where place is not null
            orderby place.Value.Pack, place.Value.Offset
            select (file, place.Value);
        var runs = new List<ItemRun>();
        foreach (var (file, place) in items)
        {
            if (runs is not [.., var last] || !last.CanExtendTo(place))
                runs.Add(new ItemRun(log.Files));
            runs[^1]._items.Add((file, place));
        }
        return runs;
    }

    /// <summary>
    /// Lazily yields the items, each valid until the next. Skips items that have a corrupt header or have moved, and
    /// yields nothing if the read fails.
    /// </summary>
    public IEnumerable<IStoredBytes> Read()
    {
        var buffer = ArrayPool<byte>.Shared.Rent(Length);
        try
        {
            var bytes = buffer.AsMemory(0, Fill(buffer));
            foreach (var (file, place) in _items)
            {
                var frame = PackFrame.Read(bytes[Math.Min(place.Offset - First.Offset, bytes.Length)..], place.Offset);
                using var item = frame?.File == file ? PackedItem.From(frame) : null;
                if (item is not null)
                    yield return item;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private bool CanExtendTo(ItemPlace next) =>
        next.Pack == First.Pack && next.Offset - End <= MaxGap && next.Offset + next.Length - First.Offset <= MaxBytes;

    private int Fill(byte[] buffer)
    {
        try
        {
            return _packs.Read(First.Pack, buffer.AsSpan(0, Length), First.Offset);
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            return 0; // Reading the items one by one shows which are affected.
        }
    }
}
