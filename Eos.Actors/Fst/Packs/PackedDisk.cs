using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>A disk that stores small replicas and stripes in packs, and all others as separate files.</summary>
/// <remarks>
/// A file that already has a separate file on this disk gets no item, and an item is converted to a separate file
/// before it is changed. The rules of <see cref="FolderDisk"/> thus apply to all but whole small files.
/// </remarks>
internal sealed class PackedDisk : IDisk, IDisposable
{
    private readonly FolderDisk _folder;
    private readonly int _itemBytes;
    private readonly PackLog _log;
    private readonly PackReader _items;
    private readonly PackMaintenance _maintenance;
    private readonly ConcurrentDictionary<(FileId, OpenId), bool> _uploading = new();

    /// <summary>Striped locks, held while a file is converted between item and separate file, or deleted.</summary>
    private readonly Lock[] _fileLocks = [.. Enumerable.Range(0, 64).Select(_ => new Lock())];
    private readonly Lock _stopping = new();
    private volatile bool _isAttached;

    /// <summary>The replica count at a clean shutdown, or null if there was none.</summary>
    private ulong? _replicasAtStop;

    /// <param name="itemBytes">The max size of a new item, in bytes. 0 disables packing.</param>
    public PackedDisk(FolderDisk folder, int itemBytes, PackLimits limits)
    {
        _folder = folder;
        _itemBytes = itemBytes;
        _log = new PackLog(folder, limits);
        _items = new PackReader(_log);
        _maintenance = new PackMaintenance(folder, _log, limits);
    }

    public FolderDisk Folder => _folder;

    public string Root => _folder.Root;

    public ulong Headroom
    {
        get => _folder.Headroom;
        set => _folder.Headroom = value;
    }

    IVolume IDisk.Volume => _folder.Volume;

    DraftOffers IDisk.Offers => _folder.Offers;

    FolderFills IDisk.Fills => _folder.Fills;

    IdleReplicas IDisk.Idle => _folder.Idle;

    private bool HasUnsettledItems => _log.Use(index => index.HasUnsettled);

    /// <summary>Called with the record of each item that is deleted.</summary>
    public Action<ReplicaRecord>? Deleting { get; init; }

    public void Attach(FsId id, string uuid, bool labelled)
    {
        ResetIfOffline(() => _folder.Attach(id, uuid, labelled));
        if (!_isAttached || !labelled)
            _log.Reset(isForGood: false);
        _isAttached = true;
        DiskFault.Guard(_log.Open);
    }

    /// <remarks>Also fails if the index is corrupt, so that the filesystem boots again.</remarks>
    void IDisk.CheckLabel()
    {
        ResetIfOffline(() => _folder.CheckLabel());
        _log.CheckIndex(Errno.InputOutput);
    }

    void IDisk.RunMaintenance()
    {
        try
        {
            DiskFault.Guard(_maintenance.Run);
        }
        finally
        {
            ((IDisk)_folder).RunMaintenance(); // This may free the space that the packs lack.
        }
    }

    ulong? IDisk.CountReplicas() => _folder.Census.Read() + _log.CountKept();

    /// <remarks>A rebuilt index may contain unsettled items whose markers are corrupt.</remarks>
    ulong? IDisk.TakeCleanStop() =>
        DiskFault.Guard(() =>
            _folder.CleanStop.ConsumeMarker() is { } replicas && !HasUnsettledItems ? replicas : (ulong?)null
        );

    void IDisk.NoteCleanStop(ulong replicas) => _replicasAtStop = replicas;

    public DiskSpace Space() => _folder.Space() with { Dead = (ulong)Math.Max(0, _log.DeadBytes) };

    public IResumableUpload Begin(FileId file, OpenId open, ulong reserve, ChecksumType sum) =>
        DiskFault.Guard(() => _items.FindRecord(file))?.Open == open
            ? throw new DiskFault(Errno.Stale, $"file {file} is already stored")
            : Begin(file, open, reserve, sum, () => _folder.Begin(file, open, reserve, sum));

    public IResumableUpload BeginAnew(FileId file, OpenId open, ulong reserve, ChecksumType sum)
    {
        _folder.Census.Invalidate();
        return Begin(file, open, reserve, sum, () => _folder.BeginAnew(file, open, reserve, sum));
    }

    public IInterruptedUpload? TakeInterrupted(FileId file, OpenId open) => _folder.TakeInterrupted(file, open);

    public void DropInterrupted(Instant since) => _folder.DropInterrupted(since);

    public IUpdate BeginUpdate(ReplicaRecord next, OpenId basis)
    {
        DiskFault.Guard(() => Unpack(next.File, basis));
        return _folder.BeginUpdate(next, basis);
    }

    public IUpdate BeginScratch(FileId file, OpenId open) => _folder.BeginScratch(file, open);

    public bool IsUnsettled(FileId file, OpenId open) =>
        DiskFault.Guard(() => _items.FindUnsettled(file, open)) is not null || _folder.IsUnsettled(file, open);

    public void Keep(FileId file, OpenId open)
    {
        if (!DiskFault.Guard(() => TryKeepItem(file, open)))
            _folder.Keep(file, open);
    }

    public void Discard(FileId file, OpenId open) =>
        DiskFault.Guard(() =>
        {
            lock (LockOf(file))
            {
                if (_items.FindUnsettled(file, open) is { } item)
                    _log.Use(index => _log.Drop(index, file, item.Place));
                _folder.Discard(file, open);
                SyncDrops([file]);
            }
        });

    public int Delete(IReadOnlyCollection<FileId> files) =>
        DiskFault.Guard(() =>
        {
            _folder.CheckLabel();
            var items = files.Where(DropItems).ToHashSet();
            // Skip files that were only items, to avoid listing and syncing their folders.
            var kept = _folder.Writer.Delete(files, file => !items.Contains(file) || _folder.Writer.HasFilesOf(file));
            SyncDrops(files);
            return Math.Min(files.Count, kept + items.Count);
        });

    public IStoredBytes Open(FileId file, OpenId open) =>
        DiskFault.Guard(() => _items.OpenForReading(file, open)) ?? _folder.Open(file, open);

    public IStoredBytes? OpenNewer(FileId file, uint generation)
    {
        var item = DiskFault.Guard(() => _items.OpenForReading(file));
        if (item?.Record.Generation > generation)
            return item;
        item?.Dispose();
        return _folder.OpenNewer(file, generation);
    }

    /// <remarks>Opening a small item reads all of it, so this opens it only once.</remarks>
    IStoredBytes IDisk.OpenCurrent(FileId file, OpenId open, uint generation)
    {
        var item = DiskFault.Guard(() => _items.OpenForReading(file));
        if (item?.Record.Generation > generation)
            return item;
        var newer = _folder.OpenNewer(file, generation);
        if (newer is null && item?.Record.Open == open)
            return item;
        item?.Dispose();
        return newer ?? Open(file, open);
    }

    (IByteSource Bytes, Instant Written)? IDisk.OpenBare(FileId file) =>
        DiskFault.Guard(() =>
            _items.FindBare(file) is { } bytes && Locate(file) is var (pack, _)
                ? (new BareItem(bytes), _folder.Volume.ChangedAt(pack))
                : ((IDisk)_folder).OpenBare(file)
        );

    bool IDisk.IsMerging(FileId file) => _folder.Updates.IsMerging(file);

    ReplicaRecord? IDisk.FindRecord(FileId file) =>
        DiskFault.Guard(() => _items.FindRecord(file)) ?? ((IDisk)_folder).FindRecord(file);

    IEnumerable<ReplicaRecord> IDisk.ListRecords(FileId after) =>
        PackedSurvey.Merge(
            ((IDisk)_folder).ListRecords(after),
            _items.ListKept(after).Select(record => record with { Blocks = null })
        );

    PendingUpdate? IDisk.FindPendingUpdate(FileId file) => ((IDisk)_folder).FindPendingUpdate(file);

    string? IDisk.DescribeItem(FileId file) =>
        DiskFault.Guard(() =>
            Locate(file) is var (pack, place)
                ? $"{Path.GetRelativePath(Root, pack)}@{place.Offset + place.Length - place.Size}"
                : null
        );

    List<ItemRun> IDisk.FindItems(IEnumerable<FileId> files) => DiskFault.Guard(() => ItemRun.Find(_log, files));

    public void Rewrite(ReplicaRecord record)
    {
        DiskFault.Guard(() => Unpack(record.File, record.Open));
        _folder.Rewrite(record);
    }

    public IEnumerable<FoundFolder> Survey() => SurveyInSteps().OfType<FoundFolder>();

    public IEnumerable<FoundFolder?> SurveyInSteps() =>
        _folder.CleanStop.TrackUnsettled(PackedSurvey.Of(_folder, _items));

    public void SetAside(string path) => _folder.SetAside(path);

    /// <summary>Returns the pack path and location of the file's committed item, or null if it has none.</summary>
    public (string Path, ItemPlace Place)? Locate(FileId file) =>
        _log.Use(index => index.Find(file)) is { } place && _log.Files.Find(place.Pack) is { } pack
            ? (_log.Files.PathOf(pack), place)
            : null;

    /// <summary>Closes the packs after the filesystem has stopped, and records a clean shutdown if possible.</summary>
    public void Dispose()
    {
        using var alone = _stopping.EnterScope();
        var replicas = _replicasAtStop;
        _replicasAtStop = null;
        _folder.Idle.Clear();
        try
        {
            var isSettled = replicas is not null && !HasUnsettledItems;
            _log.CloseIfIdle();
            if (isSettled && _log.IsIdle)
                _folder.CleanStop.Shutdown(replicas!.Value);
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            // The next start replays the packs, and queries the directories about unsettled items.
        }
        _log.Reset(isForGood: true);
    }

    /// <summary>Runs a label check. A missing label resets all state, as a different disk may follow.</summary>
    private void ResetIfOffline(Action look)
    {
        try
        {
            look();
        }
        catch (DiskFault away) when (away.Why is Errno.NoDevice or Errno.NoEntry)
        {
            _isAttached = false;
            _folder.CleanStop.Reset();
            _log.Reset(isForGood: false);
            throw;
        }
    }

    private IResumableUpload Begin(
        FileId file,
        OpenId open,
        ulong reserve,
        ChecksumType sum,
        Func<IResumableUpload> beginFile
    ) =>
        DiskFault.Guard(() =>
        {
            if (_items.FindUnsettled(file, open) is not null)
                throw new DiskFault(Errno.Busy, $"the upload of open {open} is already complete");
            if (_uploading.ContainsKey((file, open)))
                throw AlreadyWritingError(open);
            if (_itemBytes == 0 || reserve > (ulong)_itemBytes || _folder.Writer.HasFilesOf(file, open))
                return beginFile();
            if (_log.ReservedBytes <= (long)reserve)
                _folder.FreeSpace.Reserve(() => reserve, () => { });
            return _uploading.TryAdd((file, open), true)
                ? new PackedUpload(_log, _itemBytes, (int)reserve, sum, beginFile, () =>
                    _uploading.TryRemove((file, open), out _)
                )
                : throw AlreadyWritingError(open);
        });

    private static DiskFault AlreadyWritingError(OpenId open) =>
        new(Errno.Busy, $"open {open} is already being written");

    /// <summary>Finalizes an item. Returns false if any data is a separate file, which no item then hides.</summary>
    private bool TryKeepItem(FileId file, OpenId open)
    {
        lock (LockOf(file))
        {
            var unsettled = _items.FindUnsettled(file, open);
            if (unsettled is not null && !_folder.Writer.HasFilesOf(file, open))
            {
                // A power failure may bring the earlier item back. Readers and the sweep can distinguish versions, but
                // between two items of the same open they would pick the corrupt one.
                var earlier = _log.Use(index => _log.Keep(index, file, unsettled.Place));
                if (earlier is null || (_items.ReadRecord(file, earlier.Value)?.Open ?? open) == open)
                    SyncDrops([file]);
                return true;
            }
            if (unsettled is not null && !_folder.IsUnsettled(file, open))
                using (var item = _items.Open(unsettled))
                    _folder.Writer.Complete(item?.Record ?? throw Damaged(file), item.Bytes);
            if (!_folder.IsUnsettled(file, open))
            {
                SyncDrops([file]);
                return _items.FindRecord(file)?.Open == open;
            }

            _log.Use(index =>
            {
                foreach (var place in new[] { index.Find(file), unsettled?.Place }.OfType<ItemPlace>())
                    _log.Drop(index, file, place);
            });
            SyncDrops([file]);
            return false;
        }
    }

    /// <summary>Converts the committed item, if any, to a separate file. A crash may leave both.</summary>
    /// <param name="open">The expected version. An outdated item never overwrites a separate file.</param>
    private void Unpack(FileId file, OpenId open)
    {
        lock (LockOf(file))
        {
            using var item = _items.Open(file);
            if (item is not null && (item.Record.Open == open || ((IDisk)_folder).FindRecord(file) is null))
            {
                _folder.Writer.Complete(item.Record, item.Bytes, hasJournal: true);
                _folder.Writer.KeepDurably(file, item.Record.Open);
                _folder.PatchJournals.MarkDurable(file);
                _log.Use(index => _log.Drop(index, file, index.Find(file) ?? default));
            }
            SyncDrops([file]);
        }
    }

    /// <summary>Drops all items of a file. Returns true if one of them was committed.</summary>
    private bool DropItems(FileId file)
    {
        lock (LockOf(file))
        {
            if (Deleting is not null && _items.FindRecord(file) is { } record)
                Deleting(record);
            return _log.Use(index =>
            {
                var kept = index.Find(file);
                foreach (var place in index.UnsettledOf(file).Select(item => item.Place))
                    _log.Drop(index, file, place);
                if (kept is not null)
                    _log.Drop(index, file, kept.Value);
                return kept is not null;
            });
        }
    }

    /// <summary>Syncs drop markers. ENOSPC becomes EAGAIN: the disk is healthy and writes them later.</summary>
    private void SyncDrops(IEnumerable<FileId> files)
    {
        try
        {
            _log.SyncDrops(files);
        }
        catch (DiskFault full) when (full.Why == Errno.NoSpace)
        {
            throw new DiskFault(Errno.TryAgain, full.Message, full);
        }
    }

    private static DiskFault Damaged(FileId file) => new(Errno.NoEntry, $"the record of file {file} is damaged");

    private Lock LockOf(FileId file) => _fileLocks[file.Value % (ulong)_fileLocks.Length];

    private sealed class BareItem(byte[] bytes) : IByteSource
    {
        public int Read(Span<byte> into, long at)
        {
            var count = (int)Math.Clamp(bytes.Length - at, 0, into.Length);
            bytes.AsSpan((int)Math.Min(at, bytes.Length), count).CopyTo(into);
            return count;
        }

        public void Dispose() { }
    }
}
