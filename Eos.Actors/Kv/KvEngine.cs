using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.ExceptionServices;
using Eos.Kernel;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Kv;

/// <summary>
/// Runs the state machine of a Raft member on one thread. In each round, the thread applies queued batches and then
/// starts the queries whose log index is applied. A query waits at most one round for batches that it does not depend
/// on.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class KvEngine : IStateMachine
{
    private const int BatchesPerRound = 64;
    private const long BytesPerRound = 1 << 20;

    private sealed record Batch(LogBatch What, IReadOnlyList<ISubmission>? Own);

    private readonly object _gate = new();
    private readonly Queue<Batch> _batches = [];
    private int _ownBatches; // The queued batches that this member proposed.
    private readonly List<QueuedQuery> _newReads = [];
    private readonly Queue<Action> _actions = [];
    private bool _closing;

    private readonly IStateMachineOwner _owner;
    private readonly string _file;
    private readonly StateOrigin _origin;
    private readonly StateSettings _settings;
    private readonly StateWorker _worker;
    private readonly QueryRunner _queries;
    private readonly StateExport _export;
    private readonly StateImport _import;
    private readonly SnapshotErrors _snapshotErrors;
    private readonly StateScrub _scrub;
    private readonly DigestRing _digests;
    private readonly Thread _thread;

    // Used only by the engine thread.
    private readonly List<Batch> _round = [];
    private readonly List<QueuedQuery> _waiting = [];
    private readonly DelayedResponses _answers = new();
    private volatile StateFile _state; // Replaced while background tasks are paused.
    private KvMachine _machine;
    private LogIndex _applied;
    private LogIndex _rebuildsUntil;

    private KvEngine(
        string file,
        StateOrigin origin,
        StateSettings settings,
        ulong digestInterval,
        IStateMachineOwner owner
    )
    {
        _file = Path.GetFullPath(file);
        _origin = origin;
        _settings = settings;
        _owner = owner;
        _digests = new DigestRing(digestInterval);
        _worker = new StateWorker(OnBackgroundError, "state-errands", threads: 1);
        _export = new StateExport(_file, origin.Cluster, settings, _worker, owner.Kept);
        _import = new StateImport(_file, origin.Cluster, settings);
        _snapshotErrors = new SnapshotErrors(_file, owner, settings.SnapshotHold);
        try
        {
            (_state, _machine, _applied) = OpenState();
            _export.Clean();
            _import.Clean(_applied);
            StateCompaction.Clean(_file);
        }
        catch
        {
            _worker.Dispose();
            throw;
        }
        _scrub = new StateScrub(_file, settings, _worker, () => _state.Writer);
        _queries = new QueryRunner(Enqueue, e => Post(() => ExceptionDispatchInfo.Throw(e)));
        Opened = _state.Sealed.Info();
        _thread = new Thread(Run) { IsBackground = true, Name = "kv-engine" };
        _thread.Start();
    }

    public SnapshotInfo Opened { get; }

    /// <summary>Opens or creates the state file.</summary>
    /// <param name="initial">The founding members, used only if the file has no membership.</param>
    /// <param name="digestInterval">Members compare digests at log indexes that are multiples of this.</param>
    /// <exception cref="StateRefused">The file is truncated, corrupt or from another cluster.</exception>
    public static KvEngine Open(
        string file,
        string cluster,
        Membership initial,
        StateSettings settings,
        ulong digestInterval,
        IStateMachineOwner owner
    ) => new(file, new StateOrigin(cluster, initial), settings, digestInterval, owner);

    public void Apply(LogBatch batch, IReadOnlyList<ISubmission>? own)
    {
        lock (_gate)
        {
            _batches.Enqueue(new Batch(batch, own));
            if (own is not null)
                _ownBatches++;
            Monitor.Pulse(_gate);
        }
    }

    public void Read(
        LogIndex at,
        TimeSpan logTime,
        IReadOnlyList<IReading> readings,
        Func<bool> current,
        Action<IReadOnlyList<IReading>> stale
    ) => Enqueue(new QueuedQuery(at, logTime, readings, current, stale));

    public string? DigestAt(LogIndex index) => _digests.At(index);

    /// <summary>
    /// Stops after the current round and writes all applied entries to the file. Pending requests get no response.
    /// </summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _closing = true;
            Monitor.Pulse(_gate);
        }
        if (Thread.CurrentThread != _thread)
            _thread.Join();
    }

    private void Run()
    {
        try
        {
            while (WaitForWork())
            {
                if (_state.IsLost)
                    ReopenAndReplay();
                else
                    Work();
            }
            _answers.SendDue(all: true);
            StopBackgroundWork();
            _state.Close();
        }
        catch (Exception e)
        {
            _answers.SendDue(all: true);
            StopBackgroundWork();
            _state.Dispose();
            _owner.Failed(e is SqliteFailure failure ? StateRefused.FromFailure(failure, _file) : e);
        }
    }

    private void StopBackgroundWork()
    {
        _queries.Dispose();
        _worker.Dispose();
        _scrub.Dispose();
        _import.Dispose();
    }

    /// <summary>Waits for work. Returns false if the engine is stopping.</summary>
    private bool WaitForWork()
    {
        lock (_gate)
        {
            while (!_closing && !_state.IsLost && _newReads.Count == 0 && _actions.Count == 0 && !CanApply)
            {
                var idle = _state.TimeUntilFlush;
                if (_answers.Due is { } due && !(idle <= due))
                    idle = due;
                if (idle == TimeSpan.Zero)
                    break;
                if (idle is not { } time)
                    Monitor.Wait(_gate);
                else if (!Monitor.Wait(_gate, (int)Math.Ceiling(time.TotalMilliseconds)))
                    break;
            }
            return !_closing;
        }
    }

    private void Work()
    {
        var start = Stopwatch.GetTimestamp();
        foreach (var order in TakeRound())
            order();
        if (_state.IsClosed)
            return; // A queued action stopped trying to reopen the file.
        foreach (var batch in _round)
            Apply(batch);
        if (_round.Count > 0)
        {
            _owner.Applied(_applied);
            EnableChecksums();
        }
        Answer();
        _state.FlushIfDue();
        _answers.SendDue(all: !_state.IsBehind);
        KvMeter.CountRound(start);
    }

    /// <summary>Takes the next round's batches and queries, and returns its queued actions.</summary>
    private Action[] TakeRound()
    {
        _round.Clear();
        lock (_gate)
        {
            for (
                var bytes = 0L;
                _actions.Count == 0 && CanApply && _round.Count < BatchesPerRound && bytes < BytesPerRound;

            )
            {
                var batch = _batches.Dequeue();
                if (batch.Own is not null)
                    _ownBatches--;
                _round.Add(batch);
                bytes += batch.What.Payload.Length;
            }
            _waiting.AddRange(_newReads);
            _newReads.Clear();
            Action[] orders = [.. _actions];
            _actions.Clear();
            return orders;
        }
    }

    /// <summary>
    /// Whether a batch is queued and the write backlog allows applying it. Batches proposed by this member get a higher
    /// limit, because they include node leases and <see cref="DelayedResponses"/> already slows their senders.
    /// </summary>
    private bool CanApply => _batches.Count > 0 && !(_ownBatches > 0 ? _state.IsFull : _state.IsBehind);

    /// <summary>Queues an action to run on the engine thread between two rounds.</summary>
    private void Post(Action what)
    {
        lock (_gate)
        {
            _actions.Enqueue(what);
            Monitor.Pulse(_gate);
        }
    }

    private void Enqueue(QueuedQuery query)
    {
        lock (_gate)
        {
            _newReads.Add(query);
            Monitor.Pulse(_gate);
        }
    }

    private void Wake()
    {
        lock (_gate)
            Monitor.Pulse(_gate);
    }

    private void Apply(Batch batch)
    {
        var what = batch.What;
        if (what.First != _applied.Next)
            throw new InvalidOperationException(
                $"batch {what.First} does not follow the last applied entry {_applied}"
            );
        if (what.Kind == BatchKind.Commands)
            ApplyEntries(what, batch.Own);
        else
            _digests.Record(what.First, _machine.Mark.Digest);
        _applied = what.Last;
        _state.Seal(what);
    }

    private void ApplyEntries(LogBatch batch, IReadOnlyList<ISubmission>? own)
    {
        var index = batch.First;
        var payload = batch.Payload;
        var count = 0;
        for (; EntryFrames.TryRead(ref payload, out var bytes); count++, index = index.Next)
        {
            var submission = own?[count];
            var entry = submission is KvSubmission mine ? mine.Asked : KvWire.DecodeEntry(bytes);
            var outcome = _machine.Apply(index, batch.LogTime, entry);
            _digests.Record(index, _machine.Mark.Digest);
            if (submission is not null)
                _answers.Send(submission, entry, outcome, _state.IsBehind);
        }
        if (count != batch.Count)
            throw new InvalidDataException($"batch {batch.First} holds {count} entries instead of {batch.Count}");
    }

    private void Answer()
    {
        if (_waiting.Count == 0)
            return;
        foreach (var question in _waiting)
            if (question.At <= _applied)
                Answer(question);
        _waiting.RemoveAll(q => q.At <= _applied);
    }

    private void Answer(QueuedQuery question)
    {
        if (question.At == LogIndex.None && IsRebuilding)
        {
            foreach (var reading in question.Readings)
                reading.Refused(null, Rebuilding);
            return;
        }

        _queries.Run(question, _machine, _state.Views);
    }
}
