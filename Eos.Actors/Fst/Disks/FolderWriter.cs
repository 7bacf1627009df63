using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Adds and removes the replicas of a mount.</summary>
/// <remarks>
/// An open's record marks its data as complete. Finalizing an upload renames the data first and the record second. A
/// crash in between leaves the open's record without its data, which shows that the file's data belongs to that open.
/// </remarks>
internal sealed class FolderWriter(FolderDisk disk, FolderPaths paths)
{
    /// <summary>The folders whose creation is known to be durable.</summary>
    private readonly ConcurrentDictionary<string, bool> _folders = new(StringComparer.Ordinal);

    /// <summary>Abandoned uploads whose files could not be removed.</summary>
    private readonly ConcurrentDictionary<(FileId, OpenId), bool> _failedRemovals = new();

    /// <summary>Complete uploads that could not be renamed. They are removed when their file is deleted.</summary>
    private readonly ConcurrentDictionary<(FileId File, OpenId Open), bool> _failedRenames = new();

    /// <summary>Striped locks, held while a replica's record or data is changed or removed.</summary>
    private readonly Lock[] _recordLocks = [.. Enumerable.Range(0, 64).Select(_ => new Lock())];

    public FolderUpload BeginFirst(FileId file, OpenId open, ulong reserve, ChecksumType sum) =>
        disk.Reader.ReadRecord(paths.RecordPath(file))?.Open == open
            ? throw new DiskFault(Errno.Stale, $"file {file} is already stored")
            : Begin(file, open, reserve, sum);

    public FolderUpload Begin(FileId file, OpenId open, ulong reserve, ChecksumType sum)
    {
        if (_failedRemovals.TryRemove((file, open), out _))
            Abandon(file, open);
        if (disk.IsUnsettled(file, open))
            throw new DiskFault(Errno.Busy, $"the upload of open {open} is already complete");
        MakeFolder(file);
        disk.CleanStop.NoteBegun(file, open);
        return new FolderUpload(disk, file, open, paths.PartPath(file, open), reserve, sum);
    }

    /// <summary>Writes a pack item as a complete upload with the same record, so corruption still shows.</summary>
    /// <inheritdoc cref="WriteRecord"/>
    public void Complete(ReplicaRecord record, ReadOnlySpan<byte> bytes, bool hasJournal = false)
    {
        Discard(record.File, record.Open);
        using var upload = Begin(record.File, record.Open, (ulong)bytes.Length, ChecksumType.None);
        upload.Write(bytes, 0);
        upload.CompleteAs(record, hasJournal);
    }

    /// <summary>Writes an open's record and syncs the folder, which also makes the data file's name durable.</summary>
    /// <param name="hasJournal">Whether to add the empty journal that an update needs.</param>
    public void WriteRecord(ReplicaRecord record, bool hasJournal = false)
    {
        var bytes = hasJournal ? PatchJournal.Create(record) : ReplicaRecordWire.Write(record);
        disk.Volume.WriteFile(paths.RecordPath(record.File, record.Open), bytes);
        disk.CheckLabel();
    }

    public void Keep(FileId file, OpenId open)
    {
        try
        {
            using var record = RecordFile.Open(disk.Volume, paths.RecordPath(file, open));
            if (record is { Head.Update: not null })
                disk.Updates.Keep(record.Whole);
            else if (record is not null || !disk.PatchJournals.TryKeep(file, open))
                lock (LockOf(file))
                    KeepUpload(file, open);
        }
        catch (Exception failure) when (failure is not DiskFault { Why: Errno.NoEntry })
        {
            _failedRenames[(file, open)] = true;
            throw;
        }
        finally
        {
            disk.Idle.Invalidate(file);
        }

        _failedRenames.TryRemove((file, open), out _);
        disk.CleanStop.NoteSettled(file, open);
    }

    /// <summary>Finalizes an open and syncs the folder, so that the renames survive a power failure.</summary>
    public void KeepDurably(FileId file, OpenId open)
    {
        Keep(file, open);
        disk.Volume.SyncFolder(paths.FolderOf(file));
        disk.CheckLabel();
    }

    private void KeepUpload(FileId file, OpenId open)
    {
        var record = paths.RecordPath(file, open);
        if (!disk.Volume.Exists(record))
        {
            if (disk.Reader.ReadRecord(paths.RecordPath(file))?.Open != open)
                throw disk.Reader.Missing($"no data found for open {open} of file {file}");
            return;
        }
        var replaces = disk.Volume.Exists(paths.PathOf(file));
        var part = paths.PartPath(file, open);
        if (!replaces && !disk.Volume.Exists(part))
        {
            disk.Volume.Remove(record); // The data was renamed without its record, and has been deleted since.
            return;
        }
        if (replaces)
            disk.Volume.Remove(record + FolderPaths.NewSuffix); // Left by an interrupted handover.
        disk.PatchJournals.HandOver(file, open);
        // Remove the old record first, so that the new data is never attributed to another open.
        if (disk.Volume.Exists(paths.RecordPath(file)) && disk.Reader.ReadRecord(paths.RecordPath(file))?.Open != open)
            disk.Volume.Remove(paths.RecordPath(file));
        if (disk.Volume.Exists(part))
            disk.Census.Change(file, path => disk.Volume.Move(part, path));
        disk.Volume.Move(record, paths.RecordPath(file));
        if (!replaces)
            return;

        // Without this sync, a power failure could restore the corrupt replica, which is opened first.
        disk.Volume.SyncFolder(paths.FolderOf(file));
        disk.PatchJournals.RemoveAbortedWrites(file);
    }

    public void Discard(FileId file, OpenId open)
    {
        if (!disk.Volume.Exists(paths.PathOf(file)))
            disk.Volume.Remove(paths.PagesPath(file));
        Array.ForEach(paths.FilesOf(file, open), disk.Volume.Remove);
        disk.PatchJournals.Discard(file, open);
        disk.Updates.Forget(file, open);
        disk.Idle.Invalidate(file);
        _failedRenames.TryRemove((file, open), out _);
        disk.CleanStop.NoteSettled(file, open);
    }

    /// <summary>Discards an open's files without throwing, as a transfer must end even if the disk fails.</summary>
    public void Abandon(FileId file, OpenId open, UploadProgressFile? note = null)
    {
        try
        {
            Discard(file, open);
            note?.Remove();
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            _failedRemovals[(file, open)] = true; // Retried when the open begins again, or else by the next sweep.
        }
    }

    /// <param name="mayBeKept">Returns false for a file that can have only temporary files in the folder.</param>
    public int Delete(IReadOnlyCollection<FileId> all, Func<FileId, bool> mayBeKept)
    {
        disk.CheckLabel();
        disk.Fills.Delete(all);
        // Discard unsettled opens too. A sweep might keep them if the directory only records that the file moved.
        var unsettled = disk
            .Updates.Unsettled.Union(_failedRenames.Keys)
            .Where(left => all.Contains(left.File))
            .Union(disk.CleanStop.LeftoversOf(all))
            .ToList();
        var files = all.Where(file => mayBeKept(file) || unsettled.Exists(left => left.File == file)).ToList();
        foreach (var (file, open) in unsettled)
            Discard(file, open);
        var kept = 0;
        foreach (var ofFolder in files.GroupBy(paths.FolderOf))
        {
            if (!disk.Volume.Exists(ofFolder.Key))
                continue;
            // Files without a record may have temporary files with unknown names, so the folder must be listed.
            var never = new HashSet<string>(StringComparer.Ordinal);
            foreach (var file in ofFolder)
            {
                if (disk.Volume.Exists(paths.PathOf(file)))
                {
                    kept++;
                    disk.Deleting?.Invoke(file, paths.PathOf(file));
                }
                if (!disk.Volume.Exists(paths.RecordPath(file)))
                    never.Add(file.ToString());
                lock (LockOf(file))
                {
                    disk.PatchJournals.Revoke(file);
                    disk.Volume.Remove(paths.PagesPath(file));
                    disk.Census.Change(file, disk.Volume.Remove);
                    disk.Volume.Remove(paths.RecordPath(file) + FolderPaths.NewSuffix);
                    disk.Volume.Remove(paths.RecordPath(file));
                    disk.Idle.Invalidate(file);
                }
            }

            var names = never.Count > 0 ? disk.Listing.FilesIn(ofFolder.Key) : [];
            foreach (var left in names.Where(name => never.Contains(name.Split('.')[0])))
                disk.Volume.Remove(Path.Combine(ofFolder.Key, left));
            disk.Volume.SyncFolder(ofFolder.Key);
        }

        if (kept < files.Count)
            disk.Census.Invalidate();
        return kept;
    }

    public void Rewrite(ReplicaRecord record)
    {
        lock (LockOf(record.File))
        {
            if (disk.Reader.ReadRecord(paths.RecordPath(record.File))?.Open != record.Open)
                throw new DiskFault(
                    Errno.NoEntry,
                    $"no committed data found for open {record.Open} of file {record.File}"
                );
            disk.PatchJournals.PrepareRewrite(record.File);
            disk.Volume.WriteFile(paths.RecordPath(record.File), ReplicaRecordWire.Write(record));
            disk.Idle.Invalidate(record.File);
        }
    }

    public void SetAside(string path)
    {
        disk.Volume.CreateFolder(paths.OrphansFolder);
        if (disk.Volume.Exists(path))
            disk.Volume.Move(path, Path.Combine(paths.OrphansFolder, Path.GetFileName(path)));
        disk.Census.Invalidate();
        disk.Idle.Clear();
    }

    /// <summary>Checks whether the folder has any data, record or update of the file or the given open.</summary>
    public bool HasFilesOf(FileId file, OpenId? open = null)
    {
        if (disk.Updates.Has(file))
            return true;
        if (!disk.Volume.Exists(paths.FolderOf(file)))
            return false;
        string[] ofOpen = open is { } id ? [paths.PartPath(file, id), paths.RecordPath(file, id)] : [];
        return Array.Exists([paths.PathOf(file), paths.RecordPath(file), .. ofOpen], disk.Volume.Exists);
    }

    public void MakeFolder(FileId file)
    {
        disk.CheckLabel();
        var folder = paths.FolderOf(file);
        if (_folders.ContainsKey(folder) && disk.Volume.Exists(folder))
            return;
        disk.Volume.CreateFolder(folder);
        _folders.TryAdd(folder, true);
    }

    public void ClearFolderCache() => _folders.Clear();

    public Lock LockOf(FileId file) => _recordLocks[file.Value % (ulong)_recordLocks.Length];
}
