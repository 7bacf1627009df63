using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Fst;

/// <summary>
/// Tracks the location of each file's item and the live bytes of each pack on a disk. Not thread-safe.
/// </summary>
/// <remarks>The index file is current up to a position; later changes are only in memory and in the packs.</remarks>
internal sealed class PackIndex(IVolume volume, string path) : IDisposable
{
    private readonly PackIndexFile _file = new(volume, path);
    private readonly IndexDigest _digest = new();
    private readonly Dictionary<FileId, ItemPlace?> _changed = [];
    private readonly Dictionary<FileId, ImmutableArray<UnsettledItem>> _unsettled = [];
    private readonly Dictionary<uint, PackUse> _uses = [];
    private readonly HashSet<uint> _changedUses = [];
    private readonly SortedSet<uint> _sparse = [];
    private long _items;

    /// <summary>The position up to which frames have been applied.</summary>
    public PackPosition Position { get; private set; }

    /// <summary>The position up to which the index file is current.</summary>
    public PackPosition StoredPosition { get; private set; }

    /// <summary>The number of changed rows not yet written to the index file.</summary>
    public int Changes => _changed.Count + _changedUses.Count;

    /// <summary>The total bytes of deleted or obsolete data in all packs.</summary>
    public long DeadBytes { get; private set; }

    public bool HasUnsettled => _unsettled.Count > 0;

    public IEnumerable<UnsettledItem> Unsettled => _unsettled.Values.SelectMany(items => items);

    /// <summary>The packs that are less than half live data, oldest first.</summary>
    public IEnumerable<uint> Sparse => _sparse;

    public IEnumerable<uint> Packs => _uses.Keys;

    public bool IsFullyChecksummed => _digest.Value is not null;

    public void Load()
    {
        if (_file.Open() is not { } summary)
            return;
        var (position, unsettled, digest) = PackRows.Summary.Decode(summary);
        Position = StoredPosition = position;
        _digest.Value = digest;
        foreach (var items in unsettled.GroupBy(item => item.File))
            _unsettled[items.Key] = [.. items];
        for (var after = long.MinValue; _file.Read(after, 0) is [.., var last] page; after = last.Key)
            foreach (var (key, value) in page)
                Set((uint)-key, PackUse.Codec.Decode(value));
        _changedUses.Clear();
    }

    /// <summary>Returns the number of committed items, excluding those whose packs are missing.</summary>
    public ulong CountKept() => (ulong)Math.Max(0, _items - Unsettled.Count());

    public PackUse UseOf(uint pack) => _uses.GetValueOrDefault(pack);

    /// <summary>Returns the location of the file's committed item, or null.</summary>
    public ItemPlace? Find(FileId file) =>
        _changed.TryGetValue(file, out var place) ? place : ParseLocation(_file.Find((long)file.Value));

    public ImmutableArray<UnsettledItem> UnsettledOf(FileId file) => _unsettled.GetValueOrDefault(file, []);

    /// <summary>Returns the next page of committed items with higher file ids, in order. Empty at the end.</summary>
    public List<(FileId File, ItemPlace Place)> List(FileId after)
    {
        while (true)
        {
            var page = _file.Read((long)after.Value, long.MaxValue);
            var last = page.Count < PackIndexFile.RowsPerPage ? ulong.MaxValue : (ulong)page[^1].Key;
            var found = new Dictionary<FileId, ItemPlace?>();
            foreach (var (key, value) in page)
                found[new FileId((ulong)key)] = ParseLocation(value);
            foreach (var (file, place) in _changed.Where(row => row.Key.Value > after.Value && row.Key.Value <= last))
                found[file] = place;
            var kept = found.Where(row => row.Value is not null).Select(row => (File: row.Key, row.Value!.Value));
            if (last == ulong.MaxValue || kept.Any())
                return [.. kept.OrderBy(row => row.File.Value)];
            after = new FileId(last);
        }
    }

    /// <summary>Verifies and returns the next rows. Returns none at the end; the next call then starts over.</summary>
    public List<(FileId File, ItemPlace Place)> ScrubNextPage()
    {
        if (_digest.Cursor == default)
            _file.Dispose(); // Reopen the file, or SQLite would read from its cache.
        var page = List(_digest.Cursor);
        page.ForEach(row => _digest.AddScrubbed(row.File, row.Place));
        if (page.Count > 0)
            return page;

        if (!IsFullyChecksummed)
            _changedUses.UnionWith(_uses.Keys); // Ensures that the digest is stored.
        _digest.EndScrub();
        return page;
    }

    /// <summary>Marks the file's row to be rewritten when the index is next stored.</summary>
    public void Rewrite(FileId file) => _changed[file] = Find(file);

    /// <summary>Adds a durable item as unsettled.</summary>
    public void Add(UnsettledItem item)
    {
        if (UnsettledOf(item.File).Any(other => other.Place == item.Place))
            return;
        _unsettled[item.File] = UnsettledOf(item.File).Add(item);
        AdjustUsage(item.Place, 1);
    }

    /// <summary>Makes the item the file's replica. Changes nothing if it throws.</summary>
    public void Keep(FileId file, ItemPlace place)
    {
        var earlier = Find(file);
        if (!Settle(file, place))
            AdjustUsage(place, 1);
        if (earlier is { } replaced)
            AdjustUsage(replaced, -1);
        _changed[file] = place;
        _digest.Change(file, earlier, place);
    }

    /// <summary>Removes an item. Changes nothing if it throws, or if the item is not live.</summary>
    public void Drop(FileId file, ItemPlace place)
    {
        if (!Settle(file, place))
        {
            if (Find(file) != place)
                return;
            _changed[file] = null;
            _digest.Change(file, place, null);
        }
        AdjustUsage(place, -1);
    }

    /// <summary>Records that a pack's frames up to <c>end</c> have been applied.</summary>
    /// <param name="frames">The counts of the new frames.</param>
    public void Advance(PackName pack, long end, FrameCounts frames)
    {
        Extend(pack, end, frames);
        Position = new PackPosition(pack.Number, end);
    }

    /// <summary>Adds frames to a pack's totals without advancing the position, as after a failed write.</summary>
    public void Extend(PackName pack, long end, FrameCounts frames)
    {
        var use = UseOf(pack.Number);
        Set(
            pack.Number,
            use with
            {
                Tag = use.Length == 0 ? pack.Tag : use.Tag,
                Length = Math.Max(use.Length, end),
                Living = use.Living + frames.CarriedBytes,
                Frames = use.Frames + frames.Items,
            }
        );
    }

    /// <summary>Registers a pack, even if none of its frames is known.</summary>
    public void Register(uint pack)
    {
        if (!_uses.ContainsKey(pack))
            Set(pack, default);
    }

    /// <summary>Removes the packs that no longer exist from the index.</summary>
    public void RemovePacks(Func<uint, bool> isGone)
    {
        foreach (var pack in _uses.Keys.Where(isGone).ToList())
        {
            Set(pack, default);
            _uses.Remove(pack);
            _sparse.Remove(pack);
        }
    }

    /// <summary>Writes all changes to the index file. All applied markers must already be in the packs.</summary>
    public void Store()
    {
        if (!_file.HasChecksums)
            _changedUses.UnionWith(_uses.Keys);

        var packs = _changedUses.Select(pack => (-(long)pack, RowOf(pack)));
        var files = _changed.OrderBy(row => row.Key.Value).Select(row => ((long)row.Key.Value, row.Value?.ToBytes()));
        var summary = PackRows.Summary.Encode(new IndexSummary(Position, [.. Unsettled], _digest.Value));
        _file.Write(summary, packs.Concat(files));
        _changed.Clear();
        _changedUses.Clear();
        StoredPosition = Position;
    }

    public void Dispose() => _file.Dispose();

    private static ItemPlace? ParseLocation(byte[]? row) =>
        row switch
        {
            null => null,
            { Length: ItemPlace.Bytes }
                when ItemPlace.Read(row) is { Offset: >= 0, Size: >= 0 } place && place.Size <= PackFrame.MaxBytes =>
                place,
            _ => throw IRowFile.Damage("a row of the pack index is corrupt"),
        };

    /// <summary>Encodes a pack's row, or returns null if removed.</summary>
    private byte[]? RowOf(uint pack) => _uses.TryGetValue(pack, out var use) ? PackUse.Codec.Encode(use) : null;

    /// <summary>Removes an item from the unsettled items. Returns false if it was not among them.</summary>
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

    private void AdjustUsage(ItemPlace place, int items)
    {
        if (items < 0 && !_uses.ContainsKey(place.Pack))
            return; // The pack was removed externally.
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

/// <summary>An item that is complete, but has no keep or drop marker yet.</summary>
[Wire("unsettled-item")]
internal sealed partial record UnsettledItem(
    [Field(1)] FileId File,
    [Field(2)] OpenId Open,
    [Field(3, As = nameof(UnsettledItem.PlaceField))] ItemPlace Place
)
{
    private static void PlaceField(FieldWriter w, int field, ItemPlace value) => w.Bytes(field, value.ToBytes());

    private static ItemPlace PlaceField(FieldReader r, int field) => ItemPlace.Read(r.Bytes(field).Span);
}

/// <param name="Items">The number of committed or unsettled items in the pack.</param>
/// <param name="Living">The number of bytes that a compaction would copy.</param>
[Wire("pack-use")]
internal readonly partial record struct PackUse(
    [Field(1)] int Items,
    [Field(2, Signed = false)] long Living,
    [Field(3, Signed = false)] long Length
)
{
    /// <summary>The tag in the pack's name, or 0 if the tag and <see cref="Frames"/> are unknown.</summary>
    [Field(4)]
    public ulong Tag { get; init; }

    /// <summary>The number of items and copies ever seen in the pack, including deleted ones.</summary>
    [Field(5)]
    public int Frames { get; init; }

    public long Dead => Length - Living;

    /// <summary>Checks whether the index has seen the whole pack. Unseen data must not be treated as deleted.</summary>
    public bool Covers(PackName pack, long length, int frames) =>
        length <= Length && (Tag == 0 || (Tag == pack.Tag && frames <= Frames));
}

/// <summary>The counts that the index keeps for a set of frames.</summary>
/// <param name="Items">The number of items and copies.</param>
/// <param name="CarriedBytes">The size of carried-over markers. They count as live, as compaction frees none.</param>
internal readonly record struct FrameCounts(int Items, long CarriedBytes)
{
    public static FrameCounts Of(IEnumerable<PackFrame> frames) =>
        frames.Aggregate(default(FrameCounts), (counts, frame) => counts.With(frame));

    public FrameCounts With(PackFrame frame) =>
        new(Items + (frame.IsMark ? 0 : 1), CarriedBytes + (frame.IsCarried ? frame.Length : 0));
}
