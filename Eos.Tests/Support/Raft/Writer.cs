using System.Buffers.Binary;
using Eos.Kernel;
using static Eos.Kv.KvProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Support.Raft;

/// <summary>
/// A simulated node that renews its session, acquires the shard bound to it, claims the journal and appends until a
/// step fails. It also competes for a role, whose longer lease ends with the session.
/// </summary>
internal sealed class Writer
{
    private static readonly TimeSpan Duration = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RoleDuration = 4 * Duration;
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(80);

    private sealed record PendingOperation(ulong Number, IEntry Entry, Action<IAnswer> Answered);

    private readonly Writers _all;
    private readonly World _world;
    private readonly DisabledSafetyRule _disabledRule;
    private readonly string _name;
    private readonly Guid _client;
    private readonly double _drift;
    private readonly SortedDictionary<ulong, PendingOperation> _open = [];
    private ulong _number;
    private TimeSpan _until;
    private bool _paused;

    private ulong _session;
    private TimeSpan _deadline;
    private ulong? _shard;
    private bool _asking;
    private ulong _activation;
    private long _end;
    private bool _contending;
    private TimeSpan _roleUntil;

    public Writer(Writers all, World world, int index, DisabledSafetyRule forgotten)
    {
        _all = all;
        _world = world;
        _disabledRule = forgotten;
        _name = "n" + index;
        _client = new Guid(index + 1, 0, 0, new byte[8]);
        _drift = (world.Random.Unit() - 0.5) * 2 * world.Settings.ClockDrift;
    }

    /// <summary>Whether the node may answer clients from its entity's state, according to its own clock.</summary>
    public bool MayAnswer => _activation != 0 && !_paused && Now < _deadline;

    /// <summary>The fencing token of the role lease, or 0 if the role was never granted in this session.</summary>
    public ulong Role { get; private set; }

    public bool MayAct =>
        Role != 0
        && !_paused
        && Now < _roleUntil
        && (_disabledRule == DisabledSafetyRule.RoleSession || Now < _deadline);

    public override string ToString() => $"{_name} (activation {_activation})";

    private TimeSpan Now => _world.Scheduler.Now * (1 + _drift);

    public void Run(TimeSpan until)
    {
        _until = until;
        Tick();
        Renew();
    }

    private void Tick()
    {
        if (_world.Random.Chance(0.004))
        {
            _paused = true;
            _world.Scheduler.After(_world.Random.Between(50, 1_500), () =>
            {
                _paused = false;
            });
        }
        if (!_paused)
            Turn();
        _all.CheckExclusive();
        if (_world.Scheduler.Now < _until)
            _world.Scheduler.After(_world.Random.Between(3, 30), Tick);
    }

    private void Turn()
    {
        if (!_contending && Now < _deadline && _roleUntil - Now < RoleDuration / 2)
            TakeRole();
        if (Now >= _deadline)
            End();
        else if (_activation != 0)
            Write();
        else if (!_asking && _shard is null)
            TakeShard();
        else if (!_asking && !_open.Values.Any(o => o.Entry is AppendJournal))
            Claim();
    }

    private void Renew()
    {
        var sent = Now;
        if (!_paused)
            Do(new AcquireLease("node/" + _name, _name, Duration), answer =>
            {
                if (answer is not LeaseGranted granted || granted.Token < _session)
                    return;
                if (granted.Token > _session)
                {
                    End();
                    Role = 0;
                    _roleUntil = TimeSpan.Zero;
                }
                _session = granted.Token;
                var believed = (_disabledRule == DisabledSafetyRule.SendingTime ? Now : sent) + SafeDuration(Duration);
                if (believed > _deadline)
                    _deadline = believed;
            });
        if (_world.Scheduler.Now < _until)
            _world.Scheduler.After(_world.Random.Between(60, 120), Renew);
    }

    /// <summary>Shortens a lease to allow for drift of both the leader's clock and this node's clock.</summary>
    private TimeSpan SafeDuration(TimeSpan duration) =>
        duration * ((1 - _world.Settings.ClockDrift) / (1 + _world.Settings.ClockDrift));

    /// <summary>Acquires or renews the role lease.</summary>
    private void TakeRole()
    {
        var session = _session;
        var sent = Now;
        _contending = true;
        Do(new AcquireRole("role", _name, RoleDuration, "node/"), answer =>
        {
            _contending = false;
            if (answer is LeaseGranted granted && _session == session)
                (Role, _roleUntil) = (granted.Token, sent + SafeDuration(RoleDuration));
        });
    }

    private void TakeShard()
    {
        _asking = true;
        var session = _session;
        Do(new AcquireBound("shard/1", _name, new Fence("node/" + _name, session)), answer =>
        {
            _asking = false;
            if (answer is LeaseGranted granted && _session == session)
                _shard = granted.Token;
        });
    }

    private void Claim()
    {
        _asking = true;
        var shard = _shard!.Value;
        var activation = ++_all.NextActivation;
        var op = Do(new ClaimJournal(Writers.Journal, new Fence("shard/1", shard)), answer =>
        {
            _asking = false;
            if (_shard != shard)
                return;
            if (answer is not Claimed claimed || Now >= _deadline)
                End();
            else
            {
                _all.Recovered(claimed.HighestSequenceNr);
                _activation = activation;
                _end = claimed.HighestSequenceNr;
                _all.CheckExclusive();
            }
        });
        _all.Claims(op, activation);
    }

    /// <summary>
    /// Appends events, rarely while another append is pending. Sometimes releases the shard with an append in flight.
    /// </summary>
    private void Write()
    {
        if (_world.Random.Chance(0.02))
        {
            // Wait for the release, or a new acquire could return the token that is about to become invalid.
            _asking = true;
            Do(new ReleaseLease("shard/1", _shard!.Value), _ =>
            {
                _asking = false;
            });
            End();
            return;
        }
        if (_open.Values.Any(o => o.Entry is AppendJournal) && !_world.Random.Chance(0.01))
            return;
        var activation = _activation;
        var from = _end;
        var count = _world.Random.Below(2) + 1;
        var bytes = new byte[8];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, activation);
        _end += count;
        var events = Enumerable.Repeat((ReadOnlyMemory<byte>)bytes, count);
        Do(new AppendJournal(Writers.Journal, new Fence("shard/1", _shard!.Value), from, [.. events], []), answer =>
        {
            if (answer is Done)
                for (var i = 1; i <= count; i++)
                    _all.Acknowledged(from + i, activation);
            else if (_activation == activation)
                End();
        });
    }

    /// <summary>Drops the node's shard lease and activation.</summary>
    private void End()
    {
        _activation = 0;
        _shard = null;
    }

    private OpId Do(IEntry entry, Action<IAnswer> answered)
    {
        var open = new PendingOperation(++_number, entry, answered);
        _open.Add(open.Number, open);
        Send(open);
        return new OpId(_client, open.Number);
    }

    /// <summary>Sends an operation, and retries with the same id until it is answered.</summary>
    private void Send(PendingOperation open)
    {
        if (!_open.ContainsKey(open.Number))
            return;
        var once = new Once(new OpId(_client, open.Number), _open.Keys.First(), open.Entry);
        _all.Send(once, answer => _world.Scheduler.After(_all.Delay(), () => OnResponse(open, answer)));
        if (_world.Scheduler.Now < _until)
            _world.Scheduler.After(Timeout, () => Send(open));
    }

    private void OnResponse(PendingOperation open, IAnswer answer)
    {
        if (_paused)
            _world.Scheduler.After(TimeSpan.FromMilliseconds(5), () => OnResponse(open, answer));
        else if (_open.Remove(open.Number))
            open.Answered(answer);
    }
}
