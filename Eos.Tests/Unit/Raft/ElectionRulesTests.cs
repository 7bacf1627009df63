using Eos.Raft;
using Eos.Tests.Support.Raft;
using static Eos.Raft.RaftProtocol;
using static Eos.Tests.Support.Raft.OneMember;

namespace Eos.Tests.Unit.Raft;

/// <summary>Tests election rules that affect only liveness, not safety, so the simulations do not cover them.</summary>
public sealed class ElectionRulesTests
{
    private readonly OneMember _member = new();

    [Theory]
    [InlineData(1, 4, false, true)]
    [InlineData(2, 4, false, true)]
    [InlineData(1, 5, false, false)]
    [InlineData(1, 6, true, false)]
    [InlineData(2, 5, true, false)]
    public void A_voter_vetoes_a_candidate_whose_log_lacks_committed_entries(
        ulong term,
        ulong index,
        bool granted,
        bool veto
    )
    {
        _member.Follows(Second, new Term(1), LogPosition.Start, entries: 6, committed: new LogIndex(5));
        var vote = _member.Answers<Vote>(
            Third,
            new AskVote(new Term(3), new LogPosition(new Term(term), new LogIndex(index)), ByTransfer: true)
        );
        Assert.Equal(new Vote(new Term(3), granted, veto), vote);
    }

    /// <summary>
    /// The candidate waits a full election timeout so that another member can win, and ignores further votes.
    /// </summary>
    [Fact]
    public void A_vetoed_candidate_becomes_a_follower()
    {
        _member.BecomesCandidate();
        var term = _member.State.Term;
        var asked = _member.Now;
        Assert.Contains(
            "vetoed",
            Assert.Single(_member.Receives(Third, new Vote(term, Granted: false, Veto: true)).OfType<Note>()).Text
        );
        _member.Receives(Second, new Vote(term, Granted: true, Veto: false));
        Assert.Equal((RoleKind.Follower, term), (_member.State.Role, _member.State.Term));
        Assert.True(_member.State.Deadline - asked >= _member.State.Settings.ElectionMin);
    }

    [Fact]
    public void A_candidate_that_is_denied_a_vote_retries_soon_and_can_still_be_elected()
    {
        _member.BecomesCandidate();
        var term = _member.State.Term;
        _member.Receives(Third, new Vote(term, Granted: false, Veto: false));
        Assert.True(_member.State.Deadline - _member.Now <= _member.State.Settings.Heartbeat * 1.5);
        _member.Receives(Second, new Vote(term, Granted: true, Veto: false));
        Assert.Equal(RoleKind.Leader, _member.State.Role);
    }

    /// <summary>A candidate that only the former leader would vote for must not be able to raise the term.</summary>
    [Fact]
    public void A_deposed_leader_rejects_pre_votes_for_as_long_as_its_followers_do()
    {
        _member.Leads();
        _member.Receives(Second, new Alive(_member.State.Term, _member.Now));
        var contact = _member.Now;
        _member.Do(now => new DiskFails(now));
        _member.Do(now => new DiskWorks(now));
        Assert.Equal(RoleKind.Follower, _member.State.Role);
        _member.Pass(_member.State.Settings.ElectionMin - TimeSpan.FromMilliseconds(1));
        Assert.False(Elects());
        _member.Pass(TimeSpan.FromMilliseconds(1));
        Assert.Equal(_member.State.Settings.ElectionMin, _member.Now - contact);
        Assert.True(Elects());

        bool Elects() =>
            _member.Answers<PreVote>(Third, new AskPreVote(_member.State.Term.Next, _member.State.Log.Last)).Granted;
    }

    [Theory]
    [InlineData(-1, RoleKind.Follower)]
    [InlineData(0, RoleKind.PreCandidate)]
    public void A_voter_that_rejects_a_shorter_log_starts_a_pre_vote_if_its_leader_has_timed_out(
        int lateMs,
        RoleKind role
    )
    {
        _member.Follows(Second, new Term(1), LogPosition.Start, entries: 6, committed: new LogIndex(5));
        _member.Pass(_member.State.Settings.ElectionMin + TimeSpan.FromMilliseconds(lateMs));
        Assert.True(_member.State.Deadline > _member.Now);

        var shorter = new LogPosition(new Term(1), new LogIndex(5));
        Assert.False(_member.Answers<PreVote>(Third, new AskPreVote(new Term(2), shorter)).Granted);
        _member.Do(now => new Tick(now));
        Assert.Equal(role, _member.State.Role);
    }
}
