using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// The copies of the data that drafts on other disks have collected so far, which spare a commit from sending it. They
/// are not synced, no reader can find them, and they end with the process. Thread-safe.
/// </summary>
internal sealed class DraftCopies(FolderDisk disk)
{
    /// <summary>The calls of <see cref="Expire"/>, about one a second, after which an idle copy is removed.</summary>
    public const int MaxIdleTicks = 900;

    private readonly Lock _gate = new();
    private readonly Dictionary<OpId, Copy> _copies = [];
    private long _ticks;

    /// <summary>Writes to a copy, which begins with a write at offset 0. Any failure removes it.</summary>
    /// <exception cref="DiskFault">ENOSPC unless the data would fit a second time, as a retry needs it to.</exception>
    public void Write(OpId id, ReadOnlyMemory<byte> bytes, long at) => Change(id, mayBegin: at == 0, file =>
        {
            if (FreeSpace.Measure(disk.Volume, disk.Root) < disk.Headroom + (ulong)(at + (2L * bytes.Length)))
                throw new DiskFault(Errno.NoSpace, "the disk is too full for the copy of a draft");
            file.Write(bytes.Span, at);
        });

    /// <summary>Starts to write a copy to the disk, so that the commit's sync has little left to do.</summary>
    public void StartWriteBack(OpId id) => Change(id, mayBegin: false, file => file.StartWriteBack(0, 0));

    /// <summary>Ends a copy, and hands its file to the caller. Returns null if there is no such copy.</summary>
    public TempFolder.Name? Take(OpId id)
    {
        Copy? copy;
        lock (_gate)
            if (!_copies.Remove(id, out copy))
                return null;

        using var alone = copy.Lock.EnterScope();
        copy.HasEnded = true;
        return copy.File;
    }

    public void Remove(OpId id) => Take(id)?.Discard();

    /// <summary>Removes the copies whose drafts have fallen silent.</summary>
    public void Expire()
    {
        List<OpId> idle;
        lock (_gate)
        {
            _ticks++;
            idle = [.. _copies.Where(copy => _ticks - copy.Value.UsedAt > MaxIdleTicks).Select(copy => copy.Key)];
        }
        idle.ForEach(Remove);
    }

    private static DiskFault Missing() => new(Errno.Busy, "the copy of the draft no longer exists");

    private void Change(OpId id, bool mayBegin, Action<IVolumeFile> change)
    {
        var copy = Use(id, mayBegin) ?? throw Missing();
        try
        {
            DiskFault.Guard(() =>
            {
                using var alone = copy.Lock.EnterScope();
                if (copy.HasEnded) // Its file may be part of a replica by now.
                    throw Missing();

                var mode = copy.File is null ? FileMode.CreateNew : FileMode.Open;
                disk.CheckLabel();
                copy.File ??= disk.Segments.Temp.Reserve();
                using var file = disk.Volume.Open(copy.File.Path, mode, FileAccess.Write);
                change(file);
            });
        }
        catch (DiskFault)
        {
            Remove(id);
            throw;
        }
    }

    private Copy? Use(OpId id, bool mayBegin)
    {
        using var alone = _gate.EnterScope();
        if (!_copies.TryGetValue(id, out var copy) && mayBegin)
            _copies[id] = copy = new Copy();
        copy?.UsedAt = _ticks;
        return copy;
    }

    private sealed class Copy
    {
        public Lock Lock { get; } = new();

        public TempFolder.Name? File { get; set; }

        public long UsedAt { get; set; }

        public bool HasEnded { get; set; }
    }
}
