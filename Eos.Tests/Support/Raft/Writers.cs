using System.Buffers.Binary;
using Eos.Kernel;
using Eos.Raft;
using static Eos.Kv.KvProtocol;
using static Eos.Kv.SystemProtocol;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Support.Raft;

/// <summary>A safety rule that a test disables to verify that the simulation detects the violation.</summary>
internal enum DisabledSafetyRule
{
    Nothing = 0,

    /// <summary>Appends are accepted from any sender, at the end of the journal.</summary>
    Fence = 1,

    /// <summary>A node counts its lease from the response instead of from the request.</summary>
    SendingTime = 2,

    /// <summary>Duplicate operations are applied twice.</summary>
    Once = 3,

    /// <summary>The role holder acts until its lease expires, even if its session has ended.</summary>
    RoleSession = 4,
}

/// <summary>
/// Simulated nodes with drifting clocks that take turns holding one shard and writing its journal. Their messages are
/// delayed, lost and duplicated. Each activation (a claim and its appends) has a number, which its events carry.
/// </summary>
internal sealed class Writers : ISimClients
{
    public const string Journal = "dir/1";

    private readonly World _world;
    private readonly DisabledSafetyRule _disabledRule;
    private readonly List<Writer> _nodes;
    private readonly Dictionary<ulong, Action<IAnswer>> _open = [];

    // The group's history, as recorded by the first member to apply each entry.
    private readonly Dictionary<OpId, IAnswer> _happened = [];
    private readonly Dictionary<OpId, ulong> _claims = [];
    private readonly Dictionary<LogIndex, IEntry> _seenAs = [];
    private LogIndex _seen;
    private Fence _owner;
    private long _end;
    private ulong _claimed;

    private readonly Dictionary<long, ulong> _acknowledged = [];
    private readonly HashSet<ulong> _writing = [];
    private MemberId? _leader;
    private ulong _tag;

    public Writers(World world, DisabledSafetyRule forgotten)
    {
        _world = world;
        _disabledRule = forgotten;
        _nodes = [.. Enumerable.Range(0, 3).Select(i => new Writer(this, world, i, forgotten))];
    }

    /// <summary>The number of acknowledged appends.</summary>
    public int Answered => _acknowledged.Count;

    /// <summary>The number of activations that have an event in the journal.</summary>
    public int Activations => _writing.Count;

    /// <summary>The number of appends that were rejected because the writer had lost the shard.</summary>
    public int Fenced { get; private set; }

    public ulong NextActivation { get; set; }

    /// <summary>The fencing tokens under which a node has held the role.</summary>
    public HashSet<ulong> Roles { get; } = [];

    public ISimState Machine(byte[]? snapshot) => new SimKv(snapshot, RewriteEntry, Applied);

    public void Start(TimeSpan until)
    {
        foreach (var node in _nodes)
            node.Run(until);
    }

    /// <summary>Sends an entry to a member. The message may be delayed, lost or duplicated.</summary>
    public void Send(IEntry entry, Action<IAnswer> answered)
    {
        var copies = _world.Random.Chance(0.05) ? 2 : 1;
        for (var copy = 0; copy < copies; copy++)
        {
            if (_world.Random.Chance(0.03))
                continue;
            _world.Scheduler.After(Delay(), () => Arrive(entry, answered));
        }
    }

    /// <summary>Returns a random delay between a node and the group, which sometimes exceeds a lease.</summary>
    public TimeSpan Delay() =>
        _world.Random.Chance(0.05) ? _world.Random.Between(20, 2_000) : _world.Random.Between(0.3, 6);

    /// <summary>Checks that at most one node may answer clients, and at most one acts in the role.</summary>
    public void CheckExclusive()
    {
        var believing = _nodes.Where(n => n.MayAnswer).ToList();
        if (believing.Count > 1)
            throw new Violation($"lease exclusivity: {string.Join(" and ", believing)} may both answer");
        var acting = _nodes.Where(n => n.MayAct).ToList();
        if (acting.Count > 1)
            throw new Violation($"lease exclusivity: {string.Join(" and ", acting)} both have the role");
        Roles.UnionWith(acting.Select(n => n.Role));
    }

    public void Claims(OpId op, ulong activation) => _claims[op] = activation;

    public void Acknowledged(long number, ulong activation) => _acknowledged[number] = activation;

    /// <summary>Checks that a recovery includes every acknowledged event.</summary>
    public void Recovered(long highest)
    {
        if (_acknowledged.Count > 0 && _acknowledged.Keys.Max() > highest)
            throw new Violation($"recovery ends at {highest}, but {_acknowledged.Keys.Max()} was acknowledged");
    }

    public void Written(ulong tag, object? outcome)
    {
        if (_open.Remove(tag, out var answered))
            answered((IAnswer)outcome!);
    }

    public void NotTaken(ulong tag, MemberId? leader)
    {
        if (leader is not null)
            _leader = leader;
        Unknown(tag);
    }

    public void Unknown(ulong tag) => _open.Remove(tag);

    public void MemberDied(MemberId member)
    {
        if (_leader == member)
            _leader = null;
    }

    public object Query(ISimState machine, ulong tag) => 0L;

    public void Read(ulong tag, object value) { }

    /// <summary>Checks that all acknowledged events are in the journal, and that caught-up members agree.</summary>
    public void Check()
    {
        var members = _world.Members.Where(m => m.Applied == _seen).Select(m => ((SimKv)m.Machine).Machine).ToList();
        if (members.Select(m => m.Mark).Distinct().Count() > 1)
            throw new Violation("members with the same log have different states");
        if (members.Count == 0)
            return;
        var events = (
            (JournalEvents)members[0].Answer(new ReadJournal(Journal, 1, long.MaxValue, int.MaxValue), default)
        ).Events.ToDictionary(e => e.SequenceNr, e => ActivationOf(e.Bytes));
        foreach (var (number, activation) in _acknowledged)
            if (!events.TryGetValue(number, out var by) || by != activation)
                throw new Violation(
                    $"event {number} of activation {activation} was acknowledged and is not in the journal"
                );
    }

    private void Arrive(IEntry entry, Action<IAnswer> answered)
    {
        var target =
            _leader is { } leader && _world.Random.Chance(0.9)
                ? _world.Member(leader)
                : _world.Random.Pick(_world.Members);
        if (!target.Up)
            return;
        var tag = ++_tag;
        _open[tag] = answered;
        target.Request(now => new Propose(now, tag, 1, SimKv.Payload(tag, entry)));
    }

    /// <summary>
    /// Rewrites an entry to disable a rule, identically for all members. Without fencing, an append gets the current
    /// owner's fence and goes to the journal's end.
    /// </summary>
    private IEntry RewriteEntry(LogBatch batch, IEntry entry)
    {
        if (_disabledRule == DisabledSafetyRule.Nothing || entry is not Once once)
            return entry;
        if (_seenAs.TryGetValue(batch.First, out var before))
            return before;
        return _seenAs[batch.First] = (_disabledRule, once.Entry) switch
        {
            (DisabledSafetyRule.Once, _) => once with
            {
                Op = once.Op with { Number = batch.First.Value },
                AnsweredBelow = batch.First.Value,
            },
            (DisabledSafetyRule.Fence, AppendJournal append) => once with
            {
                Entry = append with { Fence = _owner, ExpectedSequenceNr = _end },
            },
            _ => entry,
        };
    }

    /// <summary>Records and checks an entry's result when the first member applies it.</summary>
    private void Applied(LogBatch batch, IEntry entry, IAnswer answer)
    {
        if (entry is not Once once || batch.First <= _seen)
            return;
        _seen = batch.First;
        if (_happened.TryGetValue(once.Op, out var first))
        {
            if (answer is not NotKept && !Samples.Same(first, answer))
                throw new Violation($"operation {once.Op} had two outcomes: {first} and {answer}");
            return;
        }
        _happened[once.Op] = answer;
        switch (once.Entry, answer)
        {
            case (ClaimJournal x, Claimed claimed):
                _claimed = _claims[once.Op];
                _owner = x.Fence;
                _end = claimed.HighestSequenceNr;
                break;
            case (AppendJournal x, Done):
                _end += x.Events.Length;
                var by = ActivationOf(x.Events[0]);
                _writing.Add(by);
                if (by != _claimed)
                    throw new Violation(
                        $"fencing: an append of activation {by} was accepted after activation {_claimed} had "
                            + "claimed the journal"
                    );
                break;
            case (AppendJournal, Refused):
                Fenced++;
                break;
        }
    }

    private static ulong ActivationOf(ReadOnlyMemory<byte> bytes) =>
        BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span);
}
