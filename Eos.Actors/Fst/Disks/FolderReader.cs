using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Opens the replicas of a mount and reads their records.</summary>
internal sealed class FolderReader(FolderDisk disk, FolderPaths paths)
{
    private const int MaxAttempts = 5;

    public IStoredBytes Open(FileId file, OpenId open)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++) // A concurrent Keep may rename files between checks.
        {
            if (TryOpen(paths.RecordPath(file), paths.PathOf(file), open) is { } kept)
                return kept;
            if (TryOpen(paths.RecordPath(file, open), paths.PartPath(file, open), open) is { } complete)
                return complete;
            if (TryOpen(paths.RecordPath(file, open), paths.PathOf(file), open) is { } between)
                return between;
        }

        throw Missing($"file {file} is not on this filesystem");
    }

    public IStoredBytes? OpenNewer(FileId file, uint generation)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++) // The next update may be finalized in between.
        {
            if (ReadRecord(paths.RecordPath(file)) is not { } kept || kept.Generation <= generation)
                break;
            if (TryOpen(paths.RecordPath(file), paths.PathOf(file), kept.Open) is { } stored)
                return stored;
        }
        return null;
    }

    public (IByteSource Bytes, Instant Written)? OpenBare(FileId file) =>
        Array.Find([paths.PathOf(file), Path.Combine(paths.OrphansFolder, file.ToString())], disk.Volume.Exists)
            is { } path
            ? (OpenToRead(path), disk.Volume.ChangedAt(path))
            : null;

    public ReplicaRecord? FindRecord(FileId file) =>
        DiskFault.Guard(() => disk.Volume.Exists(paths.PathOf(file)) ? ReadRecord(paths.RecordPath(file)) : null);

    /// <summary>Reads a record's header. The block checksums may not be loaded.</summary>
    public ReplicaRecord? ReadRecord(string path)
    {
        using var record = RecordFile.Open(disk.Volume, path);
        return record?.Head;
    }

    public IVolumeFile OpenToRead(string path) =>
        disk.Volume.Open(path, FileMode.Open, FileAccess.Read, options: FileOptions.SequentialScan);

    /// <summary>Returns ENOENT for missing data. Throws EAGAIN if the disk is offline and may have it.</summary>
    public DiskFault Missing(string text)
    {
        disk.CheckLabel(Errno.TryAgain);
        return new DiskFault(Errno.NoEntry, text);
    }

    private StoredFile? TryOpen(string recordPath, string bytesPath, OpenId open)
    {
        IVolumeFile? handle = null;
        IVolumeFile? basis = null;
        RecordFile? record = null;
        try
        {
            handle = OpenToRead(bytesPath);
            record = RecordFile.Open(disk.Volume, recordPath);
            if (record is null || !record.TrySelect(open))
                return null;
            var head = record.Head;
            basis = head.Update is null ? null : OpenToRead(paths.PathOf(head.File));
            var pages = new PageSums(disk.Volume, paths.PagesPath(head.File));
            var stored = new StoredFile(handle, basis, pages, record, () => StillExists(head));
            if ((ulong)stored.Length > head.Size && HasJournal(recordPath))
                return null; // The first append began after the record was read.
            handle = basis = null;
            record = null;
            return stored;
        }
        catch (IOException missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        finally
        {
            handle?.Dispose();
            basis?.Dispose();
            record?.Dispose();
        }
    }

    private bool HasJournal(string path)
    {
        using var record = RecordFile.Open(disk.Volume, path);
        return record is { Journal.Exists: true };
    }

    /// <summary>Checks whether a version's bytes must still be on the disk, as a replica's are after appends.</summary>
    private bool StillExists(ReplicaRecord version) =>
        disk.IsUnsettled(version.File, version.Open)
        || (
            !disk.Updates.IsMerging(version.File)
            && DiskFault.Guard(() => ReadRecord(paths.RecordPath(version.File))) is { } kept
            && (kept.Open == version.Open || (kept.Stripe is null && kept.Extends(version)))
        );
}
