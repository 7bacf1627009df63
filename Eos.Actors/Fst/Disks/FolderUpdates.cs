using System.Buffers;
using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Changes replicas in place.</summary>
/// <remarks>
/// An update that is complete has its changed blocks in <c>&lt;fid&gt;.&lt;client&gt;-&lt;n&gt;.part</c> and says in
/// its record which they are. Keeping it copies them into the file's bytes, replaces the file's record, and removes
/// both. A crash at any point leaves enough to do it again, and to read the new bytes meanwhile. Until
/// then <c>&lt;fid&gt;.&lt;client&gt;-&lt;n&gt;.room</c> holds the space that the file's bytes will grow by.
/// </remarks>
internal sealed class FolderUpdates(FolderDisk disk, FolderPaths paths)
{
    /// <summary>Held while blocks are copied into a file's bytes.</summary>
    private readonly Lock[] _copying = [.. Enumerable.Range(0, 64).Select(_ => new Lock())];

    /// <summary>Updates that have files here. Those of earlier runs are found by the sweep.</summary>
    private readonly ConcurrentDictionary<(FileId File, OpenId Open), bool> _updates = new();

    public ICollection<(FileId File, OpenId Open)> Unsettled => _updates.Keys;

    public IUpdate Begin(ReplicaRecord next, OpenId basis)
    {
        var stored = disk.Open(next.File, basis);
        try
        {
            disk.Stop.NoteBegun(next.File, next.Open);
            var blocks = stored.Record.Blocks ?? throw new InvalidOperationException("its blocks have no checksums");
            var update = new FolderUpdate(disk, stored, blocks, next, paths.PartPath(next.File, next.Open));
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
        disk.Stop.NoteBegun(file, open);
        var record = new ReplicaRecord(file, default, open, 0, Checksum.None, default, Instant.Epoch, 0);
        var blocks = new BlockTable(BlockTable.UsualBlockSize, [], []);
        return new FolderUpdate(disk, new NoBytes(record), blocks, record, paths.PartPath(file, open))
        {
            IsScratch = true,
        };
    }

    public bool Has(FileId file) => !_updates.IsEmpty && _updates.Any(update => update.Key.File == file);

    public void Forget(FileId file, OpenId open) => _updates.TryRemove((file, open), out _);

    /// <summary>Adds to the space that is held for copying an update into the file's bytes.</summary>
    /// <param name="held">Bytes that are held already.</param>
    /// <returns>Bytes that the file system can't hold, so that they have to be free.</returns>
    public ulong HoldRoom(ReplicaRecord update, long held, int more)
    {
        using var room = disk.Volume.Open(
            paths.RoomPath(update.File, update.Open),
            FileMode.OpenOrCreate,
            FileAccess.Write
        );
        return room.Reserve(held, more) ? 0 : (ulong)(held + more);
    }

    public void Keep(ReplicaRecord record)
    {
        _updates.TryAdd((record.File, record.Open), true);
        lock (_copying[record.File.Value % (ulong)_copying.Length])
        {
            var kept = disk.Reader.ReadRecord(paths.RecordPath(record.File));
            if (kept is null || kept.Generation < record.Generation) // else it is done, or a later one is
            {
                CopyChanges(record);
                lock (disk.Writer.LockOf(record.File))
                {
                    if (kept is not null && !disk.Volume.Exists(paths.RecordPath(record.File)))
                    {
                        disk.Volume.Remove(paths.PagesPath(record.File));
                        throw new DiskFault(Errno.NoEntry, $"file {record.File} was deleted while it was updated");
                    }
                    disk.Volume.WriteFile(
                        paths.RecordPath(record.File),
                        ReplicaRecordWire.Write(record with { Update = null })
                    );
                }
            }
            // the other one alone is what an upload leaves that was cut off
            disk.Volume.Remove(paths.RoomPath(record.File, record.Open));
            disk.Volume.Remove(paths.RecordPath(record.File, record.Open));
            disk.Volume.Remove(paths.PartPath(record.File, record.Open));
            Forget(record.File, record.Open);
        }
    }

    /// <summary>The space that was held passes to the file's bytes, before an upload can take it.</summary>
    private void HandOverRoom(ReplicaRecord record, IVolumeFile to)
    {
        var runs = record.Update!.Runs;
        var size = record.Blocks!.BlockSize;
        lock (disk.Free.Lock)
        {
            disk.Volume.Remove(paths.RoomPath(record.File, record.Open));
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
            if (to.Length > update.BasisEnd)
                to.SetLength(update.BasisEnd);
            HandOverRoom(record, to);
            foreach (var block in update.Written) // where nobody wrote, the file grows by zeros that take no room
                if (Copy(from, to, block * size, buffer.AsSpan(0, size)) == BlockTable.UsualBlockSize)
                    pages.Add(block, buffer);
            to.SetLength((long)record.Size);
            to.Sync();
        }
        catch (IOException)
        {
            disk.Volume.Forget(path); // else the same bytes, written there again, may be lost without an error
            throw;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Returns how many bytes there were; they stay in the buffer.</summary>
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

    /// <summary>What a file has before anything is written.</summary>
    private sealed class NoBytes(ReplicaRecord record) : IStoredBytes
    {
        public ReplicaRecord Record => record;

        public long Length => 0;

        public int Read(Span<byte> into, long offset) => 0;

        public int ReadUnchecked(Span<byte> into, long offset) => 0;

        public void Dispose() { }
    }
}
