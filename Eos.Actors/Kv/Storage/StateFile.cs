using System.Diagnostics;
using Eos.Kernel;
using Eos.Raft;

namespace Eos.Kv;

/// <summary>The cluster that a state belongs to.</summary>
/// <param name="Founders">The founding members, used only if the file has no membership.</param>
internal sealed record StateOrigin(string Cluster, Membership Founders);

/// <summary>The callbacks of a state file.</summary>
/// <param name="Kept">Called on the writer's thread when a mark is durable.</param>
/// <param name="Wake">Called on the writer's thread when <see cref="StateFile.FlushIfDue"/> has work.</param>
/// <param name="Owner">Receives disk errors.</param>
internal sealed record StateFileEvents(Action<StateMark> Kept, Action Wake, IStateMachineOwner Owner);

/// <summary>
/// A write-behind store on a SQLite file. Changes are buffered in memory, and a <see cref="StateWriter"/> writes whole
/// batches with their resulting mark, each row only once. Reads check memory, then the file. One thread uses it,
/// calling <see cref="Seal"/> after each batch and <see cref="FlushIfDue"/> between rounds. Others read through
/// <see cref="Views"/>.
/// </summary>
internal sealed class StateFile : IKvStore, IDisposable
{
    /// <summary>
    /// The multiple of the backlog limits that may accumulate during a flush while clients slow down.
    /// </summary>
    private const double BacklogFactor = 4;

    private readonly string _file;
    private readonly StateMark _opened;
    private readonly StateSettings _settings;
    private readonly Action<StateMark> _kept;
    private readonly Action _wake;
    private readonly List<(LogIndex UpTo, Action Done)> _awaited = [];
    private readonly StateReader _reader;
    private readonly StateRowCache _rows;

    private StateFlush? _writing;
    private StateFlush? _done; // Set by the writer thread.
    private StateMark _sealed;
    private StateMark _written;
    private StateMark? _syncRequested;
    private StateMark? _durable; // Set by the writer thread.
    private Replay _backlog; // Applied since the current flush began.
    private Replay _flushBacklog; // Included in the current flush.
    private long _changes; // Rows changed since the last batch ended.
    private long _bytesSinceSync;
    private long _syncedAt = Stopwatch.GetTimestamp();
    private long _sealedAt;

    private StateFile(SqliteFile db, StateSettings settings, StateFileEvents events)
    {
        _file = db.Path;
        _settings = settings;
        _kept = events.Kept;
        _wake = events.Wake;
        _opened = _sealed = _written = StateMark.Load(db);
        Mark = _sealed.Machine;
        Checksums = PageChecksums.Of(db);
        _reader = new StateReader(StateDatabase.OpenReader(db.Path, settings, settings.PageCacheBytes));
        try
        {
            Views = new StateViews(db.Path, settings);
        }
        catch
        {
            _reader.Dispose();
            throw;
        }
        _rows = new StateRowCache(_reader, settings.CacheBytes) { FileIsEmpty = Mark.Digest.Rows == 0 };
        var writerEvents = new StateWriterEvents(
            OnWritten,
            OnDurable,
            events.Owner.Disk,
            events.Wake,
            events.Owner.Failed
        );
        Writer = new StateWriter(db, settings, writerEvents);
    }

    public KvMark Mark { get; private set; }

    /// <summary>The mark at the end of the last complete batch.</summary>
    public StateMark Sealed => _sealed;

    /// <summary>The log position up to which the file is known to be durable.</summary>
    public LogPosition DurablePosition => (Volatile.Read(ref _durable) ?? _opened).Position;

    /// <summary>
    /// Whether writes after <see cref="DurablePosition"/> may be lost. If so, the file may only be closed.
    /// </summary>
    public bool IsLost => Writer.IsLost;

    public bool IsClosed { get; private set; }

    public StateWriter Writer { get; }

    public StateViews Views { get; }

    public PageChecksums Checksums { get; }

    /// <summary>Opens or creates the state file, in constant time.</summary>
    /// <exception cref="StateRefused">The file is truncated, corrupt or from another cluster.</exception>
    public static StateFile Open(string file, StateOrigin origin, StateSettings settings, StateFileEvents events)
    {
        var db = StateDatabase.OpenWriter(file, origin, settings);
        try
        {
            return new StateFile(db, settings, events);
        }
        catch (Exception e)
        {
            db.Abandon();
            if (e is SqliteFailure failure)
                throw StateRefused.FromFailure(failure, file);
            throw;
        }
    }

    public ReadOnlyMemory<byte>? Get(ReadOnlySpan<byte> key) =>
        _rows.Get(key) is { } value ? value : default(ReadOnlyMemory<byte>?);

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Set(key, value.ToArray());

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _rows.MarkAbsent(key);
        Put(key, value);
    }

    public void Delete(ReadOnlySpan<byte> key) => Set(key, null);

    public IEnumerable<KvRow> Range(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> until) => _rows.Range(from, until);

    public void Commit(KvMark mark) => Mark = mark;

    /// <summary>Marks a batch as fully applied, so that its changes may be flushed.</summary>
    public void Seal(LogBatch batch)
    {
        if (_sealed == _written)
            _sealedAt = Stopwatch.GetTimestamp();
        _sealed = new StateMark(batch.Position, batch.LogTime, batch.Membership ?? _sealed.Membership, Mark);
        _backlog += new Replay(_changes, batch.Payload.Length);
        _changes = 0;
        Views.Seal();
    }

    /// <summary>
    /// Whether the unwritten rows or the replay after a crash exceed their limit, so that applying must pause or
    /// clients must slow down.
    /// </summary>
    public bool IsBehind => ExceedsBacklog(_rows.ChangedBytes + _rows.WritingBytes, _backlog + _flushBacklog, 1);

    /// <summary>
    /// Whether the backlog since the current flush began is so large that nothing may be applied. This happens if the
    /// disk fails or clients don't slow down.
    /// </summary>
    public bool IsFull => ExceedsBacklog(_rows.ChangedBytes, _backlog, BacklogFactor);

    /// <summary>
    /// The time until the next flush is due, or null to wait until woken or until an entry is applied.
    /// </summary>
    public TimeSpan? TimeUntilFlush
    {
        get
        {
            if (_writing is not null)
                return Volatile.Read(ref _done) is null ? null : TimeSpan.Zero;
            if (_awaited.Count > 0)
                return TimeSpan.Zero;
            var due = TimeSpan.MaxValue;
            if (_sealed != _written)
                due = _settings.FlushInterval - Stopwatch.GetElapsedTime(_sealedAt);
            if (_syncRequested?.Position != _sealed.Position && _sealed.Position.Index > LogIndex.None)
            {
                var keep = _settings.Keep.Interval - Stopwatch.GetElapsedTime(_syncedAt);
                if (keep < due)
                    due = keep;
            }
            return due == TimeSpan.MaxValue ? null
                : due > TimeSpan.Zero ? due
                : TimeSpan.Zero;
        }
    }

    /// <summary>
    /// Retires a finished flush, starts the next if due, and trims the cache. Call it between rounds, at a batch
    /// boundary.
    /// </summary>
    public void FlushIfDue()
    {
        _reader.Release();
        if (_writing is not null && Volatile.Read(ref _done) is { } done)
            Retire(done);
        NotifyWaiters();
        var isDue =
            _awaited.Count > 0 || TimeUntilFlush == TimeSpan.Zero || ExceedsBacklog(_rows.ChangedBytes, _backlog, 0.5);
        if (_writing is null && isDue)
            Flush(IsSyncDue);
        _rows.Evict();
    }

    /// <summary>Calls back, on the owning thread, once all complete batches are in the file.</summary>
    public void WhenWritten(Action done) => _awaited.Add((_sealed.Position.Index, done));

    /// <summary>Removes and returns the pending <see cref="WhenWritten"/> callbacks.</summary>
    public IReadOnlyList<Action> TakeAwaited()
    {
        Action[] awaited = [.. _awaited.Select(a => a.Done)];
        _awaited.Clear();
        return awaited;
    }

    public StateFigures Figures() =>
        new(
            _sealed.Info(),
            Volatile.Read(ref _durable)?.Info(),
            Mark.Digest.ToString(),
            Mark.Digest.Rows,
            _rows.Bytes,
            _rows.ChangedBytes + _rows.WritingBytes,
            SizeOf(_file),
            SizeOf(_file + "-wal"),
            SizeOf(_file + "-export")
        );

    /// <summary>Flushes and syncs all complete batches, unless the disk fails, and then closes the file.</summary>
    public void Close()
    {
        Views.Dispose(); // The last flush may be queued behind another, which views do not allow for.
        _reader.Release();
        if (_syncRequested?.Position != _sealed.Position)
            Flush(keep: true);
        Dispose();
    }

    /// <summary>Closes the file without a final flush.</summary>
    public void Dispose()
    {
        IsClosed = true;
        Views.Dispose();
        _reader.Dispose();
        Writer.Dispose();
    }

    /// <summary>Checks whether the backlog has reached a multiple of its limits.</summary>
    private bool ExceedsBacklog(long rows, Replay behind, double times) =>
        rows >= _settings.BehindBytes * times
        || behind.Changes >= _settings.Replay.Changes * times
        || behind.LogBytes >= _settings.Replay.LogBytes * times;

    private void Set(ReadOnlySpan<byte> key, byte[]? value)
    {
        _changes++;
        Views.Set(_rows.Set(key, value).Key, value);
    }

    private bool IsSyncDue =>
        _sealed.Position.Index - (_syncRequested?.Position.Index ?? LogIndex.None) >= _settings.Keep.Entries
        || _bytesSinceSync + _rows.ChangedBytes >= _settings.Keep.Bytes
        || Stopwatch.GetElapsedTime(_syncedAt) >= _settings.Keep.Interval;

    private void Flush(bool keep)
    {
        _bytesSinceSync += _rows.ChangedBytes;
        _flushBacklog = _backlog;
        _backlog = default;
        _writing = new StateFlush(_rows.TakeChanged(), _sealed, keep);
        Views.BeginFlush();
        Writer.Write(_writing);
        if (!keep)
            return;
        _syncRequested = _sealed;
        _bytesSinceSync = 0;
        _syncedAt = Stopwatch.GetTimestamp();
    }

    private void Retire(StateFlush done)
    {
        _writing = null;
        _done = null;
        _written = done.Mark;
        _flushBacklog = default;
        Views.EndFlush();
        _rows.Written();
        _rows.FileIsEmpty = done.Mark.Machine.Digest.Rows == 0;
    }

    private void OnWritten(StateFlush flush)
    {
        Volatile.Write(ref _done, flush);
        _wake();
    }

    private void OnDurable(StateMark mark)
    {
        Volatile.Write(ref _durable, mark);
        _kept(mark);
    }

    private void NotifyWaiters()
    {
        var told = _awaited.Where(a => a.UpTo <= _written.Position.Index).ToList();
        if (told.Count == 0)
            return;
        _awaited.RemoveAll(told.Contains);
        foreach (var (_, done) in told)
            done();
    }

    private static long SizeOf(string file) => new FileInfo(file) is { Exists: true } info ? info.Length : 0;
}
