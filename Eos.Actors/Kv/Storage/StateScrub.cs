using Eos.Kernel;

namespace Eos.Kv;

/// <summary>
/// Reads all rows from the disk in the background and verifies the state's digest. Pages without a checksum get one. It
/// runs in short steps on the background thread, so snapshots and checkpoints need not wait. Damage throws an exception
/// on that thread.
/// </summary>
internal sealed class StateScrub : IDisposable
{
    private const long BytesPerStep = 1 << 20;

    private readonly string _file;
    private readonly StateSettings _settings;
    private readonly StateWorker _errands;
    private readonly Func<StateWriter> _writer;
    private readonly Timer _timer;
    private Pass? _pass;

    /// <param name="writer">Returns the file's current writer.</param>
    public StateScrub(string file, StateSettings settings, StateWorker errands, Func<StateWriter> writer)
    {
        _file = file;
        _settings = settings;
        _errands = errands;
        _writer = writer;
        var interval = settings.ScrubInterval;
        _timer = new Timer(
            _ => Start(),
            null,
            interval < settings.ScrubDelay ? interval : settings.ScrubDelay,
            interval
        );
    }

    /// <summary>Starts a pass, unless one is running. May be called on any thread.</summary>
    public void Start() => _errands.Run(Begin);

    /// <summary>Ends the running pass and starts another. May be called on any thread.</summary>
    public void Restart()
    {
        _errands.Run(Cancel);
        Start();
    }

    /// <summary>Cancels the running pass, if any, and restarts it after the current background task.</summary>
    public void Postpone()
    {
        if (_pass is not null)
            Start();
        Cancel();
    }

    /// <summary>Ends the running pass and closes its connection.</summary>
    public void Cancel()
    {
        if (_pass is not { } pass)
            return;
        _pass = null;
        pass.Rows.Dispose();
        pass.Db.Dispose();
        pass.Writer.TrackLongRead(begins: false);
    }

    /// <summary>Call this after the background thread has stopped.</summary>
    public void Dispose()
    {
        _timer.Dispose();
        Cancel();
    }

    private void Begin()
    {
        var writer = _writer();
        if (_pass is not null || writer.IsLost)
            return;

        var db = StateDatabase.OpenReader(_file, _settings, BytesPerStep);
        var pass = _pass = new Pass(db, writer, Read(db).GetEnumerator());
        writer.TrackLongRead(begins: true);
        Step(pass);
    }

    private static IEnumerable<KvRow> Read(SqliteFile db)
    {
        PageChecksums.Of(db).DropCache();
        db.Run("BEGIN");
        StateDatabase.Identify(db, cluster: null);
        foreach (var row in StateMaintenance.ReadVerified(db, StateMark.Load(db), () => false))
            yield return row;
    }

    private void Step(Pass pass)
    {
        if (_pass != pass)
            return;

        var hasMore = false;
        try
        {
            // Recovery from a failed sync needs exclusive access to the file.
            hasMore = !pass.Writer.IsLost && Advance(pass.Rows);
        }
        finally
        {
            if (hasMore)
                _errands.Run(() => Step(pass));
            else
                Cancel();
        }
    }

    private static bool Advance(IEnumerator<KvRow> rows)
    {
        for (var bytes = 0L; bytes < BytesPerStep; bytes += DeletionBudget.SizeOf(rows.Current))
            if (!rows.MoveNext())
                return false;
        return true;
    }

    private sealed record Pass(SqliteFile Db, StateWriter Writer, IEnumerator<KvRow> Rows);
}
