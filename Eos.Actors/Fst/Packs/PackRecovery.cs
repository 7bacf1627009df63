using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Updates a disk's index by replaying its packs: all of them if the index is missing or corrupt.</summary>
/// <remarks>
/// An intact item counts as deleted only if a marker drops it or an intact copy of it is committed. In any doubtful
/// case it is unsettled: it stays readable, and the sweep queries its directory.
/// </remarks>
internal sealed class PackRecovery(FolderDisk disk, PackFiles files)
{
    /// <summary>The number of changes at which the index is stored, to bound the memory of a full replay.</summary>
    private const int MaxChanges = 100_000;

    private string IndexPath => Path.Combine(files.Folder, "index");

    /// <summary>Loads the index. A <see cref="DiskFault.IsDamage"/> fault means it must be rebuilt.</summary>
    /// <param name="fromScratch">Whether to delete the index file and rebuild it.</param>
    /// <param name="waiting">The markers that are in effect but not yet written.</param>
    public PackIndex Load(bool fromScratch, IEnumerable<PackFrame> waiting)
    {
        disk.CheckLabel(Errno.TryAgain);
        files.Load();
        if (fromScratch)
        {
            disk.Volume.RemoveRows(IndexPath);
            files.RenumberDuplicates();
        }
        var index = new PackIndex(disk.Volume, IndexPath);
        try
        {
            index.Load();
            CheckCoverage(index);
            index.RemovePacks(pack => files.Find(pack) is null);
            foreach (var pack in files.All)
            {
                index.Register(pack.Number);
                if (pack.Number >= index.Position.Pack)
                    Replay(index, pack);
            }
            foreach (var mark in waiting)
                Apply(index, mark, default);
            disk.CheckLabel(Errno.TryAgain);
            return index;
        }
        catch (Exception failure)
        {
            index.Dispose();
            if (failure is EosException unreadable)
                throw IRowFile.Damage(unreadable.Message);
            throw;
        }
    }

    /// <summary>Throws if a replay would skip unindexed frames, as after restoring a pack or an index.</summary>
    private void CheckCoverage(PackIndex index)
    {
        if (files.HasDuplicates)
            throw IRowFile.Damage("two packs have the same number");

        var position = index.Position;
        foreach (var pack in files.All.Where(pack => pack.Number <= position.Pack))
        {
            var skipped = pack.Number == position.Pack ? position.Offset : files.LengthOf(pack);
            if (!index.UseOf(pack.Number).Covers(pack, skipped, frames: 0))
                throw IRowFile.Damage($"the index does not cover all of pack {pack}");
        }
    }

    private void Replay(PackIndex index, PackName pack)
    {
        var from = pack.Number == index.Position.Pack ? index.Position.Offset : 0;
        if (files.LengthOf(pack) <= from)
            return;
        disk.Volume.Forget(files.PathOf(pack)); // Drop cached pages: after a failed sync, only the disk is reliable.
        var frames = default(FrameCounts);
        foreach (var (frame, place) in files.Scan(pack, from))
        {
            frames = frames.With(frame);
            Apply(index, frame, place);
        }
        index.Advance(pack, files.LengthOf(pack), frames);
        if (index.Changes < MaxChanges)
            return;
        try
        {
            index.Store();
        }
        catch (DiskFault fault) when (fault.Why is Errno.NoSpace or Errno.ReadOnly)
        {
            // A full or read-only disk can still serve reads.
        }
    }

    /// <summary>Applies a frame. A corrupt item counts as a torn write, unless a marker keeps it.</summary>
    private void Apply(PackIndex index, PackFrame frame, ItemPlace place)
    {
        switch (frame.Kind)
        {
            case FrameKind.Item or FrameKind.Copy when PackedItem.From(frame) is { IsIntact: true } item:
                index.Add(new UnsettledItem(frame.File, item.Record.Open, place));
                break;
            case FrameKind.Keep:
                ApplyKeep(index, frame);
                break;
            case FrameKind.Drop:
                index.Drop(frame.File, frame.Target);
                break;
        }
    }

    private void ApplyKeep(PackIndex index, PackFrame mark)
    {
        var (file, target) = (mark.File, mark.Target);
        var open = index.UnsettledOf(file).FirstOrDefault(item => item.Place == target)?.Open ?? ReadOpen(file, target);
        var displaced = default(ItemPlace?);
        if (files.Find(target.Pack) is not null && !HasUnpackedFileOfOtherOpen(file, open))
        {
            displaced = index.Find(file);
            index.Keep(file, target);
            foreach (
                var twin in index.UnsettledOf(file).Where(item => item.Open == open && item.Place.IsBefore(target))
            )
                index.Drop(file, twin.Place);
        }

        // Either the displaced item's drop marker is lost, or this marker comes from a restored pack.
        if (displaced is { } unnamed && unnamed != target && unnamed != mark.Dropped)
            Unsettle(index, file, unnamed, open);
        if (mark.Dropped is not { } replaced)
            return;

        // A compaction replaces an item with a copy. If the copy is missing or corrupt, the original is needed.
        index.Drop(file, replaced);
        if (open is null && replaced.HasLengthsOf(target))
            Unsettle(index, file, replaced, open);
    }

    /// <summary>Checks for a separate file from another open, which suggests a lost drop marker.</summary>
    private bool HasUnpackedFileOfOtherOpen(FileId file, OpenId? open) =>
        ((IDisk)disk).FindRecord(file) is { } record && record.Open != open;

    /// <param name="kept">The open of the intact item that replaced this one.</param>
    private void Unsettle(PackIndex index, FileId file, ItemPlace place, OpenId? kept)
    {
        if (ReadOpen(file, place) is { } open && open != kept)
            index.Add(new UnsettledItem(file, open, place));
    }

    /// <summary>Returns the open of the file's item at the location, or null if missing or corrupt.</summary>
    private OpenId? ReadOpen(FileId file, ItemPlace place)
    {
        try
        {
            using var item = files.ReadItem(file, place, place.Length);
            return item is { IsIntact: true } ? item.Record.Open : null;
        }
        catch (IOException failure) when (DiskFault.From(failure).Why == Errno.InputOutput)
        {
            return null; // An unreadable page counts as corruption.
        }
    }
}
