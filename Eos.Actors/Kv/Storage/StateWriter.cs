using System.Diagnostics;
using Eos.Kernel;

namespace Eos.Kv;

/// <summary>The rows to write in one transaction, with their resulting mark.</summary>
/// <param name="Rows">The rows, in any order.</param>
/// <param name="Keep">Whether to sync the transaction.</param>
internal sealed record StateFlush(List<ChangedRow> Rows, StateMark Mark, bool Keep);

/// <summary>The callbacks of a state writer, called on its thread.</summary>
/// <param name="Written">A flush is committed and visible to new readers.</param>
/// <param name="Kept">A flush is durable.</param>
/// <param name="Disk">Receives a disk error, or null when the disk works again.</param>
/// <param name="Lost">
/// Writes since the last sync may be lost. The file must be closed, and reopened once the disk works.
/// </param>
/// <param name="Failed">The file is permanently unusable.</param>
internal sealed record StateWriterEvents(
    Action<StateFlush> Written,
    Action<StateMark> Kept,
    Action<Exception?> Disk,
    Action Lost,
    Action<Exception> Failed
);

/// <summary>
/// Writes to a state file on its own thread, one transaction per flush. On a full disk, a flush is retried until it
/// succeeds. Between flushes, the thread releases free pages, checkpoints the WAL, converts older formats and runs
/// queued jobs.
/// </summary>
/// <remarks>
/// After a failed fsync, nothing more is written on the connection, because a later fsync could succeed without the
/// lost data. SQLite's automatic checkpoints, including the one on close, would do so silently, so this class runs all
/// checkpoints itself.
/// </remarks>
internal sealed class StateWriter : IDisposable
{
    private const int PagesPerVacuum = 256;

    /// <param name="GivenUp">Called if the file is closed before <paramref name="Work"/> completes.</param>
    private sealed record Job(Action<SqliteFile> Work, Action<Exception> GivenUp);

    private readonly object _gate = new();
    private readonly StateSettings _settings;
    private readonly StateWriterEvents _events;
    private readonly string _file;
    private readonly Thread _thread;
    private readonly Queue<Job> _jobs = [];
    private readonly Queue<StateFlush> _flushes = [];
    private bool _closing;
    private Exception? _ended; // The error that stopped all writing.
    private volatile bool _isLost;
    private volatile ChangeSpool? _spool;
    private int _longReaders;

    // Used only by the writer thread.
    private readonly SqliteFile _db;
    private bool _mayHaveFreePages = true; // An earlier run may have left free pages.
    private bool _isConverting; // Part of the file is still in an older format.
    private bool? _hasLarge; // Null until known.
    private bool _failing;

    public StateWriter(SqliteFile db, StateSettings settings, StateWriterEvents events)
    {
        _db = db;
        _file = db.Path;
        _settings = settings;
        _events = events;
        _isConverting = StateConversion.IsInProgress(db);
        _thread = new Thread(Run) { IsBackground = true, Name = "state-writer" };
        _thread.Start();
    }

    /// <summary>Whether unsynced writes may be lost; see <see cref="StateWriterEvents.Lost"/>.</summary>
    public bool IsLost => _isLost;

    /// <summary>Queues a flush. Flushes are written in order.</summary>
    public void Write(StateFlush flush)
    {
        lock (_gate)
        {
            _flushes.Enqueue(flush);
            Monitor.Pulse(_gate);
        }
    }

    /// <summary>Runs a job on the connection between flushes, retrying while the disk is full.</summary>
    /// <param name="givenUp">Called if the file is closed or the disk fails before the job completes.</param>
    public void RunJob(Action<SqliteFile> work, Action<Exception> givenUp)
    {
        Exception? ended;
        lock (_gate)
        {
            ended = _ended;
            if (ended is null)
                _jobs.Enqueue(new Job(work, givenUp));
            Monitor.Pulse(_gate);
        }
        if (ended is not null)
            givenUp(ended);
    }

    /// <summary>Makes all committed data durable, then calls <paramref name="done"/>.</summary>
    /// <remarks>
    /// Checkpointed data is already durable, so only the WAL is synced. An empty commit would not do, as SQLite syncs
    /// only if a page changes. This method must not open the database file: closing it would release SQLite's locks.
    /// </remarks>
    public void Sync(Action done, Action<Exception> givenUp) =>
        RunJob(
            _ =>
            {
                var wal = _file + "-wal";
                using (var handle = File.OpenHandle(wal, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite))
                    StableStorage.FlushFile(handle, wal);
                StableStorage.FlushFolder(Path.GetDirectoryName(_file)!);
                done();
            },
            givenUp
        );

    /// <summary>Attempts a WAL checkpoint, and calls back whatever the outcome.</summary>
    public void Checkpoint(Action done) =>
        RunJob(
            db =>
            {
                Checkpoint(db, from: 0);
                done();
            },
            _ => done()
        );

    /// <summary>Appends the rows of all later flushes to the spool. Pass null to stop.</summary>
    public void SpoolTo(ChangeSpool? spool) => _spool = spool;

    /// <summary>Registers the start or end of a long read, during which checkpoints do not wait for readers.</summary>
    public void TrackLongRead(bool begins) =>
        _ = begins ? Interlocked.Increment(ref _longReaders) : Interlocked.Decrement(ref _longReaders);

    /// <summary>Writes the queued flushes, unless the disk fails, and closes the file. It is idempotent.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _closing = true;
            Monitor.Pulse(_gate);
        }
        _thread.Join();
    }

    private void Run()
    {
        while (Take(out var flush, out var job))
        {
            var begun = Stopwatch.GetTimestamp();
            if (flush is not null)
                Guarded(db => Write(db, flush));
            else if (job is not null)
                Guarded(db => RunJob(db, job));
            var hasWaiting = flush is not null || job is not null;
            if (_isConverting && !(_failing && hasWaiting))
                Convert(Stopwatch.GetElapsedTime(begun));
            if (_mayHaveFreePages && !_failing)
                Guarded(ReleaseFreePages);
        }
        Close();
    }

    /// <summary>
    /// Converts for as long as the last write took, so that neither starves. Writes are slow until the conversion ends.
    /// </summary>
    private void Convert(TimeSpan time)
    {
        var begun = Stopwatch.GetTimestamp();
        do Guarded(ConvertPiece);
        while (_isConverting && !_failing && !Volatile.Read(ref _closing) && Stopwatch.GetElapsedTime(begun) < time);
    }

    private void ConvertPiece(SqliteFile db)
    {
        var isOld = true;
        Transact(db, () => isOld = StateConversion.Step(db), keep: false);
        _isConverting = isOld;
        _mayHaveFreePages = true;
        Checkpoint(db, _settings.CheckpointAfter);
    }

    private bool Take(out StateFlush? flush, out Job? job)
    {
        lock (_gate)
        {
            if (_failing && !_closing)
                Monitor.Wait(_gate, _settings.RetryInterval);
            while (!_closing && (_ended is not null || !HasWork))
                Monitor.Wait(_gate);
            job = null;
            if (!_flushes.TryPeek(out flush))
                _jobs.TryPeek(out job);
            return !_closing || (flush is not null && !_failing && _ended is null);
        }
    }

    private bool HasWork => _flushes.Count > 0 || _jobs.Count > 0 || _mayHaveFreePages || _isConverting;

    /// <summary>Runs work on the connection and handles disk errors.</summary>
    private void Guarded(Action<SqliteFile> work)
    {
        if (_ended is not null)
            return;
        try
        {
            work(_db);
        }
        catch (Exception e)
        {
            HandleError(e);
            return;
        }
        if (_failing)
            _events.Disk(null);
        _failing = false;
    }

    private void Write(SqliteFile db, StateFlush flush)
    {
        Transact(
            db,
            () =>
            {
                Put(db, flush.Rows);
                flush.Mark.Save(db);
            },
            flush.Keep
        );
        _spool?.Append(flush.Rows);
        _mayHaveFreePages = true;
        if (flush.Keep)
            _events.Kept(flush.Mark);
        lock (_gate)
            _flushes.Dequeue();
        _events.Written(flush);
        Checkpoint(db, _settings.CheckpointAfter);
    }

    private void RunJob(SqliteFile db, Job job)
    {
        job.Work(db);
        lock (_gate)
            _jobs.Dequeue();
    }

    /// <param name="keep">Whether the commit syncs the WAL, and with it all earlier commits.</param>
    private static void Transact(SqliteFile db, Action work, bool keep)
    {
        if (keep)
            db.Run("PRAGMA synchronous = FULL");
        db.Run("BEGIN IMMEDIATE");
        work();
        db.Run("COMMIT");
        if (keep)
            db.Run("PRAGMA synchronous = NORMAL");
    }

    /// <summary>Writes the rows. New rows need one search instead of two, as do all while none is large.</summary>
    private void Put(SqliteFile db, List<ChangedRow> rows)
    {
        if (!_isConverting)
            _hasLarge ??= StateTables.HasLarge(db);
        rows.Sort();
        foreach (var (key, value, isNew) in rows)
        {
            if (value is null)
            {
                StateTables.Delete(db, key);
                continue;
            }
            if (!StateTables.IsSmall(key, value))
                _hasLarge = true;
            if (isNew || _hasLarge == false)
                StateTables.PutInOwnTable(db, key, value);
            else
                StateTables.Put(db, key, value);
        }
    }

    /// <summary>Returns some free pages to the file system if they outnumber the used ones.</summary>
    private void ReleaseFreePages(SqliteFile db)
    {
        var free = db.Number("PRAGMA freelist_count");
        var pages = db.Number("PRAGMA page_count");
        var give = free - Math.Max(PagesPerVacuum, pages - free);
        if (give > 0)
            db.Run($"PRAGMA incremental_vacuum({Math.Min(give, PagesPerVacuum)})");
        _mayHaveFreePages = give > PagesPerVacuum;
        if (give > 0 && !_mayHaveFreePages)
            db.Run("PRAGMA wal_checkpoint(PASSIVE)");
    }

    /// <summary>Runs a checkpoint if due. On a full disk it can wait, as all data is already committed.</summary>
    /// <param name="from">The WAL size threshold in bytes, if there is enough free space.</param>
    private void Checkpoint(SqliteFile db, long from)
    {
        var wal = new FileInfo(_file + "-wal");
        if (!wal.Exists || !db.IsCheckpointDue(wal.Length, from))
            return;
        try
        {
            db.Run(
                Volatile.Read(ref _longReaders) == 0
                    ? "PRAGMA wal_checkpoint(TRUNCATE)"
                    : "PRAGMA wal_checkpoint(PASSIVE)"
            );
        }
        catch (SqliteFailure e) when (IsRetryable(e)) { }
    }

    /// <summary>Checks whether the error leaves earlier writes intact, so that the same connection can retry.</summary>
    private static bool IsRetryable(Exception failure) =>
        failure is SqliteFailure { IsFull: true } or SqliteFailure { IsBusy: true };

    private void HandleError(Exception failure)
    {
        if (IsRetryable(failure) && TryRollBack())
        {
            if (!_failing)
                _events.Disk(failure);
            _failing = true;
            return;
        }
        End(failure);
        if (!StateRefused.IsTransient(failure))
        {
            _events.Failed(failure is SqliteFailure damage ? StateRefused.FromFailure(damage, _file) : failure);
            return;
        }
        if (!_failing)
            _events.Disk(failure);
        _failing = true;
        _isLost = true;
        _events.Lost();
    }

    private bool TryRollBack()
    {
        try
        {
            if (_db.InTransaction)
                _db.Run("ROLLBACK");
            _db.Run("PRAGMA synchronous = NORMAL");
            return true;
        }
        catch (SqliteFailure)
        {
            return false;
        }
    }

    /// <summary>Stops all writing and fails the queued jobs.</summary>
    private void End(Exception why)
    {
        Job[] jobs;
        lock (_gate)
        {
            _ended ??= why;
            jobs = [.. _jobs];
            _jobs.Clear();
        }
        foreach (var job in jobs)
            job.GivenUp(why);
    }

    /// <summary>Checkpoints and closes the file. If the checkpoint fails, the next run reads the WAL.</summary>
    private void Close()
    {
        var isMoved = false;
        if (!_failing)
            Guarded(db => isMoved = db.Number("PRAGMA wal_checkpoint(TRUNCATE)") == 0);
        End(new IOException($"{_file} is closed"));
        if (isMoved)
            _db.Dispose();
        else
            _db.Abandon();
    }
}
