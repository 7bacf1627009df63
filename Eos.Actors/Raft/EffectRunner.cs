using Akka.Actor;
using Eos.Kernel;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>
/// Feeds inputs to a member's Raft rules and runs their effects (docs/internals/raft.md), on the member's actor. A
/// step's writes are queued to the log at once and in order, and effects after a write wait for it. Inputs that a
/// step's effects cause are processed only after all of those effects have started.
/// </summary>
internal sealed class EffectRunner
{
    private readonly RaftNodeFiles _files;
    private readonly QdbLimits _limits;
    private readonly IClock _clock;
    private readonly Action<string> _note;
    private readonly Queue<IInput> _inputs = new();
    private readonly Dictionary<MemberId, SnapshotChunkWindow> _exporting = [];
    private readonly PendingReads _readers;
    private readonly Applier _applier;
    private long _leaseUntil = long.MinValue;
    private ulong _tag;
    private bool _stepping;
    private Exception? _logError;
    private Exception? _stateError;
    private Exception? _snapshotError;
    private Exception? _spaceError;

    /// <param name="note">Logs a message for operators.</param>
    public EffectRunner(RaftNodeFiles files, QdbLimits limits, IClock clock, IActorRef self, Action<string> note)
    {
        _files = files;
        _limits = limits;
        _clock = clock;
        _note = note;
        State = files.Start;
        Now = clock.Now;
        OnDisk = (files.Log.Contents.Term, files.Log.Contents.View.Last);
        Proposals = new Proposals(limits);
        Requests = new MemberRequests(self);
        Outbox = new Outbox(State.Settings.MessageBytes);
        _readers = new PendingReads(files.Machine, files.Upcalls, limits, () =>
            clock.Now < new Instant(Volatile.Read(ref _leaseUntil))
        );
        _applier = new Applier(files, Proposals, limits);
    }

    public RaftState State { get; private set; }

    public void NotePeerEpoch(ulong epoch) => State = State with { PeerEpoch = Math.Max(State.PeerEpoch, epoch) };

    /// <summary>The time at which the current round started.</summary>
    public Instant Now { get; private set; }

    public Proposals Proposals { get; }

    public MemberRequests Requests { get; }

    public Outbox Outbox { get; }

    /// <summary>The term and last entry that are known to be on disk.</summary>
    public (Term Term, LogPosition Last) OnDisk { get; private set; }

    /// <summary>The current disk error or the reason for a state rebuild, or an empty string.</summary>
    public string Trouble =>
        (_logError ?? _stateError ?? _spaceError ?? _snapshotError) is { } error
            ? ErrorText.Of(error)
            : _files.Rebuild?.Describe(State) ?? "";

    /// <summary>Whether messages or committed entries are waiting for the next tick.</summary>
    public bool HasDeferredWork => Outbox.HasDeferred || _applier.HasDeferred;

    public ulong NextTag() => ++_tag;

    public void Read(IReadOnlyList<IReading> readings)
    {
        for (var i = 0; i < readings.Count; i++)
            _readers.Add(readings[i]);
    }

    /// <summary>
    /// Runs one round: handles results from the log and state threads, then new inputs, then proposes all submissions
    /// as a batch and starts one read request for all queries.
    /// </summary>
    public void Round(IReadOnlyList<Func<Instant, IInput>> came)
    {
        Now = _clock.Now;
        ProcessUpcalls();
        for (var i = 0; i < came.Count; i++)
            Input(came[i](Now));
        Propose();
        if (_readers.AnyGathered)
        {
            var tag = NextTag();
            _readers.MarkRequested(tag);
            Input(new AskRead(Now, tag));
        }
        if (!State.NeedsSnapshot)
            _applier.DispatchCommitted(State.Log, isAwaited: State.Lead is not null);
    }

    public void Input(IInput input)
    {
        if (input is Tick)
        {
            _applier.Tick();
            Outbox.Tick();
        }
        _inputs.Enqueue(input);
        if (_stepping)
            return;
        _stepping = true;
        try
        {
            while (_inputs.TryDequeue(out var next))
            {
                var step = RaftStep.Next(State, next);
                State = step.State;
                Volatile.Write(ref _leaseUntil, State.Lead is null ? long.MinValue : Lease.Until(State).Nanoseconds);
                Run(step.Effects);
            }
        }
        finally
        {
            _stepping = false;
        }
    }

    /// <summary>Fails all pending requests when the member stops.</summary>
    public void Close(string why)
    {
        Volatile.Write(ref _leaseUntil, long.MinValue);
        Proposals.Close(why);
        _readers.Close(why);
        Requests.Close(why);
    }

    /// <summary>
    /// Proposes waiting entries. While too many batches are unstored, entries accumulate into a larger next batch.
    /// </summary>
    private void Propose()
    {
        while (
            Proposals.AnyWaiting
            && (State.Lead is null || Proposals.CountAbove(State.StoredUpTo) < _limits.UnstoredBatches)
        )
        {
            var tag = NextTag();
            var batch = Proposals.Take(tag);
            Input(new Propose(Now, tag, (uint)batch.Count, EntryFrames.Write(batch)));
        }
    }

    private void Run(IReadOnlyList<Effect> effects)
    {
        LogWrite? last = null;
        foreach (var effect in effects)
        {
            if (effect is Persist persist)
            {
                var write = last = new LogWrite(persist);
                _files.Retention.RecordWrite(persist);
                _files.Log.Store(persist, end => _files.Upcalls.Enqueue(new Upcalls.Stored(write, end)));
            }
            else if (last is null)
                Do(effect);
            else
                last.WaitingEffects.Add(effect);
        }
    }

    private void Do(Effect effect)
    {
        switch (effect)
        {
            case Send m:
                Outbox.Add(m.To, m.Message);
                break;
            case Commit c:
                _applier.Commit(c.UpTo);
                Requests.Committed(c.UpTo);
                Outbox.NoteCommit(State);
                break;
            case Accepted a:
                Proposals.Accepted(a, State.Term);
                break;
            case NotTaken n:
                if (!Proposals.NotTaken(n) && !_readers.NotTaken(n))
                    Requests.NotTaken(n);
                break;
            case Lost l:
                Proposals.Lost(l.Above, "the leadership was lost");
                Requests.Lost(l.Above);
                break;
            case ReadFrom r:
                _readers.Serve(r, State.LogTime(Now));
                break;
            case Taken t:
                Requests.Taken(t.Tag, State.Log.Last.Index);
                break;
            case SendSnapshot s:
                Export(s);
                break;
            case KeepChunk k:
                if (Castagnoli.Compute(k.Chunk.Bytes.Span) == k.Chunk.Crc32C)
                    _applier.ReceiveChunk(k.From, k.Chunk);
                else
                    _note($"a snapshot chunk from {k.From} failed its checksum");
                break;
            case Trim t:
                _files.Log.Trim(t.UpTo);
                break;
            case ReadLog r:
                _files.Log.Read(r.From, r.MaxBytes, slice =>
                    _files.Upcalls.Enqueue(new Upcalls.EntriesForFollower(r.For, slice))
                );
                break;
            case Note n:
                _note(n.Text);
                break;
        }
    }

    /// <summary>
    /// Handles results from the log and state threads. The rules see only the last stored position, but the effects
    /// that waited for each write run in order.
    /// </summary>
    private void ProcessUpcalls()
    {
        _files.Upcalls.ResetWakeUp();
        Upcalls.Stored? last = null;
        var stored = new List<Upcalls.Stored>();
        var rest = new List<object>();
        while (_files.Upcalls.TryTake(out var said))
        {
            if (said is not Upcalls.Stored s)
                rest.Add(said);
            else
                stored.Add(last = s);
        }
        if (last is not null)
        {
            OnDisk = (last.Write.What.Term, last.End);
            Input(new Stored(Now, last.End));
        }
        foreach (var s in stored)
            s.Write.WaitingEffects.ForEach(Do);
        foreach (var said in rest)
            HandleResult(said);
        var applied = _files.Upcalls.AppliedUpTo;
        if (applied <= State.AppliedUpTo)
            return;
        _applier.Applied(applied);
        Input(new Applied(Now, applied));
    }

    private void HandleResult(object said)
    {
        switch (said)
        {
            case Upcalls.LogHealth h:
                if (h.Trouble is RaftLogRefused or InvalidOperationException)
                    throw h.Trouble;
                UpdateDiskHealth(h.Trouble, _stateError);
                break;
            case Upcalls.StateHealth h:
                UpdateDiskHealth(_logError, h.Trouble);
                break;
            case Upcalls.SnapshotHealth h:
                _snapshotError = h.Trouble;
                _note(h.Trouble is null ? "snapshots can be written again" : h.Trouble.Message);
                break;
            case Upcalls.SpaceHealth h:
                _spaceError = h.Trouble;
                _note(h.Trouble is null ? "disk space is available again" : h.Trouble.Message);
                break;
            case Upcalls.StateFailed f:
                throw new InvalidOperationException($"the state machine cannot continue: {ErrorText.Of(f.Why)}", f.Why);
            case Upcalls.StatePersisted k:
                Input(new SnapshotMade(Now, k.Snapshot, _files.Retention.RecordSnapshot(k.Snapshot.Position.Index)));
                break;
            case Upcalls.EntriesForState r:
                _applier.ReadBack(r.Slice);
                break;
            case Upcalls.EntriesForFollower r:
                Input(new LogRead(Now, r.For, r.Slice.Previous, r.Slice.Batches));
                break;
            case Upcalls.StaleReadings s:
                Read(s.Readings);
                break;
            case Upcalls.SnapshotChunkRead p:
                SendChunk(p.Asked, p.Found);
                break;
            case Upcalls.SnapshotExpected e:
                _applier.Import(e.From, e.Last);
                break;
            case Upcalls.SnapshotChunkStored k:
                if (_applier.OnChunkImported(k.Chunk, k.Installed))
                    Input(new SnapshotInstalled(Now, k.From, k.Chunk.Snapshot, k.Chunk.SentAt));
                else
                    Outbox.Add(
                        k.From,
                        new SnapshotProgress(
                            State.Term,
                            k.Chunk.Snapshot.Position,
                            k.Received,
                            Installed: false,
                            k.Chunk.SentAt
                        )
                    );
                break;
        }
    }

    private void UpdateDiskHealth(Exception? log, Exception? state)
    {
        var before = _logError ?? _stateError;
        var after = log ?? state;
        _logError = log;
        _stateError = state;
        if ((before is null) == (after is null))
            return;
        _note(after is null ? "the disk works again" : $"the disk refuses: {ErrorText.Of(after)}");
        Input(after is null ? new DiskWorks(Now) : new DiskFails(Now));
        // Peers may have committed entries that this disk lacks; those are applied only after the disk recovers.
        if (after is not null)
            Proposals.Lost(State.StoredUpTo, "disk write failed");
    }

    private void Export(SendSnapshot s)
    {
        if (!_exporting.TryGetValue(s.To, out var window))
            _exporting[s.To] = window = new SnapshotChunkWindow(State.Settings, _limits);
        foreach (var offset in window.NextOffsets(s.Snapshot, s.Offset, Now))
            _files.Machine.Export(s.Snapshot, offset, _limits.ChunkSize, found =>
                _files.Upcalls.Enqueue(new Upcalls.SnapshotChunkRead(s, found))
            );
    }

    private void SendChunk(SendSnapshot asked, SnapshotPiece found)
    {
        _exporting[asked.To].Sent(found, Now);
        if (State.Lead is null)
            return;
        var snapshot = found.Snapshot;
        if (snapshot.Position != asked.Snapshot.Position || snapshot.Size != asked.Snapshot.Size)
            Input(new SnapshotReplaced(Now, asked.To, snapshot));
        Outbox.Add(
            asked.To,
            new SnapshotChunk(
                State.Term,
                snapshot,
                found.Offset,
                found.Bytes,
                Castagnoli.Compute(found.Bytes.Span),
                asked.SentAt
            )
        );
    }
}
