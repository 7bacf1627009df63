namespace Eos.Fst;

/// <summary>Maintains a disk's packs: stores markers and the index, compacts, scrubs, and closes idle files.</summary>
internal sealed class PackMaintenance(FolderDisk disk, PackLog log, PackLimits limits)
{
    /// <summary>The index is stored after this number of runs, or as soon as this number of rows has changed.</summary>
    private const int RunsPerIndexStore = 30,
        MaxUnstoredRows = 10_000;

    private const int IdleRuns = 5;
    private const int RunsBeforeRetry = 20;

    /// <summary>The number of runs between scrubs: about an hour. The first scrub follows the boot.</summary>
    private const int RunsBetweenScrubs = 3600;

    /// <summary>
    /// The packs whose compaction failed, with the number of that run. Each is skipped until its retry is due, which
    /// also reopens an idle disk.
    /// </summary>
    private readonly Dictionary<uint, long> _failedCompactions = [];

    /// <summary>The count of corrupt items per pack. Such a pack stays until they are repaired or deleted.</summary>
    private readonly Dictionary<uint, int> _stuck = [];
    private readonly Lock _running = new();
    private readonly PackScrub _scrub = new(log);
    private long _run;
    private long _nextScrub;
    private long _uses;
    private int _idle;
    private int _runsSinceIndexStore;
    private bool _wasShortOfSpace;

    /// <summary>Runs one round of maintenance. Called about once a second.</summary>
    public void Run()
    {
        using var alone = _running.EnterScope();
        _run++;
        var due = _failedCompactions
            .Where(tried => _run - tried.Value > RunsBeforeRetry)
            .Select(tried => tried.Key)
            .ToList();
        var isScrubDue = _run >= _nextScrub && log.Files.Last is not null;
        var free = FindFreeIfShort();
        var hasFilledUp = free is not null && !_wasShortOfSpace;
        _wasShortOfSpace = free is not null;
        if (log.IsIdle && due.Count == 0 && !isScrubDue && !hasFilledUp)
            return;
        _idle = log.Uses == _uses ? _idle + 1 : 0;
        try
        {
            log.Sync();
            if (++_runsSinceIndexStore >= RunsPerIndexStore || log.Use(IsIndexStoreDue))
                StoreIndex();
            log.ReserveBallast();
            due.ForEach(number => _failedCompactions.Remove(number));
            if (FindSparse(free) is { } pack)
            {
                _failedCompactions[pack.Number] = _run;
                Compact(pack);
                _failedCompactions.Remove(pack.Number);
            }
            else if (_idle >= IdleRuns && !isScrubDue)
                log.CloseIfIdle();
            if (isScrubDue && _scrub.Step())
                _nextScrub = _run + RunsBetweenScrubs;
        }
        finally
        {
            _uses = log.Uses;
        }
    }

    /// <summary>Returns the free bytes if the disk is short of space and has deleted data; otherwise null.</summary>
    private ulong? FindFreeIfShort()
    {
        if (log.DeadBytes <= 0)
            return null;
        var free = disk.Volume.GetFreeSpace(disk.Root).Free;
        return PackSpaceRules.IsShortOfSpace(free, disk.Headroom, log.DeadBytes, limits) ? free : null;
    }

    private static bool IsIndexStoreDue(PackIndex index) =>
        index.Changes >= MaxUnstoredRows || index.Position.Pack > index.StoredPosition.Pack + 1;

    private void StoreIndex()
    {
        log.StoreIndex();
        _runsSinceIndexStore = 0;
    }

    /// <summary>Picks the pack that frees the most per byte copied, so a nearly full disk makes progress.</summary>
    /// <param name="free">The free bytes, or null if space is ample and only half-empty packs qualify.</param>
    private PackName? FindSparse(ulong? free)
    {
        var sparse = log.Use(index =>
            index
                .Sparse.Union(free is null ? [] : index.Packs.Where(pack => FreesSpace(index.UseOf(pack))))
                .Except(index.Unsettled.Select(item => item.Place.Pack).Concat(_failedCompactions.Keys))
                .Select(pack => (Pack: pack, Use: index.UseOf(pack)))
                .Where(found => _stuck.GetValueOrDefault(found.Pack, -1) != found.Use.Items)
                .OrderBy(found => (double)found.Use.Living / (found.Use.Length + 1))
                .Take(2)
                .ToList()
        );
        foreach (var (pack, use) in sparse)
        {
            // An emptied current pack frees only a few pages, so close it only once the disk is idle.
            var isWorthIt = use.Dead >= limits.MinDeadBytes || FreesSpace(use) || (_idle >= IdleRuns && IsEmptied(use));
            if (
                log.IsClosed(pack, ends: isWorthIt)
                && log.Use(index => index.Unsettled.All(item => item.Place.Pack != pack))
            )
                return log.Files.Find(pack);
        }
        return null;

        bool FreesSpace(PackUse use) => free is { } bytes && PackSpaceRules.FreesSpace(use, bytes, limits);
    }

    private static bool IsEmptied(PackUse use) => use is { Living: 0, Length: > 0 };

    /// <summary>Compacts a pack. A crash leaves the old items, possibly with their copies and markers.</summary>
    private void Compact(PackName pack)
    {
        var living = new List<(PackFrame Copy, ItemPlace Place)>();
        var bytes = 0L;
        var seen = default(FrameCounts);
        var end = 0L;
        foreach (var (frame, place) in log.Files.Scan(pack, 0))
        {
            seen = seen.With(frame);
            end = place.Offset + place.Length;
            if (frame.IsMark)
                log.Use(index => CarryIfNeeded(index, frame, pack.Number));
            else if (log.Use(index => index.Find(frame.File)) is { } kept && IsNeeded(frame, place, kept))
            {
                living.Add((frame with { Kind = FrameKind.Copy, Bytes = frame.Bytes.ToArray() }, kept));
                bytes += frame.Length;
            }
            if (bytes < limits.BatchBytes)
                continue;
            Move(living);
            bytes = 0;
        }
        Move(living);
        StoreIndex();
        if (log.Use(index => CountLeft(index, pack, end, seen.Items)) is not 0 and var left)
        {
            _stuck[pack.Number] = left;
            return;
        }
        log.Files.Remove(pack);
        log.Use(index => index.RemovePacks(number => number == pack.Number));
        _stuck.Remove(pack.Number);
    }

    /// <summary>Checks whether an item is intact, and is the committed item or a duplicate of a corrupt one.</summary>
    private bool IsNeeded(PackFrame frame, ItemPlace place, ItemPlace kept)
    {
        if (!place.HasLengthsOf(kept) || PackedItem.From(frame) is not { IsIntact: true } item)
            return false;
        if (place == kept)
            return true;

        using var other = log.Files.ReadItem(frame.File, kept, kept.Length);
        return other is null || (!other.IsIntact && other.Record.Open == item.Record.Open);
    }

    /// <summary>Returns the pack's live item count. Throws if the index has not seen all its frames.</summary>
    private static int CountLeft(PackIndex index, PackName pack, long end, int frames) =>
        index.UseOf(pack.Number) is var use && use.Covers(pack, end, frames)
            ? use.Items
            : throw IRowFile.Damage($"the index does not cover all of pack {pack}");

    /// <summary>Carries a marker over while its item is in another pack, as an index rebuild needs it.</summary>
    private void CarryIfNeeded(PackIndex index, PackFrame mark, uint compacted)
    {
        var kept = index.Find(mark.File);
        if (mark.Dropped is { } dropped && Stays(dropped) && !IsRevived(dropped))
        {
            // An item that was replaced by its copy is obsolete only while that copy is intact.
            if (mark.Kind == FrameKind.Keep && kept is { } copy && copy.HasLengthsOf(dropped))
            {
                log.Carry(PackFrame.ToKeep(mark.File, copy, dropped));
                return;
            }
            log.Carry(PackFrame.ToDrop(mark.File, dropped));
        }
        if (mark.Kind == FrameKind.Keep && Stays(mark.Target) && kept == mark.Target)
            log.Carry(PackFrame.ToKeep(mark.File, mark.Target, replaced: null));

        bool IsRevived(ItemPlace item) => item == kept || index.UnsettledOf(mark.File).Any(one => one.Place == item);

        bool Stays(ItemPlace item) => item.Pack != compacted && log.Files.Find(item.Pack) is not null;
    }

    private void Move(List<(PackFrame Copy, ItemPlace Place)> items)
    {
        var places = log.Append(items.Select(item => item.Copy), open: null);
        foreach (var ((copy, before), place) in items.Zip(places))
            log.Use(index =>
            {
                if (index.Find(copy.File) == before)
                    log.Keep(index, copy.File, place);
                else
                    log.Drop(index, copy.File, place);
            });
        items.Clear();
    }
}
