using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Appends frames to a disk's packs and maintains their index. Queued frames share one write and one sync. Thread-safe.
/// </summary>
/// <remarks>
/// An item takes effect once it is stored. A marker takes effect at once, and is written with the next batch. No file
/// is open before the first use or after <see cref="CloseIfIdle"/>, so that an idle disk can be unmounted.
/// </remarks>
internal sealed class PackLog
{
    private readonly FolderDisk _disk;
    private readonly PackLimits _limits;
    private readonly PackWriter _writer;
    private readonly PackRecovery _recovery;
    private readonly PackBallast _ballast;

    /// <summary>Held while a batch is written. Must be acquired before <see cref="_stateLock"/>.</summary>
    private readonly Lock _writeLock = new();

    private readonly Lock _stateLock = new();
    private readonly List<PackFrame> _marks = [];
    private readonly Queue<PendingItem> _items = [];

    /// <summary>The files that have an unwritten drop marker.</summary>
    private readonly HashSet<FileId> _dropping = [];
    private PackIndex? _index;
    private volatile string? _indexDamage;
    private bool _isDraining;
    private bool _isStopped;
    private ulong _keptWhenClosed;

    public PackLog(FolderDisk disk, PackLimits limits)
    {
        _disk = disk;
        _limits = limits;
        Files = new PackFiles(disk);
        _ballast = new PackBallast(disk, Path.Combine(Files.Folder, "ballast"), limits.BatchBytes);
        _recovery = new PackRecovery(disk, Files);
        _writer = new PackWriter(disk, Files, limits, () => Use(index => index.Position.Pack));
    }

    public PackFiles Files { get; }

    /// <inheritdoc cref="PackWriter.ReservedBytes"/>
    public long ReservedBytes => _writer.ReservedBytes;

    /// <summary>Whether all files are closed and no work is pending.</summary>
    public bool IsIdle => Volatile.Read(ref _index) is null;

    /// <summary>The bytes of deleted or obsolete data in the packs, as of the last batch.</summary>
    public long DeadBytes { get; private set; }

    /// <summary>A counter that increases with each use of the index.</summary>
    public long Uses { get; private set; }

    /// <summary>Returns the number of committed items, without reopening an idle disk.</summary>
    public ulong CountKept()
    {
        lock (_stateLock)
            return _index?.CountKept() ?? _keptWhenClosed;
    }

    /// <summary>Runs a callback with exclusive index access, which calls like <see cref="Keep"/> need.</summary>
    public T Use<T>(Func<PackIndex, T> use)
    {
        lock (_stateLock)
        {
            if (_isStopped)
                throw new DiskFault(Errno.NoDevice, $"the filesystem on {_disk.Root} has stopped");
            CheckIndex();
            Uses++;
            try
            {
                return use(_index ?? Load(fromScratch: false));
            }
            catch (DiskFault fault) when (fault.IsDamage || (_index is not null && fault.Why == Errno.NoEntry))
            {
                _disk.CheckLabel(Errno.TryAgain);
                _index?.Dispose();
                _index = null;
                _indexDamage = fault.Message;
                throw new DiskFault(Errno.TryAgain, $"the pack index will be rebuilt: {fault.Message}", fault);
            }
        }
    }

    /// <summary>Throws <c>why</c> if the index is corrupt, until <see cref="Open"/> rebuilds it.</summary>
    public void CheckIndex(Errno why = Errno.TryAgain)
    {
        if (_indexDamage is { } damage)
            throw new DiskFault(why, $"the pack index will be rebuilt: {damage}");
    }

    /// <summary>Loads the index, or rebuilds it from all packs. This can be slow, so it is meant for boot.</summary>
    public void Open()
    {
        lock (_writeLock)
            lock (_stateLock)
            {
                try
                {
                    Use(PackScrub.VerifyAtBoot);
                }
                catch (DiskFault) when (_indexDamage is not null && !_isStopped)
                {
                    _writer.Seal(); // A restored pack may be renumbered to come after the current one.
                    Load(fromScratch: true);
                    _indexDamage = null;
                }
            }
    }

    public void Use(Action<PackIndex> use) =>
        Use(index =>
        {
            use(index);
            return 0;
        });

    /// <summary>Makes the item at the given location the file's replica.</summary>
    /// <returns>The location of the item that it replaces, if any.</returns>
    public ItemPlace? Keep(PackIndex index, FileId file, ItemPlace place)
    {
        var earlier = index.Find(file);
        index.Keep(file, place);
        QueueMarker(PackFrame.ToKeep(file, place, earlier));
        _disk.Idle.Invalidate(file);
        return earlier;
    }

    public void Drop(PackIndex index, FileId file, ItemPlace place)
    {
        index.Drop(file, place);
        QueueMarker(PackFrame.ToDrop(file, place));
        _disk.Idle.Invalidate(file);
    }

    /// <summary>Queues a marker from a pack that is being compacted to be written again.</summary>
    public void Carry(PackFrame mark) => _marks.Add(mark with { IsCarried = true });

    /// <summary>Appends an item. Completes when the item is durable and indexed as unsettled.</summary>
    public async Task AppendAsync(PackFrame item, OpenId open, DiskLane lane)
    {
        var waiting = new PendingItem(item, open);
        var (leads, isCrowded) = await lane.Express.RunAsync(() => DiskFault.Guard(() => Use(Enqueue)));
        if (leads)
            _ = DrainAsync(lane.Express, isCrowded); // Clients may join any batch.
        await waiting.Done.Task;

        (bool, bool) Enqueue(PackIndex index)
        {
            _items.Enqueue(waiting);
            var isFirst = !_isDraining;
            _isDraining = true;
            return (isFirst, index.HasUnsettled);
        }
    }

    /// <summary>Appends items on the caller's thread, and returns their locations.</summary>
    /// <param name="open">The items' open, or null for copies made by a compaction.</param>
    public ItemPlace[] Append(IEnumerable<PackFrame> items, OpenId? open)
    {
        var all = items.Select(item => new PendingItem(item, open)).ToList();
        Use(_ => all.ForEach(_items.Enqueue));
        while (all.Exists(item => !item.Done.Task.IsCompleted))
            WriteBatch();
        return
        [
            .. all.Select(item => item.Done.Task.Exception is { } failed ? throw failed.InnerException! : item.Place),
        ];
    }

    /// <summary>Writes all pending markers to stable storage.</summary>
    public void Sync()
    {
        lock (_writeLock)
            if (Use(_ => _marks.Count > 0) && WriteBatch() is { } failure)
                throw failure;
    }

    /// <summary>Writes the pending markers if any of them drops an item of these files.</summary>
    public void SyncDrops(IEnumerable<FileId> files)
    {
        if (Use(_ => _dropping.Count > 0 && files.Any(_dropping.Contains)))
            Sync();
    }

    /// <summary>Stores the index, so that the next start need not replay the frames written so far.</summary>
    public void StoreIndex()
    {
        lock (_writeLock)
            Use(index =>
            {
                Sync();
                if (index.Changes == 0)
                    return;
                _disk.CheckLabel();
                _ballast.RunOrRelease(index.Store);
                DeadBytes = index.DeadBytes;
            });
    }

    /// <inheritdoc cref="PackBallast.Reserve"/>
    public void ReserveBallast()
    {
        lock (_writeLock)
            if (Files.Last is not null)
                _ballast.Reserve();
    }

    /// <summary>Checks whether a pack is closed to appends. If <c>ends</c> is true, closes it first.</summary>
    public bool IsClosed(uint pack, bool ends)
    {
        lock (_writeLock)
        {
            if (_writer.Current == pack && ends)
                _writer.Seal();
            return _writer.Current != pack;
        }
    }

    /// <summary>Stores the index and closes all files, unless an item is queued.</summary>
    public void CloseIfIdle()
    {
        lock (_writeLock)
            lock (_stateLock)
            {
                if (_index is null || _items.Count > 0)
                    return;
                StoreIndex();
                Close();
            }
    }

    /// <summary>Discards all unsaved state, because the disk is offline or was replaced.</summary>
    /// <param name="isForGood">Whether all later uses fail.</param>
    public void Reset(bool isForGood)
    {
        lock (_writeLock)
            lock (_stateLock)
            {
                _isStopped |= isForGood;
                _writer.Seal();
                Close();
                _marks.Clear();
                _dropping.Clear();
                while (_items.TryDequeue(out var item))
                    item.Done.SetException(
                        new DiskFault(Errno.NoDevice, $"the filesystem on {_disk.Root} has stopped")
                    );
            }
    }

    private void Close()
    {
        _writer.Close();
        Files.Close();
        _keptWhenClosed = CountKept();
        _index?.Dispose();
        _index = null;
    }

    /// <summary>Loads or rebuilds the index, and reapplies the pending markers.</summary>
    private PackIndex Load(bool fromScratch)
    {
        var index = _recovery.Load(fromScratch, _marks);
        DeadBytes = index.DeadBytes;
        return _index = index;
    }

    private void QueueMarker(PackFrame mark)
    {
        _marks.Add(mark);
        if (mark.Dropped is not null)
            _dropping.Add(mark.File);
    }

    /// <summary>
    /// Writes batches until the queue is empty. A single upload is written on its own thread. Under load, the loop
    /// yields first, so that ready work can add its items to the batch. It never waits for more.
    /// </summary>
    private async Task DrainAsync(DiskLane lane, bool isCrowded)
    {
        for (var hasMore = true; hasMore; isCrowded = true)
        {
            if (isCrowded)
                await Task.Yield();
            hasMore = false;
            await lane.RunAsync(() => Drain(out hasMore)).AsTask().WhenEndedAsync();
        }
    }

    private void Drain(out bool hasMore)
    {
        var failure = WriteBatch();
        lock (_stateLock)
            hasMore = _isDraining = _items.Count > 0;
        if (failure is not null)
            throw failure; // The items have their error. This one counts against the disk.
    }

    /// <summary>Writes all markers and the next items. Returns the error if the markers are unwritten.</summary>
    private DiskFault? WriteBatch()
    {
        lock (_writeLock)
        {
            var (marks, items) = TakeBatch();
            if (items.Count == 0)
                return marks.Count == 0 ? null : TryWrite(marks, items);
            if (TryWrite(marks, items) is not { } failure)
            {
                items.ForEach(item => item.Done.SetResult());
                return null;
            }
            items.ForEach(item => item.Done.SetException(new DiskFault(failure.Why, failure.Message, failure)));
            return failure.Why == Errno.NoSpace && marks.Count > 0 ? TryWrite(marks, []) : failure;
        }
    }

    private (List<PackFrame> Marks, List<PendingItem> Items) TakeBatch()
    {
        lock (_stateLock)
        {
            var items = new List<PendingItem>();
            for (var length = 0L; length < _limits.BatchBytes && _items.TryPeek(out var next); length += next.Length)
            {
                // Do not mix kinds: compaction copies may use the headroom, but uploads may not.
                if (items.Count > 0 && next.Frame.Kind != items[0].Frame.Kind)
                    break;
                items.Add(_items.Dequeue());
            }
            return ([.. _marks], items);
        }
    }

    /// <param name="marks">A prefix of the pending markers.</param>
    private DiskFault? TryWrite(List<PackFrame> marks, List<PendingItem> items)
    {
        List<PackFrame> frames = [.. marks, .. items.Select(item => item.Frame)];
        ItemPlace[] places = [];
        (PackName Pack, long End) planned = default;
        try
        {
            if (items is [{ Frame.Kind: FrameKind.Item }, ..])
                _writer.ReserveSpace(frames);
            else
                _ballast.RunOrRelease(() => _writer.ReserveSpace(frames));
            places = _writer.Plan(frames)[marks.Count..];
            planned = _writer.PlanEnd(frames);
            _writer.Append(frames);
            Use(index =>
            {
                index.Advance(planned.Pack, planned.End, FrameCounts.Of(frames));
                Apply(index, marks, items.Zip(places));
            });
            return null;
        }
        catch (Exception failure)
        {
            // The batch may have reached the disk despite the error.
            lock (_stateLock)
            {
                foreach (var (item, place) in items.Zip(places))
                    QueueMarker(PackFrame.ToDrop(item.Frame.File, place));
                if (Files.Find(planned.Pack.Number) is not null)
                    _index?.Extend(planned.Pack, planned.End, new FrameCounts(items.Count, 0));
            }
            return DiskFault.From(failure);
        }
    }

    private void Apply(PackIndex index, List<PackFrame> marks, IEnumerable<(PendingItem, ItemPlace)> items)
    {
        foreach (var (item, place) in items)
        {
            item.Place = place;
            if (item.Open is { } open)
                index.Add(new UnsettledItem(item.Frame.File, open, place));
        }
        DeadBytes = index.DeadBytes;
        _marks.RemoveRange(0, marks.Count);
        if (_dropping.Count == 0)
            return;
        _dropping.Clear();
        _dropping.UnionWith(_marks.Where(mark => mark.Dropped is not null).Select(mark => mark.File));
    }

    private sealed record PendingItem(PackFrame Frame, OpenId? Open)
    {
        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ItemPlace Place { get; set; }

        public int Length => Frame.Length;
    }
}
