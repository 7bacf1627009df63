using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Brings a disk's index up to its packs. Without its file, or with a damaged one, all are read.</summary>
internal sealed class PackRecovery(FolderDisk disk, PackFiles files)
{
    /// <summary>Bounds the memory of reading a whole disk.</summary>
    private const int MostChanges = 100_000;

    private string IndexPath => Path.Combine(files.Folder, "index");

    /// <summary>A <see cref="DiskFault.IsDamage"/> says that the index must be made anew.</summary>
    /// <param name="isAnew">Its file is known to be of no use.</param>
    /// <param name="waiting">Marks that count, and are not written yet.</param>
    public PackIndex Load(bool isAnew, IEnumerable<PackFrame> waiting)
    {
        disk.CheckLabel(Errno.TryAgain);
        files.Load();
        if (isAnew)
            disk.Volume.RemoveRows(IndexPath);
        var index = new PackIndex(disk.Volume, IndexPath);
        try
        {
            index.Load();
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

    private void Replay(PackIndex index, PackName pack)
    {
        var from = pack.Number == index.Position.Pack ? index.Position.Offset : 0;
        if (files.LengthOf(pack) <= from)
            return;
        disk.Volume.Forget(files.PathOf(pack)); // a sync may have failed: only what the disk has counts
        var carried = 0L;
        foreach (var (frame, place) in files.Scan(pack, from))
        {
            carried += frame.IsCarried ? frame.Length : 0;
            Apply(index, frame, place);
        }
        index.Advance(new PackPosition(pack.Number, files.LengthOf(pack)), carried);
        if (index.Changes < MostChanges)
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
            case FrameKind.Item when PackedItem.From(frame) is { IsIntact: true } item:
                index.Add(new UnsettledItem(frame.File, item.Record.Open, place));
                break;
            case FrameKind.Keep when files.Find(frame.Target.Pack) is not null:
                index.Keep(frame.File, frame.Target);
                break;
        }
        if (frame is { IsMark: true, Dropped: { } dropped })
            index.Drop(frame.File, dropped);
    }
}
