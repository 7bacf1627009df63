using System.Buffers;
using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Starts updates, and finalizes those that don't use <see cref="FolderPatchJournals"/>.</summary>
/// <remarks>
/// A complete update has its changed blocks in <c>&lt;fid&gt;.&lt;client&gt;-&lt;n&gt;.part</c> and lists them in its
/// record. Finalizing it copies the blocks into the replica, replaces the replica's record, and removes both temporary
/// files. After a crash at any point, this can be repeated, and the new data is readable meanwhile. Until then,
/// <c>&lt;fid&gt;.&lt;client&gt;-&lt;n&gt;.room</c> reserves the space for new blocks and for those copied on write.
/// </remarks>
internal sealed class FolderUpdates(FolderDisk disk, FolderPaths paths)
{
    private readonly ConcurrentDictionary<FileId, bool> _merging = new();

    /// <summary>The updates that have temporary files. The sweep finds those of earlier runs.</summary>
    private readonly ConcurrentDictionary<(FileId File, OpenId Open), bool> _updates = new();

    public ICollection<(FileId File, OpenId Open)> Unsettled => _updates.Keys;

    public IUpdate Begin(ReplicaRecord next, OpenId basis)
    {
        var stored = disk.Open(next.File, basis);
        try
        {
            disk.CleanStop.NoteBegun(next.File, next.Open);
            if (stored.Head.Blocks is null)
                throw new InvalidOperationException(
                    $"cannot update file {next.File}: the replica has no block checksums"
                );
            var mayJournal = (ulong)stored.Length == stored.Head.Size;
            if (mayJournal && disk.PatchJournals.TryClaim(next.File, next.Open, basis) is { } claim)
                return new PatchingUpdate(disk, stored, next, claim);

            // This update reads its unchanged blocks from the data alone, and its record replaces the journal.
            disk.PatchJournals.TryKeep(next.File, basis);
            disk.DeferredMerges.Merge(next.File);
            var update = new FolderUpdate(disk, stored, next, paths.PartPath(next.File, next.Open));
            _updates.TryAdd((next.File, next.Open), true);
            return update;
        }
        catch
        {
            stored.Dispose();
            throw;
        }
    }

    public IUpdate BeginScratch(FileId file, OpenId open)
    {
        disk.Writer.MakeFolder(file);
        disk.CleanStop.NoteBegun(file, open);
        var record = new ReplicaRecord(file, default, open, 0, Checksum.None, default, Instant.Epoch, 0);
        var blocks = new BlockTable(BlockTable.UsualBlockSize, [], []);
        return new FolderUpdate(
            disk,
            new EmptyBasis(record with { Blocks = blocks }),
            record,
            paths.PartPath(file, open)
        )
        {
            IsScratch = true,
        };
    }

    public bool Has(FileId file) => disk.PatchJournals.IsClaimed(file) || HasPartFile(file);

    /// <summary>
    /// Checks for an update, also of an earlier run, that may have reserved the space for its merge. Cloning or linking
    /// the data would make the merge need more. Needs the file's lock.
    /// </summary>
    public bool AwaitsMerge(FileId file) =>
        HasPartFile(file) || disk.PatchJournals.HasPending(file) || disk.CleanStop.LeftoversOf([file]).Any();

    /// <summary>Checks whether a file's data is being changed, so that a checksum mismatch is no damage.</summary>
    public bool IsMerging(FileId file) => _merging.ContainsKey(file);

    /// <summary>Runs the change of a replica's data and then of its record. Needs the file's lock.</summary>
    public void Merge(FileId file, Action change)
    {
        _merging[file] = true;
        try
        {
            change();
        }
        finally
        {
            disk.Idle.Invalidate(file);
            _merging.TryRemove(file, out _);
        }
    }

    public void Forget(FileId file, OpenId open) => _updates.TryRemove((file, open), out _);

    /// <summary>Reserves more space for copying an update into the replica.</summary>
    /// <param name="held">The number of bytes already reserved.</param>
    /// <returns>The number of bytes that the file system cannot preallocate, and that must be free instead.</returns>
    public ulong ReserveSpace(ReplicaRecord update, long held, long more)
    {
        using var room = disk.Volume.Open(
            paths.ReservationPath(update.File, update.Open),
            FileMode.OpenOrCreate,
            FileAccess.Write
        );
        return room.Reserve(held, more) ? 0 : (ulong)(held + more);
    }

    public void ReleaseSpace(ReplicaRecord update)
    {
        var path = paths.ReservationPath(update.File, update.Open);
        if (!disk.Volume.Exists(path))
            return;

        using (var room = disk.Volume.Open(path, FileMode.Open, FileAccess.Write))
            room.SetLength(0); // XFS frees the blocks of a removed file only in the background.
        disk.Volume.Remove(path);
    }

    public void Keep(ReplicaRecord record)
    {
        _updates.TryAdd((record.File, record.Open), true);
        lock (disk.Writer.LockOf(record.File))
        {
            var kept = disk.Reader.ReadRecord(paths.RecordPath(record.File));
            if (kept is null || kept.Generation < record.Generation) // Otherwise this or a later update is applied.
            {
                disk.PatchJournals.Revoke(record.File);
                Merge(record.File, () =>
                {
                    CopyChanges(record);
                    disk.Volume.WriteFile(
                        paths.RecordPath(record.File),
                        ReplicaRecordWire.Write(record with { Update = null })
                    );
                });
            }
            // Remove the record before the part file, which alone looks like an interrupted upload.
            disk.Volume.Remove(paths.ReservationPath(record.File, record.Open));
            disk.Volume.Remove(paths.RecordPath(record.File, record.Open));
            disk.Volume.Remove(paths.PartPath(record.File, record.Open));
            Forget(record.File, record.Open);
        }
    }

    private bool HasPartFile(FileId file) => !_updates.IsEmpty && _updates.Any(update => update.Key.File == file);

    /// <summary>Truncates the replica, and transfers the reserved space to it before an upload can take it.</summary>
    private void TransferReservation(ReplicaRecord record, IVolumeFile to)
    {
        var runs = record.Update!.Runs;
        var size = record.Blocks!.BlockSize;
        lock (disk.FreeSpace.Lock)
        {
            ReleaseSpace(record);
            if (to.Length > record.Update.BasisEnd)
                to.SetLength(record.Update.BasisEnd);
            for (var run = 0; run < runs.Length; run += 2)
            {
                var start = (long)runs[run] * size;
                to.Reserve(start, Math.Min((long)runs[run + 1] * size, (long)record.Size - start));
            }
        }
    }

    private void CopyChanges(ReplicaRecord record)
    {
        var path = paths.PathOf(record.File);
        var update = record.Update!;
        using var from = disk.Reader.OpenToRead(paths.PartPath(record.File, record.Open));
        using var to = disk.Volume.Open(path, FileMode.Open, FileAccess.Write);
        using var pages = new PageSums(disk.Volume, paths.PagesPath(record.File));
        var size = record.Blocks!.BlockSize;
        var buffer = ArrayPool<byte>.Shared.Rent(size);
        try
        {
            using (disk.FreeSpace.Hold(update.Written.Sum(block => to.PrepareOverwrite(block * size, size))))
            {
                TransferReservation(record, to);
                foreach (var block in update.Written) // Unwritten ranges stay sparse.
                    if (Copy(from, to, block * size, buffer.AsSpan(0, size)) == BlockTable.UsualBlockSize)
                        pages.Add(block, buffer);
            }
            to.SetLength((long)record.Size);
            to.Sync();
        }
        catch (IOException)
        {
            disk.Volume.Forget(path); // Drop cached pages, or a rewrite of the same data may be lost silently.
            throw;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Copies one block and returns its length. The data remains in the buffer.</summary>
    private static int Copy(IVolumeFile from, IVolumeFile to, long start, Span<byte> buffer)
    {
        for (var at = 0; at < buffer.Length; )
        {
            var read = from.Read(buffer[at..], start + at);
            if (read == 0)
                return at;
            to.Write(buffer.Slice(at, read), start + at);
            at += read;
        }
        return buffer.Length;
    }

    /// <summary>The empty replica on which a scratch update is based.</summary>
    private sealed class EmptyBasis(ReplicaRecord record) : IStoredBytes
    {
        public ReplicaRecord Record => record;

        public long Length => 0;

        public int Read(Span<byte> into, long offset) => 0;

        public int ReadUnchecked(Span<byte> into, long offset) => 0;

        public void Dispose() { }
    }
}
