using System.Diagnostics;
using Eos.Kernel;

namespace Eos.Kv;

/// <summary>Rows to write together, with the mark that they lead to.</summary>
/// <param name="Rows">In any order.</param>
/// <param name="Keep">It shall be on stable storage.</param>
internal sealed record StateFlush(List<ChangedRow> Rows, StateMark Mark, bool Keep);

/// <summary>What a writer tells, on its thread.</summary>
/// <param name="Written">A flush is in the file: readers that begin now see it.</param>
/// <param name="Kept">It is on stable storage.</param>
/// <param name="Disk">The disk refuses, or works again (null).</param>
/// <param name="Lost">The disk may have lost some of what was written since the last that was kept: the file must be
/// closed, and opened again once the disk works.</param>
/// <param name="Failed">The file can't be gone on with.</param>
internal sealed record StateWriterEvents(
    Action<StateFlush> Written,
    Action<StateMark> Kept,
    Action<Exception?> Disk,
    Action Lost,
    Action<Exception> Failed
);

/// <summary>
/// Writes to a state's file on a thread of its own: one transaction a flush. A full disk is asked again until it takes
/// the flush; nothing is skipped. Between flushes it gives free pages back, moves the write-ahead file into the
/// database, converts a file of an older format and does the jobs that others bring.
/// </summary>
/// <remarks>
/// After an fsync that failed nothing more is written on this connection: another one could succeed without the bytes
/// that were lost. SQLite's own checkpoints, the one on closing included, would do that and tell of no error, so all of
/// them are ordered here.
/// </remarks>
internal sealed class StateWriter : IDisposable
{
    private const int TidyPages = 256;

    /// <param name="GivenUp">Called instead of <paramref name="Work"/> being done to its end: the file is
    /// closed.</param>
    private sealed record Job(Action<SqliteFile> Work, Action<Exception> GivenUp);

    private readonly object _gate = new();
    private readonly StateSettings _settings;
    private readonly StateWriterEvents _events;
    private readonly string _file;
    private readonly Thread _thread;
    private readonly Queue<Job> _jobs = [];
    private readonly Queue<StateFlush> _flushes = [];
    private bool _closing;
    private Exception? _ended; // why nothing more is written
    private volatile bool _isLost;
    private volatile ChangeSpool? _spool;
    private int _longReaders;

    // the thread's own
    private readonly SqliteFile _db;
    private bool _untidy = true; // an earlier life may have left something
    private bool _isOld; // a part of the file is as an older format has it
    private bool? _hasLarge; // null: that is not known yet
    private bool _failing;

    public StateWriter(SqliteFile db, StateSettings settings, StateWriterEvents events)
    {
        _db = db;
        _file = db.Path;
        _settings = settings;
        _events = events;
        _isOld = StateConversion.IsUnderWay(db);
        _thread = new Thread(Run) { IsBackground = true, Name = "state-writer" };
        _thread.Start();
    }

    /// <summary>See <see cref="StateWriterEvents.Lost"/>.</summary>
    public bool IsLost => _isLost;

    /// <summary>Writes, in order.</summary>
    public void Write(StateFlush flush)
    {
        lock (_gate)
        {
            _flushes.Enqueue(flush);
            Monitor.Pulse(_gate);
        }
    }

    /// <summary>Does something with the connection between two flushes; again when the disk is full.</summary>
    /// <param name="givenUp">Called instead when the file is closed, or its disk fails, before that is done.</param>
    public void Do(Action<SqliteFile> work, Action<Exception> givenUp)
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

    /// <summary>
    /// Makes sure that what is in the file is on stable storage; <paramref name="done"/> is called when it is.
    /// </summary>
    /// <remarks>
    /// What a checkpoint has moved into the database is safe; the rest is in the write-ahead file. A commit could not
    /// do it: SQLite syncs nothing when no page changes. The database itself must not be opened here: closing it would
    /// end SQLite's locks.
    /// </remarks>
    public void Sync(Action done, Action<Exception> givenUp) =>
        Do(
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

    /// <summary>Tries to move the write-ahead file into the database, and calls back whatever the outcome.</summary>
    public void Checkpoint(Action done) =>
        Do(
            db =>
            {
                Checkpoint(db, from: 0);
                done();
            },
            _ => done()
        );

    /// <summary>Appends the rows of every flush that commits from now on to the spool; null ends that.</summary>
    public void SpoolTo(ChangeSpool? spool) => _spool = spool;

    /// <summary>While somebody reads for long, the write-ahead file is not waited for.</summary>
    public void LongReading(bool begins) =>
        _ = begins ? Interlocked.Increment(ref _longReaders) : Interlocked.Decrement(ref _longReaders);

    /// <summary>Writes what it was given, unless the disk refuses, and closes the file. May be called again.</summary>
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
                Guarded(db => Do(db, job));
            var hasWaiting = flush is not null || job is not null;
            if (_isOld && !(_failing && hasWaiting))
                Convert(Stopwatch.GetElapsedTime(begun));
            if (_untidy && !_failing)
                Guarded(Tidy);
        }
        Close();
    }

    /// <summary>
    /// Takes as long as the write before it took, so that neither waits for the other: writing is slow until this is
    /// done.
    /// </summary>
    private void Convert(TimeSpan time)
    {
        var begun = Stopwatch.GetTimestamp();
        do Guarded(ConvertPiece);
        while (_isOld && !_failing && !Volatile.Read(ref _closing) && Stopwatch.GetElapsedTime(begun) < time);
    }

    private void ConvertPiece(SqliteFile db)
    {
        var isOld = true;
        Transact(db, () => isOld = StateConversion.Step(db), keep: false);
        _isOld = isOld;
        _untidy = true;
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

    private bool HasWork => _flushes.Count > 0 || _jobs.Count > 0 || _untidy || _isOld;

    /// <summary>Does something that the disk may refuse.</summary>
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
            Undo(e);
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
        _untidy = true;
        if (flush.Keep)
            _events.Kept(flush.Mark);
        lock (_gate)
            _flushes.Dequeue();
        _events.Written(flush);
        Checkpoint(db, _settings.CheckpointAfter);
    }

    private void Do(SqliteFile db, Job job)
    {
        job.Work(db);
        lock (_gate)
            _jobs.Dequeue();
    }

    /// <param name="keep">The commit syncs the write-ahead file, and with it all commits before.</param>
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

    /// <summary>A new record costs one search instead of two, and so does each while all are small.</summary>
    private void Put(SqliteFile db, List<ChangedRow> rows)
    {
        if (!_isOld)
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

    /// <summary>Gives a piece of the free pages back to the file system when they outnumber the used ones.</summary>
    private void Tidy(SqliteFile db)
    {
        var free = db.Number("PRAGMA freelist_count");
        var pages = db.Number("PRAGMA page_count");
        var give = free - Math.Max(TidyPages, pages - free);
        if (give > 0)
            db.Run($"PRAGMA incremental_vacuum({Math.Min(give, TidyPages)})");
        _untidy = give > TidyPages;
        if (give > 0 && !_untidy)
            db.Run("PRAGMA wal_checkpoint(PASSIVE)");
    }

    /// <summary>All is committed already: when the disk is full, a later one moves it.</summary>
    /// <param name="from">Bytes of the write-ahead file from which on it is moved, on a disk with room.</param>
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
        catch (SqliteFailure e) when (IsPause(e)) { }
    }

    /// <summary>What can be tried again on the same connection: nothing that was written before is in doubt.</summary>
    private static bool IsPause(Exception failure) =>
        failure is SqliteFailure { IsFull: true } or SqliteFailure { IsBusy: true };

    private void Undo(Exception failure)
    {
        if (IsPause(failure) && IsRolledBack())
        {
            if (!_failing)
                _events.Disk(failure);
            _failing = true;
            return;
        }
        End(failure);
        if (!StateRefused.MayPass(failure))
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

    private bool IsRolledBack()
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

    /// <summary>Nothing more is written.</summary>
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

    /// <summary>What can't be moved into the database now is found in the write-ahead file by the next life.</summary>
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
