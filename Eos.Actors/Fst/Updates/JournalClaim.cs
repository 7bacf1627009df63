using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// One running update's exclusive right to write to a replica's journal, and to its data beyond the committed length.
/// The file's lock guards all members.
/// </summary>
internal sealed class JournalClaim(FolderDisk disk, FileId file, OpenId open) : IDisposable
{
    private RecordFile? _record;
    private IVolumeFile _data = null!;

    public OpenId Open => open;

    public IVolumeFile Data => _data;

    public RecordJournal Journal => _record!.Journal!;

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
            if (!disk.Journals.IsCurrent(file, this))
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
        _record = disk.Journals.OpenToWrite(file);
        NeedsOpen = false;
    }
}
