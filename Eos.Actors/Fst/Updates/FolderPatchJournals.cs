using System.Collections.Concurrent;
using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Starts, finalizes and discards the updates that use the journal of a replica's record.</summary>
/// <remarks>
/// The data beyond a replica's committed length, its tail, belongs to the running update that has the claim, or to the
/// pending entry. A tail without either was never complete, so no client was told of it, and only such a tail is cut.
/// </remarks>
internal sealed class FolderPatchJournals(FolderDisk disk, FolderPaths paths)
{
    private const int MaxKnownDurable = 16_384;

    private readonly ConcurrentDictionary<FileId, PatchJournalClaim> _claims = new();

    /// <summary>The files whose names and roots this process has synced. Others may exist only in the cache.</summary>
    private readonly ConcurrentDictionary<FileId, bool> _durable = new();

    public bool IsClaimed(FileId file) => _claims.ContainsKey(file);

    public bool IsCurrent(FileId file, PatchJournalClaim claim) => FindClaim(file) == claim;

    public PatchJournalClaim? FindClaim(FileId file) => _claims.GetValueOrDefault(file);

    /// <summary>Claims a replica's journal and tail. Returns null if they are not available.</summary>
    public PatchJournalClaim? TryClaim(FileId file, OpenId open, OpenId basis)
    {
        using var alone = disk.Writer.LockOf(file).EnterScope();
        using var record = OpenToRead(file);
        var owner = _claims.GetValueOrDefault(file)?.Open ?? record?.Journal?.ReadPending()?.Record.Open;
        if (owner == open || disk.Volume.Exists(paths.PartPath(file, open)))
            throw new DiskFault(Errno.Busy, $"open {open} is already being written");
        if (owner is not null || record?.Head.Open != basis)
            return null;

        if (record.Journal is null or { NeedsCompaction: true })
            Compact(record.Whole);
        if (HasAbortedWrites(record))
            Trim(file);
        var free = record.Journal?.FreePosition ?? PatchJournal.FirstPosition;
        return _claims[file] = new PatchJournalClaim(disk, file, open, basis) { FreePosition = free };
    }

    /// <summary>Ends a claim, and removes what an incomplete update has written.</summary>
    public void Release(FileId file, PatchJournalClaim claim, bool isComplete)
    {
        using var alone = disk.Writer.LockOf(file).EnterScope();
        claim.Dispose();
        if (_claims.TryRemove(KeyValuePair.Create(file, claim)) && !isComplete)
            disk.Writer.Abandon(file, claim.Open);
    }

    /// <summary>Stops the running update of a replica that is about to be replaced. Needs the file's lock.</summary>
    public void Revoke(FileId file)
    {
        _durable.TryRemove(file, out _);
        if (_claims.TryRemove(file, out var claim))
            disk.CleanStop.NoteSettled(file, claim.Open);
    }

    public bool IsPending(FileId file, OpenId open)
    {
        using var record = OpenToRead(file);
        return record?.Journal?.ReadPending()?.Record.Open == open;
    }

    public bool HasPending(FileId file)
    {
        using var record = OpenToRead(file);
        return record?.Journal?.ReadPending() is not null;
    }

    /// <summary>Checks whether a sweep would find something to finalize or remove.</summary>
    public bool HasLeftovers(FileId file)
    {
        using var record = OpenToRead(file);
        return IsClaimed(file)
            || (record is not null && (record.Journal?.ReadPending() is not null || HasAbortedWrites(record)));
    }

    /// <summary>Checks for a tail or patches that belong to no update.</summary>
    public bool HasAbortedWrites(RecordFile record)
    {
        var file = record.Head.File;
        if (record.Journal is not { Exists: true } journal || IsClaimed(file) || journal.ReadPending() is not null)
            return false;
        try
        {
            using var data = disk.Reader.OpenToRead(paths.PathOf(file));
            return (ulong)data.Length > record.Head.Size || journal.HasExcess();
        }
        catch (FileNotFoundException)
        {
            return false;
        }
    }

    /// <summary>Finalizes an update. Returns false if it is not the pending one.</summary>
    public bool TryKeep(FileId file, OpenId open)
    {
        using var alone = disk.Writer.LockOf(file).EnterScope();
        if (!IsPending(file, open))
            return false;

        _claims.TryRemove(file, out _);
        using var record = OpenToWrite(file);
        var journal = record.Journal!;
        if (disk.DeferredMerges.Includes(file, open))
        {
            Change(file, journal.KeepUnmerged);
            return true;
        }

        var entry = journal.ReadPending()!;
        using var data = disk.Volume.Open(paths.PathOf(file), FileMode.Open, FileAccess.Write);
        disk.Updates.Merge(file, () => Change(file, () =>
            {
                CopyPatches(journal, entry, data);
                journal.KeepPending();
            }));
        Shrink(entry.Record, journal, data);
        return true;
    }

    /// <summary>Drops an update if it is the pending one, and then any writes that belong to no update.</summary>
    public void Discard(FileId file, OpenId open)
    {
        using var alone = disk.Writer.LockOf(file).EnterScope();
        if (IsPending(file, open))
        {
            _claims.TryRemove(file, out _);
            using var pending = OpenToWrite(file);
            Change(file, pending.Journal!.DropPending);
        }
        RemoveAbortedWrites(file);
    }

    /// <summary>Cuts a tail and patches that belong to no update. Needs the file's lock.</summary>
    public void RemoveAbortedWrites(FileId file)
    {
        using var record = OpenToRead(file);
        if (record is not null && HasAbortedWrites(record))
            Trim(file);
    }

    /// <summary>Throws EBUSY unless the record can be replaced by one without a journal. Needs the lock.</summary>
    public void PrepareRewrite(FileId file)
    {
        disk.DeferredMerges.Merge(file);
        RemoveAbortedWrites(file);
        if (HasLeftovers(file))
            throw new DiskFault(Errno.Busy, $"file {file} is being updated");
        Revoke(file);
    }

    /// <summary>
    /// Prepares for an upload to replace the replica. A repaired copy takes over the running or pending update, which
    /// may be committed at any time. Needs the file's lock.
    /// </summary>
    public void HandOver(FileId file, OpenId upload)
    {
        using var old = OpenToRead(file);
        var claim = _claims.GetValueOrDefault(file);
        var pending = old?.Journal?.ReadPending();
        var isUpdated = old is { Journal.Exists: true } && (claim is not null || pending is not null);
        using var copy = isUpdated ? RecordFile.Open(disk.Volume, paths.RecordPath(file, upload)) : null;
        if (copy is null || !IsSameVersion(old!.Head, copy.Head) || !disk.Volume.Exists(paths.PathOf(file)))
        {
            Revoke(file);
            return;
        }

        _durable.TryRemove(file, out _);
        claim?.NeedsOpen = true;
        CopyJournal(old.Journal!, copy.Whole);
        if (!disk.Volume.Exists(paths.PartPath(file, upload)))
            return; // An earlier attempt has renamed the data.

        var size = old.Head.Blocks!.BlockSize;
        var written = pending?.Overlay.Blocks.Select(block => new Patch((long)block * size, size, 0));
        CopyTail(copy.Head, written ?? claim!.Tail.All);
    }

    /// <summary>Opens a replica's record with a journal whose root is on stable storage. Needs the lock.</summary>
    public RecordFile OpenToWrite(FileId file)
    {
        var record = RecordFile.Open(disk.Volume, paths.RecordPath(file), FileAccess.ReadWrite);
        try
        {
            var journal = record?.Journal
                ?? throw new DiskFault(Errno.InputOutput, $"the record of file {file} is damaged");
            if (!journal.Exists || !_durable.ContainsKey(file))
            {
                disk.Volume.SyncFolder(paths.FolderOf(file));
                Change(file, journal.Sync);
                MarkDurable(file);
            }
            return record;
        }
        catch
        {
            record?.Dispose();
            throw;
        }
    }

    /// <summary>Records that a replica's names and the root of its journal have just been synced.</summary>
    public void MarkDurable(FileId file)
    {
        if (_durable.Count >= MaxKnownDurable)
            _durable.Clear();
        _durable[file] = true;
    }

    /// <summary>Runs writes and syncs. A failure drops the cached pages, which may never reach the disk.</summary>
    public void Change(FileId file, Action work)
    {
        try
        {
            work();
        }
        catch (IOException)
        {
            _durable.TryRemove(file, out _);
            disk.Volume.Forget(paths.RecordPath(file));
            disk.Volume.Forget(paths.PathOf(file));
            throw;
        }
    }

    private static bool IsSameVersion(ReplicaRecord one, ReplicaRecord other) =>
        (one.Open, one.Size, one.Checksum, one.Stripe) == (other.Open, other.Size, other.Checksum, other.Stripe);

    private RecordFile? OpenToRead(FileId file) => RecordFile.Open(disk.Volume, paths.RecordPath(file));

    private void CopyPatches(PatchJournal journal, PatchJournalEntry entry, IVolumeFile data)
    {
        var reserved = journal.CountReserved(entry);
        using (disk.FreeSpace.Hold(reserved))
        {
            if (reserved > 0)
                journal.File.SetLength(journal.File.Length - reserved);
            WritePatches(journal, entry, data);
        }
        if (entry.CutAt is not null || !entry.Patches.IsEmpty)
            data.SyncData();
    }

    private void WritePatches(PatchJournal journal, PatchJournalEntry entry, IVolumeFile data)
    {
        if (entry.CutAt is { } cut)
        {
            // Truncation frees the reserved space, which no upload may take.
            using var reserving = disk.FreeSpace.Lock.EnterScope();
            data.SetLength(cut);
            data.SetLength((long)entry.Record.Size);
            foreach (var patch in entry.Patches)
                data.Reserve(patch.Start, patch.Length);
        }
        journal.CopyPatches(entry.Patches, data);
    }

    private void Shrink(ReplicaRecord kept, PatchJournal journal, IVolumeFile data)
    {
        try
        {
            if ((ulong)data.Length > kept.Size) // A power cut has made this entry pending again, below a later tail.
                Trim(kept.File);
            journal.Trim();
            using var record = journal.NeedsCompaction ? OpenToRead(kept.File) : null;
            if (record is not null)
                Compact(record.Whole);
        }
        catch (IOException)
        {
            // The update is finalized. The next one tries again, and reports a full disk or repairs a damaged table.
        }
    }

    private void Compact(ReplicaRecord record)
    {
        disk.DeferredMerges.Merge(record.File);
        _durable.TryRemove(record.File, out _);
        disk.Volume.WriteFile(paths.RecordPath(record.File), PatchJournal.Create(record));
        MarkDurable(record.File);
    }

    private void Trim(FileId file)
    {
        using var record = OpenToWrite(file);
        using var data = disk.Volume.Open(paths.PathOf(file), FileMode.Open, FileAccess.Write);
        if ((ulong)data.Length >= record.Head.Size) // Patches may have reserved space beyond an unchanged length.
        {
            data.SetLength((long)record.Head.Size);
            Change(file, data.SyncData);
        }
        record.Journal!.Trim();
    }

    private void CopyJournal(PatchJournal from, ReplicaRecord copy)
    {
        var path = paths.RecordPath(copy.File, copy.Open);
        var fresh = path + FolderPaths.NewSuffix;
        var bytes = PatchJournal.Create(copy);
        using (var to = disk.Volume.Open(fresh, FileMode.Create, FileAccess.Write))
        {
            to.Write(bytes, 0);
            var journal = new PatchJournal(to, bytes.Length - PatchJournalRoot.Bytes);
            from.File.CopyTo(from.Start, from.File.Length - from.Start, to, journal.Start);
            RepairPatches(from.Unmerged, copy, journal);
            to.Sync();
        }
        disk.Volume.Move(fresh, path);
        disk.Volume.SyncFolder(paths.FolderOf(copy.File));
    }

    /// <summary>Takes the unmerged patches from a repaired copy, because the damage may have been in them.</summary>
    private void RepairPatches(ImmutableArray<Patch> patches, ReplicaRecord copy, PatchJournal journal)
    {
        var path = paths.PartPath(copy.File, copy.Open);
        if (patches.IsEmpty || !disk.Volume.Exists(path))
            return;

        using var data = disk.Reader.OpenToRead(path);
        foreach (var patch in patches)
            data.CopyTo(patch.Start, patch.Length, journal.File, journal.PatchesStart + patch.Position);
    }

    private void CopyTail(ReplicaRecord copy, IEnumerable<Patch> written)
    {
        using var from = disk.Reader.OpenToRead(paths.PathOf(copy.File));
        using var to = disk.Volume.Open(paths.PartPath(copy.File, copy.Open), FileMode.Open, FileAccess.Write);
        var end = (long)copy.Size;
        to.SetLength(end);
        to.SetLength(Math.Max(end, from.Length));
        foreach (var range in written)
        {
            var start = Math.Max(range.Start, end);
            from.CopyTo(start, range.End - start, to, start);
        }
        to.Sync();
    }
}
