using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Support.Raft;

/// <summary>
/// Hosts a simulated member's Raft logic, with a disk that loses unsynced writes, a drifting clock and the clients'
/// state machine.
/// </summary>
internal sealed partial class SimMember
{
    /// <summary>The state that survives a crash.</summary>
    private sealed class Disk
    {
        public Term Term;
        public MemberId? Vote;
        public List<LogBatch> Log = [];
        public LogPosition Base;
        public (SnapshotInfo Info, byte[] Bytes)? Snapshot;
    }

    private sealed record Write(Persist What, List<Effect> Then);

    private readonly World _world;
    private readonly Disk _disk = new();
    private readonly Queue<Write> _writes = new();
    private readonly Membership _initial;
    private readonly double _drift;
    private Membership _membership;
    private readonly Queue<IInput> _inputs = new();
    private bool _stepping;
    private int _incarnation;
    private (LogPosition Position, byte[] Bytes)? _incoming;
    private readonly Dictionary<ulong, (LogIndex First, LogIndex Last, Term Term)> _accepted = [];
    private readonly List<(ulong Tag, LogIndex At, bool Confirmed)> _reads = [];

    public SimMember(World world, MemberId id, Membership initial, double drift)
    {
        _world = world;
        Id = id;
        _initial = _membership = initial;
        _drift = drift;
        Boot();
    }

    public MemberId Id { get; }

    public RaftState State { get; private set; } = null!;

    public bool Up { get; private set; } = true;

    public bool Paused { get; private set; }

    public LogIndex Applied { get; private set; }

    public ISimState Machine { get; private set; } = null!;

    /// <summary>The member's clock, which drifts and keeps running while the member is paused.</summary>
    public Instant Now => new((long)(_world.Scheduler.Now.Ticks * 100 * (1 + _drift)) + 1_000_000_000_000);

    public void Boot()
    {
        _incarnation++;
        Up = true;
        Paused = false;
        _writes.Clear();
        _incoming = null;
        _accepted.Clear();
        _reads.Clear();
        var view = LogView.Empty with { Base = _disk.Base, Last = _disk.Base };
        foreach (var batch in _disk.Log)
            view = view.Append(batch);
        Machine = _world.Clients.Machine(_disk.Snapshot?.Bytes);
        Applied = _disk.Snapshot?.Info.Position.Index ?? LogIndex.None;
        _membership = _disk.Snapshot?.Info.Membership ?? _initial;
        var known = _disk.Snapshot is { } snap
            ? (snap.Info.Position.Index, snap.Info.Membership)
            : (LogIndex.None, _initial);
        var memberships = ImmutableArray
            .Create(known)
            .AddRange(
                _disk
                    .Log.Where(b => b.Membership is not null && b.First > known.Item1)
                    .Select(b => (b.First, b.Membership!))
            );
        var logTime = _disk.Log.Count > 0 ? _disk.Log[^1].LogTime : _disk.Snapshot?.Info.LogTime ?? TimeSpan.Zero;
        State = _world.Rules.Boot(
            RaftState.Start(
                Id,
                _world.Settings,
                _disk.Term,
                _disk.Vote,
                view,
                _disk.Snapshot?.Info,
                memberships,
                Applied,
                logTime,
                _world.Random.Next(),
                Now
            )
        );
        _world.Safety.Booted(this);
        Tick(_incarnation);
    }

    public void Crash()
    {
        // Only a random prefix of the unconfirmed writes survives.
        var kept = _writes.Count == 0 ? 0 : _world.Random.Below(_writes.Count + 1);
        foreach (var write in _writes.Take(kept))
            Put(write.What);
        _world.Safety.Crashed(this, _disk.Term);
        Up = false;
        _incarnation++;
        _world.Clients.MemberDied(Id);
    }

    public void Pause() => Paused = true;

    public void Resume() => Paused = false;

    private void Tick(int life)
    {
        if (life != _incarnation)
            return;
        if (!Paused)
            Input(new Tick(Now));
        _world.Scheduler.After(_world.Random.Between(8, 12), () => Tick(life));
    }

    /// <summary>Delivers a client request, which waits while the member is paused and is lost in a crash.</summary>
    public void Request(Func<Instant, IInput> request)
    {
        var life = _incarnation;
        Try();

        void Try()
        {
            if (life != _incarnation)
                return;
            if (Paused)
                _world.Scheduler.After(TimeSpan.FromMilliseconds(6), Try);
            else
                Input(request(Now));
        }
    }

    /// <summary>
    /// Processes inputs one at a time. Inputs raised by a step's effects wait until all those effects are issued.
    /// </summary>
    public void Input(IInput input)
    {
        _inputs.Enqueue(input);
        if (_stepping)
            return;
        _stepping = true;
        try
        {
            while (_inputs.TryDequeue(out var next))
            {
                var before = State;
                var step = Next(next);
                State = step.State;
                _world.Safety.Stepped(this, before);
                Run(step.Effects);
            }
        }
        finally
        {
            _stepping = false;
        }
    }

    private Step Next(IInput input)
    {
        try
        {
            return _world.Rules.Next(State, input);
        }
        catch (InvalidOperationException e)
        {
            throw new Violation($"{Id} can not go on: {e.Message}");
        }
    }

    /// <summary>
    /// Queues a step's writes in order, and defers each later effect until the preceding write is synced.
    /// </summary>
    private void Run(IReadOnlyList<Effect> effects)
    {
        Write? last = null;
        foreach (var effect in effects)
        {
            if (effect is Persist persist)
                Queue(last = new Write(persist, []));
            else if (last is null || _world.Rules.IgnoresBarriers)
                Do(effect);
            else
                last.Then.Add(effect);
        }
    }

    private void Queue(Write write)
    {
        _writes.Enqueue(write);
        if (_writes.Count == 1)
            SyncNext();
    }

    private void SyncNext()
    {
        var life = _incarnation;
        _world.Scheduler.After(
            _world.Random.Between(0.2, _world.Random.Chance(_world.Scenario.SlowWrites) ? 80 : 4),
            () => Synced(life)
        );
    }

    private void Synced(int life)
    {
        if (life != _incarnation)
            return;
        if (Paused)
        {
            _world.Scheduler.After(TimeSpan.FromMilliseconds(5), () => Synced(life));
            return;
        }
        var write = _writes.Dequeue();
        Put(write.What);
        if (_writes.Count > 0)
            SyncNext();
        if (_disk.Log.Count > 0 && !write.What.Batches.IsEmpty)
            Input(new Stored(Now, _disk.Log[^1].Position));
        if (life == _incarnation)
            write.Then.ForEach(Do);
    }

    private void Put(Persist p)
    {
        _disk.Term = p.Term;
        _disk.Vote = p.Vote;
        if (p.TruncateFrom is { } from)
            _disk.Log.RemoveAll(b => b.First >= from);
        foreach (var batch in p.Batches)
            if (batch.First > _disk.Base.Index)
                _disk.Log.Add(batch);
    }

    private void Do(Effect effect)
    {
        switch (effect)
        {
            case Send m:
                _world.Net.Send(Id, m.To, m.Message);
                break;
            case Commit c:
                Apply(c.UpTo);
                break;
            case Accepted a:
                _accepted[a.Tag] = (a.First, a.Last, State.Term);
                break;
            case NotTaken n:
                _world.Clients.NotTaken(n.Tag, n.Leader);
                break;
            case Lost:
                foreach (var tag in _accepted.Keys)
                    _world.Clients.Unknown(tag);
                _accepted.Clear();
                break;
            case ReadFrom r:
                _reads.Add((r.Tag, r.At, r.Confirmed));
                AnswerReads();
                break;
            case SendSnapshot s:
                SendChunk(s);
                break;
            case KeepChunk k:
                StoreChunk(k);
                break;
            case Trim t:
                TrimLog(t.UpTo);
                break;
            case ReadLog r:
                ReadBack(r);
                break;
        }
    }

    private void ReadBack(ReadLog r)
    {
        var found = _disk.Log.SkipWhile(b => b.Last < r.From).Take(4).ToImmutableArray();
        var previous =
            found.IsEmpty || found[0].First == LogIndex.None.Next ? LogPosition.Start : PositionBefore(found[0].First);
        var life = _incarnation;
        _world.Scheduler.After(_world.Random.Between(0.1, 3), () =>
        {
            if (life == _incarnation && !Paused)
                Input(new LogRead(Now, r.For, previous, found));
        });
    }

    private LogPosition PositionBefore(LogIndex first)
    {
        var at = _disk.Log.FindIndex(b => b.First == first);
        return at > 0 ? _disk.Log[at - 1].Position : _disk.Base;
    }

    private void Apply(LogIndex upTo)
    {
        foreach (var batch in _disk.Log.SkipWhile(b => b.Last <= Applied).TakeWhile(b => b.Last <= upTo).ToList())
        {
            _world.Safety.Applied(this, batch);
            if (batch.Kind == BatchKind.Commands)
            {
                var (tag, outcome) = Machine.Apply(batch);
                if (
                    _accepted.TryGetValue(tag, out var a)
                    && a.First <= batch.First
                    && a.Last >= batch.Last
                    && a.Term == batch.Term
                )
                {
                    _accepted.Remove(tag);
                    _world.Clients.Written(tag, outcome);
                }
            }
            _membership = batch.Membership ?? _membership;
            Applied = batch.Last;
        }
        Input(new Applied(Now, Applied));
        AnswerReads();
        if (_world.Random.Chance(0.01))
            MakeSnapshot();
    }

    private void AnswerReads()
    {
        foreach (var read in _reads.Where(r => r.At <= Applied).ToList())
        {
            _reads.Remove(read);
            var value = _world.Clients.Query(Machine, read.Tag);
            // The process may pause between reading the value and checking the lease, so the later time counts.
            if (_world.Random.Chance(0.01))
                Pause();
            var life = _incarnation;
            _world.Scheduler.After(Paused ? _world.Random.Between(50, 800) : TimeSpan.Zero, () =>
            {
                if (life != _incarnation)
                    return;
                Resume();
                if (read.Confirmed || _world.Rules.Holds(State, Now))
                    _world.Clients.Read(read.Tag, value);
                else
                    Input(new AskRead(Now, read.Tag));
            });
        }
    }
}
