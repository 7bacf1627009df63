using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// What the frames of a disk come to: where each file's item lies, and how much of each pack lives. Not thread-safe.
/// </summary>
/// <remarks>Its file has all that up to a position; later changes are in memory, and in the packs.</remarks>
/// <param name="allowsChecksums">Whether the instance has the format for them.</param>
internal sealed class PackIndex(IVolume volume, string path, Func<bool> allowsChecksums) : IDisposable
{
    private readonly PackIndexFile _file = new(volume, path);
    private readonly IndexDigest _digest = new();
    private readonly Dictionary<FileId, ItemPlace?> _changed = [];
    private readonly Dictionary<FileId, ImmutableArray<UnsettledItem>> _unsettled = [];
    private readonly Dictionary<uint, PackUse> _uses = [];
    private readonly HashSet<uint> _changedUses = [];
    private readonly SortedSet<uint> _sparse = [];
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

    public IEnumerable<uint> Packs => _uses.Keys;

    public bool IsFullyChecksummed => _digest.Value is not null;

    public void Load()
    {
        if (_file.Open() is not { } summary)
            return;
        var (position, unsettled, digest) = PackRows.Summary.Decode(summary);
        Position = Stored = position;
        _digest.Value = digest;
        foreach (var items in unsettled.GroupBy(item => item.File))
            _unsettled[items.Key] = [.. items];
        for (var after = long.MinValue; _file.Read(after, 0) is [.., var last] page; after = last.Key)
            foreach (var (key, value) in page)
                Set((uint)-key, PackRows.Use.Decode(value));
        _changedUses.Clear();
    }

    /// <summary>Kept items, without those whose packs are gone.</summary>
    public ulong CountKept() => (ulong)Math.Max(0, _items - Unsettled.Count());

    public PackUse UseOf(uint pack) => _uses.GetValueOrDefault(pack);

    /// <summary>Of the file's kept item.</summary>
    public ItemPlace? Find(FileId file) =>
        _changed.TryGetValue(file, out var place) ? place : PlaceIn(_file.Find((long)file.Value));

    public ImmutableArray<UnsettledItem> UnsettledOf(FileId file) => _unsettled.GetValueOrDefault(file, []);

    /// <summary>The first kept items of files with higher numbers, in order. None: there are no more.</summary>
    public List<(FileId File, ItemPlace Place)> List(FileId after)
    {
        while (true)
        {
            var page = _file.Read((long)after.Value, long.MaxValue);
            var last = page.Count < PackIndexFile.RowsAtOnce ? ulong.MaxValue : (ulong)page[^1].Key;
            var found = new Dictionary<FileId, ItemPlace?>();
            foreach (var (key, value) in page)
                found[new FileId((ulong)key)] = PlaceIn(value);
            foreach (var (file, place) in _changed.Where(row => row.Key.Value > after.Value && row.Key.Value <= last))
                found[file] = place;
            var kept = found.Where(row => row.Value is not null).Select(row => (File: row.Key, row.Value!.Value));
            if (last == ulong.MaxValue || kept.Any())
                return [.. kept.OrderBy(row => row.File.Value)];
            after = new FileId(last);
        }
    }

    /// <summary>Verifies and returns the next rows. None: all are verified, and the next call starts again.</summary>
    public List<(FileId File, ItemPlace Place)> ScrubNextPage()
    {
        if (_digest.Cursor == default)
            _file.Dispose(); // SQLite would answer from its cache
        var page = List(_digest.Cursor);
        page.ForEach(row => _digest.AddScrubbed(row.File, row.Place));
        if (page.Count > 0)
            return page;

        if (!IsFullyChecksummed)
            _changedUses.UnionWith(_uses.Keys); // so that the digest is stored
        _digest.EndScrub();
        return page;
    }

    /// <summary>The next store writes the file's row again.</summary>
    public void Rewrite(FileId file) => _changed[file] = Find(file);

    /// <summary>An item is on stable storage.</summary>
    public void Add(UnsettledItem item)
    {
        if (UnsettledOf(item.File).Any(other => other.Place == item.Place))
            return;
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
        _digest.Change(file, earlier, place);
    }

    /// <summary>Changes nothing if it fails, or if the item does not count.</summary>
    public void Drop(FileId file, ItemPlace place)
    {
        if (!Settle(file, place))
        {
            if (Find(file) != place)
                return;
            _changed[file] = null;
            _digest.Change(file, place, null);
        }
        Count(place, -1);
    }

    /// <summary>All frames of a pack up to there are applied.</summary>
    /// <param name="frames">The new ones.</param>
    public void Advance(PackName pack, long end, FrameCounts frames)
    {
        Extend(pack, end, frames);
        Position = new PackPosition(pack.Number, end);
    }

    /// <summary>The pack may have these frames too. Alone, this notes a batch whose write has failed.</summary>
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
        var withChecksums = _file.HasChecksums || allowsChecksums();
        if (!withChecksums)
            _digest.Value = null;
        else if (!_file.HasChecksums)
            _changedUses.UnionWith(_uses.Keys);

        var packs = _changedUses.Select(pack => (-(long)pack, RowOf(pack, withChecksums)));
        var files = _changed.OrderBy(row => row.Key.Value).Select(row => ((long)row.Key.Value, row.Value?.ToBytes()));
        var summary = PackRows.Summary.Encode(new IndexSummary(Position, [.. Unsettled], _digest.Value));
        _file.Write(summary, packs.Concat(files), withChecksums);
        _changed.Clear();
        _changedUses.Clear();
        Stored = Position;
    }

    public void Dispose() => _file.Dispose();

    private static ItemPlace? PlaceIn(byte[]? row) =>
        row switch
        {
            null => null,
            { Length: ItemPlace.Bytes }
                when ItemPlace.Read(row) is { Offset: >= 0, Size: >= 0 } place && place.Size <= PackFrame.MaxBytes =>
                place,
            _ => throw IRowFile.Damage("a row of the index of packs is damaged"),
        };

    /// <summary>Null: the pack is gone. Before format 5 the row has no tag and no count of frames.</summary>
    private byte[]? RowOf(uint pack, bool isFormat5) =>
        _uses.TryGetValue(pack, out var use)
            ? PackRows.Use.Encode(isFormat5 ? use : use with { Tag = 0, Frames = 0 })
            : null;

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
    /// <summary>That of the pack's name; 0: neither it nor <see cref="Frames"/> is known.</summary>
    public ulong Tag { get; init; }

    /// <summary>Items and copies that were ever seen in the pack, dead or not.</summary>
    public int Frames { get; init; }

    public long Dead => Length - Living;

    /// <summary>False: the pack has something that the index has never seen, and so can't call dead.</summary>
    public bool Covers(PackName pack, long length, int frames) =>
        length <= Length && (Tag == 0 || (Tag == pack.Tag && frames <= Frames));
}

/// <summary>What the index counts of some frames.</summary>
/// <param name="Items">Items and copies.</param>
/// <param name="CarriedBytes">Of carried marks. They count as living: copying them frees nothing.</param>
internal readonly record struct FrameCounts(int Items, long CarriedBytes)
{
    public static FrameCounts Of(IEnumerable<PackFrame> frames) =>
        frames.Aggregate(default(FrameCounts), (counts, frame) => counts.With(frame));

    public FrameCounts With(PackFrame frame) =>
        new(Items + (frame.IsMark ? 0 : 1), CarriedBytes + (frame.IsCarried ? frame.Length : 0));
}
