using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// One running update's exclusive right to write to a replica's journal, and to its data beyond the committed length.
/// The file's lock guards all members.
/// </summary>
/// <param name="basis">The open that wrote the kept version.</param>
internal sealed class PatchJournalClaim(FolderDisk disk, FileId file, OpenId open, OpenId basis) : IDisposable
{
    private RecordFile? _record;
    private IVolumeFile _data = null!;

    public OpenId Open => open;

    /// <inheritdoc cref="PatchJournal.FreePosition"/>
    public required long FreePosition { get; init; }

    public IVolumeFile Data => _data;

    public PatchJournal Journal => _record!.Journal!;

    /// <summary>The pages that were written beyond the committed length.</summary>
    public PatchMap Tail { get; } = new([]);

    /// <summary>Whether the files must be opened, as after a repair has replaced them.</summary>
    public bool NeedsOpen { get; set; } = true;

    /// <summary>Takes the file's lock. Throws EBUSY if the version being updated is gone.</summary>
    public Lock.Scope Enter()
    {
        var scope = disk.Writer.LockOf(file).EnterScope();
        try
        {
            if (!disk.PatchJournals.IsCurrent(file, this))
                throw new DiskFault(Errno.Busy, $"file {file} was changed since it was opened");
            if (NeedsOpen)
                OpenFiles();
            return scope;
        }
        catch
        {
            scope.Dispose();
            throw;
        }
    }

    /// <inheritdoc cref="DraftOffers.TryTake"/>
    public bool TryTakeDraft(long length) => disk.Offers.TryTake(open, disk.Paths.PathOf(file), length, ref _data);

    /// <summary>Reads the root again after a merge has changed it. Needs the file's lock.</summary>
    public void ReloadRoot()
    {
        if (!NeedsOpen && !Journal.TryLoad())
            throw new DiskFault(Errno.InputOutput, $"the record of file {file} is damaged");
    }

    public void Dispose()
    {
        Data?.Dispose();
        _record?.Dispose();
    }

    private void OpenFiles()
    {
        if (_record is not null)
        {
            // Only these handles report whether a write was lost before the repair copied it.
            Data.SyncData();
            Journal.File.SyncData();
        }

        var data = disk.Volume.Open(disk.Paths.PathOf(file), FileMode.Open, FileAccess.ReadWrite);
        Dispose();
        _data = data;
        _record = null;
        _record = disk.PatchJournals.OpenToWrite(file);
        if (_record.Head.Open != basis) // A root that was not synced is gone from the cache.
            throw new DiskFault(Errno.InputOutput, $"a write to the record of file {file} was lost");
        NeedsOpen = false;
    }
}
