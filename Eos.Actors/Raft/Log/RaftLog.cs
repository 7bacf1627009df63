using System.ComponentModel;
using Eos.Kernel;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>
/// A Raft member's log on disk. A dedicated thread does all SQLite work. Queued writes share one transaction and one
/// fsync, and complete in order. After a disk error, the failed writes stay at the head of the queue and are retried,
/// so the log never has a gap. Failed reads are retried too. Callbacks run on the log's thread and must return quickly.
/// </summary>
/// <remarks>
/// A transaction whose fsync failed may or may not be on disk. The file is then reopened, which syncs its contents. If
/// it contains the transaction, the writes complete; otherwise they are repeated. Until then they stay together, and
/// new writes wait behind them.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RaftLog : IDisposable
{
    private const int CleanupStepSize = 256;

    private sealed record Write(Func<RaftLogRows, LogPosition> Apply, Action<LogPosition> Done);

    /// <summary>A transaction whose commit may have failed, with the resulting log state and write results.</summary>
    private sealed record UncertainCommit(RaftLogRows.LogBounds State, LogPosition[] Results);

    private sealed record LogReadRequest(LogIndex From, ulong MaxBytes, Action<RaftLogSlice> Found);

    private readonly object _gate = new();
    private readonly string _file;
    private readonly RaftLogIdentity _identity;
    private readonly RaftLogSettings _settings;
    private readonly Action<Exception?> _health;
    private readonly Thread _thread;
    private List<Write> _waiting = [];
    private readonly List<LogReadRequest> _queuedReads = [];
    private LogIndex _trimTo;
    private bool _closing;

    // Used only by the log's thread.
    private readonly List<Write> _group = [];
    private readonly List<LogReadRequest> _reads = [];
    private SqliteFile? _db;
    private RaftLogRows _rows;
    private UncertainCommit? _uncertain;
    private LogIndex _trimming;
    private bool _needsCleanup = true; // An earlier run may have left cleanup work.
    private bool _failing;
    private bool _broken;

    private RaftLog(
        string file,
        RaftLogIdentity identity,
        RaftLogSettings settings,
        Action<Exception?> health,
        SqliteFile db,
        RaftLogRows rows,
        RaftLogContents contents
    )
    {
        _file = file;
        _identity = identity;
        _settings = settings;
        _health = health;
        _db = db;
        _rows = rows;
        Contents = contents;
        _thread = new Thread(Run) { IsBackground = true, Name = "raft-log" };
        _thread.Start();
    }

    /// <summary>The contents of the file when it was opened.</summary>
    public RaftLogContents Contents { get; }

    /// <summary>Opens a member's log, or creates an empty one.</summary>
    /// <param name="create">False if the member is known to have had a log; a missing file is then an error.</param>
    /// <param name="health">
    /// Called once on a disk error, and with null on recovery. A <see cref="RaftLogRefused"/> or an
    /// <see cref="InvalidOperationException"/> is permanent: no further writes or callbacks follow.
    /// </param>
    /// <exception cref="RaftLogRefused">The file is torn, corrupt, in use or not this member's.</exception>
    public static RaftLog Open(
        string file,
        RaftLogIdentity identity,
        bool create,
        RaftLogSettings settings,
        Action<Exception?> health
    ) => Open(file, identity, create, settings, health, verify: false);

    /// <summary>Opens a member's log. If <paramref name="verify"/> is set, checks the whole file first.</summary>
    internal static RaftLog Open(
        string file,
        RaftLogIdentity identity,
        bool create,
        RaftLogSettings settings,
        Action<Exception?> health,
        bool verify
    )
    {
        var db = RaftLogFile.Open(file, identity, create, settings);
        try
        {
            var rows = new RaftLogRows(db);
            rows.Load();
            if (verify)
                rows.Verify();
            return new RaftLog(file, identity, settings, health, db, rows, rows.Contents());
        }
        catch (Exception e)
        {
            db.Dispose();
            if (e is SqliteFailure failure)
                throw RaftLogRefused.FromFailure(failure, file);
            throw;
        }
    }

    /// <summary>
    /// Stores a term, a vote and batches. <paramref name="stored"/> receives the end of the log once this write and all
    /// earlier ones are on stable storage.
    /// </summary>
    public void Store(Persist what, Action<LogPosition> stored) => Add(new Write(rows => rows.Put(what), stored));

    /// <summary>
    /// Records that a snapshot is about to replace the state, so that recovery can recognize a crash between the
    /// replacement and <see cref="StartAfter"/>.
    /// </summary>
    public void Expect(LogPosition snapshot, Action<LogPosition> done) =>
        Add(new Write(rows => rows.Expect(snapshot), done));

    /// <summary>
    /// Makes the log start after an installed snapshot. Later entries are kept only if the log contains that position.
    /// </summary>
    public void StartAfter(LogPosition position, TimeSpan logTime, Action<LogPosition> done) =>
        Add(new Write(rows => rows.StartAfter(position, logTime), done));

    /// <summary>Stores the last known log state of another member, or deletes it if <c>trace</c> is null.</summary>
    public void Trace(MemberId member, MemberTrace? trace) =>
        Add(new Write(rows => rows.Trace(member, trace), _ => { }));

    /// <summary>Schedules the removal of whole batches up to an index, in small steps alongside writes.</summary>
    public void Trim(LogIndex upTo)
    {
        lock (_gate)
        {
            _trimTo = LogIndex.Max(_trimTo, upTo);
            Monitor.Pulse(_gate);
        }
    }

    /// <summary>
    /// Reads batches from an index on; see <see cref="ReadLog"/>. Never completes if the log has failed permanently.
    /// </summary>
    public void Read(LogIndex from, ulong maxBytes, Action<RaftLogSlice> found)
    {
        lock (_gate)
        {
            _queuedReads.Add(new LogReadRequest(from, maxBytes, found));
            Monitor.Pulse(_gate);
        }
    }

    /// <summary>Stores the queued writes, unless the disk is failing, and closes the file.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _closing = true;
            Monitor.Pulse(_gate);
        }
        _thread.Join();
    }

    private void Add(Write write)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_closing, this);
            _waiting.Add(write);
            if (_waiting.Count == 1)
                Monitor.Pulse(_gate);
        }
    }

    private void Run()
    {
        while (WaitForWork())
        {
            var works = !_broken && StoreGroup();
            if (!_broken)
                works &= ServeReads();
            if (works)
                ReportRecovery();
            if (!_broken)
                continue;
            _group.Clear();
            _reads.Clear();
        }
        _db?.Dispose();
    }

    private bool WaitForWork()
    {
        lock (_gate)
        {
            if (_failing && !_broken && !_closing)
                Monitor.Wait(_gate, _settings.RetryInterval);
            while (_waiting.Count == 0 && _queuedReads.Count == 0 && (!_failing || _broken) && !HasCleanupWork)
            {
                if (_closing)
                    return false;
                Monitor.Wait(_gate);
            }
            if (_closing && (_failing || _broken))
                return false;
            if (_uncertain is null)
            {
                _group.AddRange(_waiting);
                _waiting.Clear();
            }
            _reads.AddRange(_queuedReads);
            _queuedReads.Clear();
            _needsCleanup |= _trimTo > _trimming;
            _trimming = _trimTo;
            return true;
        }
    }

    private bool HasCleanupWork => !_broken && !_closing && (_needsCleanup || _trimTo > _trimming);

    /// <summary>Stores the pending writes in one transaction. Returns true if none remain.</summary>
    private bool StoreGroup()
    {
        if (_group.Count == 0 && !_needsCleanup && !_failing)
            return true;
        if (!EnsureOpen())
            return false;
        var before = _rows.Current;
        var ends = new LogPosition[_group.Count];
        var untidy = false;
        try
        {
            _db!.Run("BEGIN IMMEDIATE");
            for (var i = 0; i < ends.Length; i++)
                ends[i] = _group[i].Apply(_rows);
            if (_needsCleanup)
                untidy = _rows.Trim(_trimming, CleanupStepSize) | _rows.Vacuum(CleanupStepSize);
            _uncertain = new UncertainCommit(_rows.Current, ends);
            _db.Run("COMMIT");
        }
        catch (Exception e)
        {
            Undo(e, before);
            return false;
        }
        _needsCleanup = untidy;
        CompleteWrites(ends);
        Checkpoint();
        return true;
    }

    private void CompleteWrites(LogPosition[] ends)
    {
        _uncertain = null;
        for (var i = 0; i < ends.Length; i++)
            _group[i].Done(ends[i]);
        _group.Clear();
    }

    /// <summary>Checkpoints if due. All writes are already durable, so errors are left to the next write.</summary>
    private void Checkpoint()
    {
        try
        {
            _rows.Checkpoint(_settings.CheckpointAfter, _needsCleanup);
        }
        catch (SqliteFailure failure)
        {
            if (!failure.IsFull)
                Close();
        }
    }

    /// <summary>Rolls back a failed transaction. After any error but a full disk, the file is reopened.</summary>
    private void Undo(Exception failure, RaftLogRows.LogBounds before)
    {
        _rows.RevertTo(before);
        try
        {
            if (_db is { InTransaction: true })
                _db.Run("ROLLBACK");
        }
        catch (SqliteFailure)
        {
            Close();
        }
        if (failure is not SqliteFailure { IsFull: true })
            Close();
        ReportFailure(failure);
    }

    private void ReportFailure(Exception failure)
    {
        _broken = !RaftLogRefused.IsTransient(failure);
        if (!_failing || _broken)
            _health(
                failure is SqliteFailure { IsDamage: true } damage ? RaftLogRefused.FromFailure(damage, _file) : failure
            );
        _failing = true;
    }

    private void ReportRecovery()
    {
        if (_failing)
            _health(null);
        _failing = false;
    }

    /// <summary>Abandons the connection, because a later fsync on it could succeed without the lost bytes.</summary>
    private void Close()
    {
        _db?.Abandon();
        _db = null;
    }

    /// <summary>Reopens the file if it is closed. Returns false if that fails.</summary>
    private bool EnsureOpen()
    {
        if (_db is not null)
            return true;
        try
        {
            Reopen();
            return true;
        }
        catch (Exception e)
        {
            ReportFailure(
                e is RaftLogRefused { InnerException: { } cause } && RaftLogRefused.IsTransient(cause) ? cause : e
            );
            return false;
        }
    }

    /// <summary>
    /// Reopens and syncs the file. Its contents must match the state either before or after the uncertain transaction.
    /// </summary>
    private void Reopen()
    {
        var db = RaftLogFile.Open(_file, _identity, create: false, _settings);
        try
        {
            var rows = new RaftLogRows(db);
            rows.Load();
            var isAsBefore = rows.Current.Agrees(_rows.Current);
            if (!isAsBefore && _uncertain?.State.Agrees(rows.Current) != true)
                throw RaftLogRefused.Damaged(
                    _file,
                    $"it ended at {_rows.Current.Last}, but ends at {rows.Current.Last} after being reopened"
                );
            _db = db;
            _rows = rows;
            if (!isAsBefore)
                CompleteWrites(_uncertain!.Results);
        }
        catch
        {
            if (_db is null)
                db.Abandon();
            throw;
        }
    }

    /// <summary>Serves pending reads, and returns true if none remain. Failed reads are retried in order.</summary>
    private bool ServeReads()
    {
        if (_reads.Count == 0)
            return true;
        if (!EnsureOpen())
            return false;
        var slices = new List<RaftLogSlice>();
        try
        {
            foreach (var q in _reads)
                slices.Add(_rows.Read(q.From, q.MaxBytes));
        }
        catch (Exception e)
        {
            Close();
            ReportFailure(e);
        }
        for (var i = 0; i < slices.Count; i++)
            _reads[i].Found(slices[i]);
        _reads.RemoveRange(0, slices.Count);
        return _reads.Count == 0;
    }
}
