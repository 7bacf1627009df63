using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Brings a disk's index up to its packs. Without its file, or with a damaged one, all are read.</summary>
/// <remarks>
/// An intact item is dead only if a mark drops it, or an intact copy of it is kept. In any doubt it is unsettled: it
/// stays readable, and the sweep asks its directory.
/// </remarks>
internal sealed class PackRecovery(FolderDisk disk, PackFiles files, Func<bool> allowsChecksums)
{
    /// <summary>Bounds the memory of reading a whole disk.</summary>
    private const int MaxChanges = 100_000;

    private string IndexPath => Path.Combine(files.Folder, "index");

    /// <summary>A <see cref="DiskFault.IsDamage"/> says that the index must be made again.</summary>
    /// <param name="fromScratch">Its file is known to be of no use.</param>
    /// <param name="waiting">Marks that count, and are not written yet.</param>
    public PackIndex Load(bool fromScratch, IEnumerable<PackFrame> waiting)
    {
        disk.CheckLabel(Errno.TryAgain);
        files.Load();
        if (fromScratch)
        {
            disk.Volume.RemoveRows(IndexPath);
            files.RenumberDuplicates();
        }
        var index = new PackIndex(disk.Volume, IndexPath, allowsChecksums);
        try
        {
            index.Load();
            CheckCoverage(index);
            index.Forget(pack => files.Find(pack) is null);
            foreach (var pack in files.All)
            {
                index.Know(pack.Number);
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

    /// <summary>After a pack or an index was put back, a replay from the position may skip unknown frames.</summary>
    private void CheckCoverage(PackIndex index)
    {
        if (files.HasDuplicates)
            throw IRowFile.Damage("two packs have the same number");

        var position = index.Position;
        foreach (var pack in files.All.Where(pack => pack.Number <= position.Pack))
        {
            var skipped = pack.Number == position.Pack ? position.Offset : files.LengthOf(pack);
            if (!index.UseOf(pack.Number).Covers(pack, skipped, frames: 0))
                throw IRowFile.Damage($"it does not know all of pack {pack}");
        }
    }

    private void Replay(PackIndex index, PackName pack)
    {
        var from = pack.Number == index.Position.Pack ? index.Position.Offset : 0;
        if (files.LengthOf(pack) <= from)
            return;
        disk.Volume.Forget(files.PathOf(pack)); // a sync may have failed: only what the disk has counts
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
            // such a disk still serves readers
        }
    }

    /// <summary>An item with other bytes than its record says was cut off, unless a mark keeps it.</summary>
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
        if (files.Find(target.Pack) is not null && !HasOtherOrdinaryFile(file, open))
        {
            displaced = index.Find(file);
            index.Keep(file, target);
            foreach (
                var twin in index.UnsettledOf(file).Where(item => item.Open == open && item.Place.IsBefore(target))
            )
                index.Drop(file, twin.Place);
        }

        // The mark that has dropped the displaced item is lost, or this one is of a pack that was put back.
        if (displaced is { } unnamed && unnamed != target && unnamed != mark.Dropped)
            Unsettle(index, file, unnamed, open);
        if (mark.Dropped is not { } replaced)
            return;

        // A compaction replaces an item by its copy. If the copy is gone or damaged, the original is the only one.
        index.Drop(file, replaced);
        if (open is null && replaced.HasLengthsOf(target))
            Unsettle(index, file, replaced, open);
    }

    /// <summary>An ordinary file with other bytes suggests that the mark to drop the item is lost.</summary>
    private bool HasOtherOrdinaryFile(FileId file, OpenId? open) =>
        ((IDisk)disk).FindRecord(file) is { } record && record.Open != open;

    /// <param name="kept">The open of the intact item that has taken its place.</param>
    private void Unsettle(PackIndex index, FileId file, ItemPlace place, OpenId? kept)
    {
        if (ReadOpen(file, place) is { } open && open != kept)
            index.Add(new UnsettledItem(file, open, place));
    }

    /// <summary>Null: no intact item of the file lies there.</summary>
    private OpenId? ReadOpen(FileId file, ItemPlace place)
    {
        try
        {
            using var item = files.ReadItem(file, place, place.Length);
            return item is { IsIntact: true } ? item.Record.Open : null;
        }
        catch (IOException failure) when (DiskFault.From(failure).Why == Errno.InputOutput)
        {
            return null; // an unreadable page is damage
        }
    }
}
