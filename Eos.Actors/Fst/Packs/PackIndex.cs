using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// What the frames of a disk come to: where each file's item lies, and how much of each pack lives. Not thread-safe.
/// </summary>
/// <remarks>
/// Its file has all that up to a position; later changes are in memory, and in the packs. Key 0 is the summary, a file
/// has its number as key, and a pack its negative number.
/// </remarks>
internal sealed class PackIndex(IVolume volume, string path) : IDisposable
{
    private const int RowsAtOnce = 1000;

    private readonly Dictionary<FileId, ItemPlace?> _changed = [];
    private readonly Dictionary<FileId, ImmutableArray<UnsettledItem>> _unsettled = [];
    private readonly Dictionary<uint, PackUse> _uses = [];
    private readonly HashSet<uint> _changedUses = [];
    private readonly SortedSet<uint> _sparse = [];
    private IRowFile? _rows;
    private bool _hasFile;
    private long _items;

    /// <summary>All frames before it are applied.</summary>
    public PackPosition Position { get; private set; }

    /// <summary>The position that the file has.</summary>
    public PackPosition Stored { get; private set; }

    /// <summary>Rows that the file lacks.</summary>
    public int Changes => _changed.Count + _changedUses.Count;

    /// <summary>Bytes of all packs that do not live.</summary>
    public long DeadBytes { get; private set; }

    public bool HasUnsettled => _unsettled.Count > 0;

    public IEnumerable<UnsettledItem> Unsettled => _unsettled.Values.SelectMany(items => items);

    /// <summary>Packs of which less than half lives, oldest first.</summary>
    public IEnumerable<uint> Sparse => _sparse;

    public void Load()
    {
        _hasFile = volume.Exists(path);
        if (UseRows(rows => rows.Find(0)) is not { } summary)
            return;
        var (position, unsettled) = PackRows.Summary.Decode(summary);
        Position = Stored = position;
        foreach (var items in unsettled.GroupBy(item => item.File))
            _unsettled[items.Key] = [.. items];
        for (var after = long.MinValue; Read(after, 0) is [.., var last] page; after = last.Key)
            foreach (var (key, value) in page)
                Set((uint)-key, PackRows.Use.Decode(value));
        _changedUses.Clear();
    }

    /// <summary>Kept items, without those whose packs are gone.</summary>
    public ulong CountKept() => (ulong)Math.Max(0, _items - Unsettled.Count());

    public PackUse UseOf(uint pack) => _uses.GetValueOrDefault(pack);

    /// <summary>Of the file's kept item.</summary>
    public ItemPlace? Find(FileId file) =>
        _changed.TryGetValue(file, out var place) ? place : PlaceIn(UseRows(rows => rows.Find((long)file.Value)));

    public ImmutableArray<UnsettledItem> UnsettledOf(FileId file) => _unsettled.GetValueOrDefault(file, []);

    /// <summary>The first kept items of files with higher numbers, in order. None: there are no more.</summary>
    public List<(FileId File, ItemPlace Place)> List(FileId after)
    {
        while (true)
        {
            var page = Read((long)after.Value, long.MaxValue);
            var last = page.Count < RowsAtOnce ? ulong.MaxValue : (ulong)page[^1].Key;
            var found = page.ToDictionary(row => new FileId((ulong)row.Key), row => PlaceIn(row.Value));
            foreach (var (file, place) in _changed.Where(row => row.Key.Value > after.Value && row.Key.Value <= last))
                found[file] = place;
            var kept = found.Where(row => row.Value is not null).Select(row => (File: row.Key, row.Value!.Value));
            if (last == ulong.MaxValue || kept.Any())
                return [.. kept.OrderBy(row => row.File.Value)];
            after = new FileId(last);
        }
    }

    /// <summary>An item is on stable storage.</summary>
    public void Add(UnsettledItem item)
    {
        foreach (var earlier in UnsettledOf(item.File).Where(other => other.Open == item.Open))
            Drop(earlier.File, earlier.Place);
        _unsettled[item.File] = UnsettledOf(item.File).Add(item);
        Count(item.Place, 1);
    }

    /// <summary>Changes nothing if it fails.</summary>
    public void Keep(FileId file, ItemPlace place)
    {
        var earlier = Find(file);
        if (!Settle(file, place))
            Count(place, 1);
        if (earlier is { } replaced)
            Count(replaced, -1);
        _changed[file] = place;
    }

    /// <summary>Changes nothing if it fails, or if the item does not count.</summary>
    public void Drop(FileId file, ItemPlace place)
    {
        if (!Settle(file, place))
        {
            if (Find(file) != place)
                return;
            _changed[file] = null;
        }
        Count(place, -1);
    }

    /// <summary>All frames of a pack up to there are applied.</summary>
    /// <param name="carried">Bytes of carried marks among the new ones. They count as living: copying them frees
    ///     nothing.</param>
    public void Advance(PackPosition position, long carried)
    {
        var use = UseOf(position.Pack);
        Set(position.Pack, use with { Length = position.Offset, Living = use.Living + carried });
        Position = position;
    }

    /// <summary>The pack is one of the disk's, also if none of its frames is known.</summary>
    public void Know(uint pack)
    {
        if (!_uses.ContainsKey(pack))
            Set(pack, default);
    }

    /// <summary>These packs are gone.</summary>
    public void Forget(Func<uint, bool> isGone)
    {
        foreach (var pack in _uses.Keys.Where(isGone).ToList())
        {
            Set(pack, default);
            _uses.Remove(pack);
            _sparse.Remove(pack);
        }
    }

    /// <summary>Writes all changes to the file. The packs must have all marks that were applied.</summary>
    public void Store()
    {
        List<(long Key, byte[]? Value)> rows =
        [
            .. _changedUses.Select(pack =>
                (-(long)pack, _uses.TryGetValue(pack, out var use) ? PackRows.Use.Encode(use) : null)
            ),
            (0, PackRows.Summary.Encode((Position, [.. Unsettled]))),
            .. _changed.OrderBy(row => row.Key.Value).Select(row => ((long)row.Key.Value, row.Value?.ToBytes())),
        ];
        _rows ??= volume.OpenRows(path, creates: !_hasFile);
        _hasFile = true;
        UseRows(file =>
        {
            file.Write(rows);
            return rows;
        });
        _changed.Clear();
        _changedUses.Clear();
        Stored = Position;
    }

    public void Dispose()
    {
        _rows?.Dispose();
        _rows = null;
    }

    private static ItemPlace? PlaceIn(byte[]? row) =>
        row switch
        {
            null => null,
            { Length: ItemPlace.Bytes }
                when ItemPlace.Read(row) is { Offset: >= 0, Size: >= 0 } place && place.Size <= PackFrame.MostBytes =>
                place,
            _ => throw IRowFile.Damage("a row of the index of packs is damaged"),
        };

    private List<(long Key, byte[] Value)> Read(long after, long before) =>
        UseRows(rows => rows.Read(after, before, RowsAtOnce)) ?? [];

    /// <summary>Null: there is no file yet. After a failure it is opened anew.</summary>
    private T? UseRows<T>(Func<IRowFile, T?> use)
        where T : class
    {
        try
        {
            return _hasFile ? use(_rows ??= volume.OpenRows(path, creates: false)) : null;
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>False: the item does not wait.</summary>
    private bool Settle(FileId file, ItemPlace place)
    {
        var items = UnsettledOf(file);
        var others = items.RemoveAll(item => item.Place == place);
        if (others.IsEmpty)
            _unsettled.Remove(file);
        else
            _unsettled[file] = others;
        return others.Length < items.Length;
    }

    private void Count(ItemPlace place, int items)
    {
        if (items < 0 && !_uses.ContainsKey(place.Pack))
            return; // somebody has removed its pack
        var use = UseOf(place.Pack);
        Set(place.Pack, use with { Items = use.Items + items, Living = use.Living + (items * place.Length) });
    }

    private void Set(uint pack, PackUse use)
    {
        DeadBytes += use.Dead - UseOf(pack).Dead;
        _items += use.Items - UseOf(pack).Items;
        _uses[pack] = use;
        _changedUses.Add(pack);
        if (use.Living * 2 < use.Length || use.Living == 0)
            _sparse.Add(pack);
        else
            _sparse.Remove(pack);
    }
}

/// <summary>An item that is complete, and neither kept nor dropped.</summary>
internal sealed record UnsettledItem(FileId File, OpenId Open, ItemPlace Place);

/// <param name="Items">Those that are kept or unsettled.</param>
/// <param name="Living">Bytes that a compaction would copy.</param>
internal readonly record struct PackUse(int Items, long Living, long Length)
{
    public long Dead => Length - Living;
}
