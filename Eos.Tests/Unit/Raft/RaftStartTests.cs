using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Unit.Raft;

public class RaftStartTests
{
    private static readonly MemberId A = new("a:1");
    private static readonly Membership Founders = Membership.FromVoters([A, new MemberId("b:1"), new MemberId("c:1")]);
    private static readonly Membership Later = Founders with { Epoch = 3 };

    [Fact]
    public void Only_listed_members_found_the_group_and_an_empty_list_means_a_single_member_group()
    {
        Assert.Equal([A], RaftStart.Founders(A, []).Voters);
        Assert.Equal(3, RaftStart.Founders(A, [.. Founders.Voters]).Voters.Count);
        Assert.Empty(RaftStart.Founders(new MemberId("d:1"), [.. Founders.Voters]).All);
    }

    [Fact]
    public void A_member_with_an_empty_log_starts_with_the_founding_membership()
    {
        var s = Start(Log(0, 0), At(0, 0));
        Assert.Equal((LogIndex.None, Founders), s.Memberships[^1]);
        Assert.True(s.IsVoter);
    }

    [Fact]
    public void Only_a_member_that_has_always_been_the_sole_voter_becomes_leader_at_startup()
    {
        var now = new Instant(1_000_000);
        var alone = Membership.FromVoters([A]);
        Assert.Equal(RoleKind.Leader, RaftStep.Next(Start(Log(0, 0), At(0, 0), alone), new Tick(now)).State.Role);
        Assert.Equal(
            RoleKind.Leader,
            RaftStep.Next(Start(Log(1, 9), At(1, 6) with { Membership = alone }), new Tick(now)).State.Role
        );
        Assert.Equal(
            RoleKind.Follower,
            RaftStep
                .Next(Start(Log(1, 9), At(1, 6) with { Membership = alone with { Epoch = 4 } }), new Tick(now))
                .State.Role
        );
        Assert.Equal(RoleKind.Follower, RaftStep.Next(Start(Log(0, 0), At(0, 0)), new Tick(now)).State.Role);
    }

    /// <summary>No leader lease can depend on a member that has never had a term.</summary>
    [Fact]
    public void New_members_hold_the_first_election_immediately_but_restarted_members_wait()
    {
        var soon = new Instant(1_000_000) + Start(Log(0, 0), At(0, 0)).Settings.Heartbeat * 2;
        Assert.Equal((RoleKind.PreCandidate, true), StandsAndElects(Start(Log(0, 0), At(0, 0))));
        Assert.Equal((RoleKind.Follower, false), StandsAndElects(Start(Log(1, 0), At(0, 0))));

        (RoleKind, bool) StandsAndElects(RaftState s)
        {
            var asked = RaftStep.Next(
                s,
                new Received(soon, Founders.Voters.Last(), new AskPreVote(new Term(9), s.Log.Last))
            );
            var answer = Assert.IsType<PreVote>(Assert.Single(asked.Effects.OfType<Send>()).Message);
            return (RaftStep.Next(s, new Tick(soon)).State.Role, answer.Granted);
        }
    }

    [Fact]
    public void A_sole_voter_sends_nothing_to_observers_until_its_new_term_is_persisted()
    {
        var now = new Instant(1_000_000);
        var observer = new MemberId("o:1");
        var alone = Membership.FromVoters([A]) with { Observers = [observer] };
        var leader = RaftStep.Next(Start(Log(0, 0), At(0, 0), alone), new Tick(now)).State;
        var proposed = RaftStep.Next(leader, new Propose(now, 1, 1, new byte[4]));
        Assert.DoesNotContain(proposed.Effects, e => e is Send);
        now += leader.Settings.Heartbeat;
        Assert.DoesNotContain(RaftStep.Next(proposed.State, new Tick(now)).Effects, e => e is Send);

        var stored = RaftStep
            .Next(proposed.State, new Stored(now, new LogPosition(leader.Term, leader.Lead!.ServesFrom)))
            .State;
        var told = RaftStep.Next(stored, new Tick(now)).Effects.OfType<Send>().ToList();
        Assert.Contains(told, s => s.To == observer && s.Message is Append);
        Assert.Contains(told, s => s.To == observer && s.Message is Heartbeat);
    }

    [Fact]
    public void Membership_is_restored_from_the_state_and_then_from_later_log_entries()
    {
        var old = Membership.FromVoters([A]) with { Epoch = 1 };
        var s = Start(Log(1, 10, (4, old), (8, Later)), At(1, 6) with { Membership = old with { Epoch = 2 } });
        Assert.Equal([6ul, 8], s.Memberships.Select(m => m.At.Value));
        Assert.Equal((2ul, 3ul), (s.Memberships[0].Membership.Epoch, s.Membership.Epoch));
        Assert.Equal((6ul, 6ul, 10ul), (s.Committed.Value, s.AppliedUpTo.Value, s.StoredUpTo.Value));
    }

    [Fact]
    public void A_log_that_ends_before_the_state_is_rejected_unless_a_snapshot_was_being_installed()
    {
        Assert.Contains("lost entries", Assert.Throws<RaftLogRefused>(() => Start(Log(1, 5), At(1, 6))).Message);
        Assert.Contains(
            "raft-add-observer",
            Assert
                .Throws<RaftLogRefused>(() => Start(Log(1, 5) with { Expected = At(1, 7).Position }, At(1, 6)))
                .Message
        );
        var s = Start(Log(1, 5) with { Expected = At(2, 9).Position }, At(2, 9));
        Assert.Equal((At(2, 9).Position, At(2, 9).Position, 9ul), (s.Log.Base, s.Log.Last, s.Memberships[^1].At.Value));
    }

    [Fact]
    public void A_state_that_ends_before_the_log_begins_or_belongs_to_another_member_is_rejected()
    {
        var trimmed = Log(1, 9) with { View = Log(1, 9).View.StartAfter(At(1, 7).Position) };
        Assert.Contains("lost applied entries", Assert.Throws<RaftLogRefused>(() => Start(trimmed, At(1, 6))).Message);
        Assert.Contains("different members", Assert.Throws<RaftLogRefused>(() => Start(Log(2, 9), At(1, 6))).Message);
        Assert.Contains("/data/qdb", Assert.Throws<RaftLogRefused>(() => Start(Log(2, 9), At(1, 6))).Message);
    }

    private static RaftState Start(RaftLogContents log, SnapshotInfo state, Membership? founders = null)
    {
        var times = RaftSettings.From(new Settings(Settings.Reference, "eos.raft"));
        return RaftStart.CreateState(
            A,
            times,
            log,
            state,
            founders ?? Founders,
            1,
            new Instant(1_000_000),
            "/data/qdb"
        );
    }

    private static SnapshotInfo At(ulong term, ulong index) =>
        new(new LogPosition(new Term(term), new LogIndex(index)), TimeSpan.FromTicks(5), Founders, 0);

    private static RaftLogContents Log(ulong term, ulong last, params (ulong At, Membership Membership)[] memberships)
    {
        var view =
            last == 0
                ? LogView.Empty
                : new LogView(LogPosition.Start, [(new Term(term), new LogIndex(1))], [], At(term, last).Position);
        return new RaftLogContents(
            new Term(term),
            null,
            view,
            [.. memberships.Select(m => (new LogIndex(m.At), m.Membership))],
            TimeSpan.FromTicks(9),
            LogPosition.Start,
            "folder",
            ImmutableDictionary<MemberId, MemberTrace>.Empty
        );
    }
}
