using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Support.Raft;

/// <summary>Drives one Raft member of three. The test simulates its disk, its clock and its peers.</summary>
internal sealed class OneMember
{
    public static readonly MemberId Self = new("a:1"),
        Second = new("b:2"),
        Third = new("c:3");

    public OneMember(ulong keepEntries = 10) =>
        State = RaftState.Start(
            Self,
            LeaderLoss.SettingsOf("default") with
            {
                KeepEntries = keepEntries,
            },
            default,
            null,
            LogView.Empty,
            null,
            [(LogIndex.None, Membership.FromVoters([Self, Second, Third]))],
            LogIndex.None,
            TimeSpan.Zero,
            1,
            Now
        );

    public RaftState State { get; private set; }

    public Instant Now { get; private set; } = new(1_000_000_000_000);

    public LogIndex Last => State.Log.Last.Index;

    public void Pass(TimeSpan time) => Now += time;

    /// <summary>Empties the state machine and keeps the log.</summary>
    public void LoseState() =>
        State = State with { NeedsSnapshot = true, AppliedUpTo = LogIndex.None, Snapshot = null };

    public IReadOnlyList<Effect> Do(Func<Instant, IInput> input)
    {
        var step = RaftStep.Next(State, input(Now));
        State = step.State;
        return step.Effects;
    }

    public IReadOnlyList<Effect> Receives(MemberId from, IPeerMessage message) =>
        Do(now => new Received(now, from, message));

    /// <summary>Delivers a message and returns the member's reply.</summary>
    public T Answers<T>(MemberId from, IPeerMessage message)
        where T : IPeerMessage =>
        Assert.Single(
            Receives(from, message).OfType<Send>().Where(e => e.To == from).Select(e => e.Message).OfType<T>()
        );

    /// <summary>Reports the whole log as persisted.</summary>
    public void Store() => Do(now => new Stored(now, State.Log.Last));

    /// <summary>Delivers a follower's acknowledgement of all entries up to the index.</summary>
    public IReadOnlyList<Effect> AcknowledgedBy(MemberId follower, LogIndex upTo) =>
        Receives(follower, new Appended(State.Term, upTo, Now));

    /// <summary>Makes the member follow a leader and store its entries, one per batch.</summary>
    public void Follows(MemberId leader, Term term, LogPosition previous, int entries, LogIndex committed)
    {
        var batches = Enumerable
            .Range(1, entries)
            .Select(i => RaftLogs.Batch(term.Value, previous.Index.Value + (ulong)i))
            .ToImmutableArray();
        Receives(leader, new Append(term, previous, batches, committed, Now));
        Store();
    }

    /// <summary>Lets the election timeout expire and makes the member a candidate.</summary>
    public void BecomesCandidate()
    {
        Pass(State.Settings.ElectionMax * 2);
        Do(now => new Tick(now));
        Receives(Second, new PreVote(State.Term.Next, Granted: true));
        Assert.Equal(RoleKind.Candidate, State.Role);
    }

    /// <summary>Elects the member and commits its marker entry.</summary>
    public void Leads()
    {
        BecomesCandidate();
        Receives(Second, new Vote(State.Term, Granted: true, Veto: false));
        Store();
        AcknowledgedBy(Second, Last);
        Assert.Equal((RoleKind.Leader, Last), (State.Role, State.Committed));
    }

    /// <summary>Proposes entries as the leader and commits them with the second member's acknowledgement.</summary>
    public void Commits(int entries)
    {
        for (var i = 0; i < entries; i++)
            Do(now => new Propose(now, (ulong)i, 1, new byte[8]));
        Store();
        AcknowledgedBy(Second, Last);
        Assert.Equal(Last, State.Committed);
    }

    /// <summary>Reports a snapshot of all committed entries.</summary>
    public void Snapshots() =>
        Do(now => new SnapshotMade(
            now,
            SnapshotOf(new LogPosition(State.Log.TermAt(State.Committed)!.Value, State.Committed))
        ));

    public SnapshotInfo SnapshotOf(LogPosition position) => new(position, TimeSpan.Zero, State.Membership, 1000);
}
