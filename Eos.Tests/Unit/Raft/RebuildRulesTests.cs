using Eos.Raft;
using Eos.Tests.Support.Raft;
using static Eos.Raft.RaftProtocol;
using static Eos.Tests.Support.Raft.OneMember;

namespace Eos.Tests.Unit.Raft;

/// <summary>Tests a member that has lost its state database but still has its log.</summary>
public sealed class RebuildRulesTests
{
    private static readonly Term First = new(1);

    private readonly OneMember _member = new(keepEntries: 10);

    [Fact]
    public void A_member_without_state_votes_and_accepts_entries_but_does_not_start_an_election()
    {
        LoseState();
        Assert.Empty(_member.Receives(Second, new StandNow(First)));
        Assert.Single(_member.Do(now => new AttemptCoup(now, 1)).OfType<NotTaken>());
        _member.Follows(Second, First, At(30), entries: 1, committed: new LogIndex(30));
        Assert.Equal(At(31), _member.State.Log.Last);

        _member.Pass(_member.State.Settings.ElectionMax * 2);
        Assert.Empty(_member.Do(now => new Tick(now)));
        Assert.False(_member.Answers<Vote>(Third, new AskVote(First.Next, At(30), false)).Granted);
        Assert.True(_member.Answers<Vote>(Third, new AskVote(First.Next, At(31), false)).Granted);
    }

    [Theory]
    [InlineData(20)]
    [InlineData(25)]
    public void A_member_without_state_installs_a_snapshot_that_its_log_continues_and_keeps_the_log(ulong index)
    {
        LoseState();
        Assert.Equal(20ul, Heartbeat().NeedsSnapshotOf.Value);
        Assert.Empty(_member.Receives(Second, ChunkOf(19)).OfType<KeepChunk>());
        Assert.Single(_member.Receives(Second, ChunkOf(index)).OfType<KeepChunk>());

        _member.Do(now => new SnapshotInstalled(now, Second, _member.SnapshotOf(At(index)), now));

        Assert.Equal((index, At(30)), (_member.State.AppliedUpTo.Value, _member.State.Log.Last));
        Assert.Equal(LogIndex.None, Heartbeat().NeedsSnapshotOf);
        _member.BecomesCandidate();
    }

    [Fact]
    public void The_leader_sends_a_requested_snapshot_once_it_has_one_that_is_recent_enough()
    {
        _member.Leads();
        _member.Snapshots();
        _member.Commits(5);
        _member.AcknowledgedBy(Third, _member.Last);
        var request = new Alive(_member.State.Term, _member.Now) { NeedsSnapshotOf = _member.Last };
        Assert.Empty(_member.Receives(Third, request).OfType<SendSnapshot>());

        _member.Snapshots();

        Assert.Equal(Third, Assert.Single(_member.Receives(Third, request).OfType<SendSnapshot>()).To);
        Assert.Empty(_member.Receives(Third, request).OfType<SendSnapshot>());
    }

    private static LogPosition At(ulong index) => new(First, new LogIndex(index));

    /// <summary>Discards the member's state and leaves entries 21 to 30 in its log.</summary>
    private void LoseState()
    {
        _member.Follows(Second, First, LogPosition.Start, entries: 30, committed: new LogIndex(30));
        _member.Snapshots();
        _member.LoseState();
    }

    private Alive Heartbeat() => _member.Answers<Alive>(Second, new Heartbeat(First, new LogIndex(30), _member.Now));

    private SnapshotChunk ChunkOf(ulong index) => new(First, _member.SnapshotOf(At(index)), 0, default, 0, _member.Now);
}
