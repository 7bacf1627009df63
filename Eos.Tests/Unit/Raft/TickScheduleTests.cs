using Eos.Raft;
using Eos.Tests.Support.Raft;
using static Eos.Raft.RaftProtocol;
using static Eos.Tests.Support.Raft.OneMember;

namespace Eos.Tests.Unit.Raft;

/// <summary>Tests ticks with the default timeouts: a 250 ms heartbeat and elections after 1 to 1.5 s.</summary>
public sealed class TickScheduleTests
{
    private readonly OneMember _member = new();
    private readonly TickSchedule _ticks = new(Ms(250));

    [Fact]
    public void A_busy_member_ticks_ten_times_per_heartbeat()
    {
        var ticks = Enumerable.Range(0, 250).Count(round => _ticks.TryTick(_member.Now + Ms(round)));
        Assert.Equal(10, ticks);
    }

    [Fact]
    public void An_idle_leader_sleeps_until_its_next_heartbeat()
    {
        BecomeIdleLeader();
        _member.Pass(Ms(100));
        Assert.Equal(Ms(150), NextTimer());
    }

    [Fact]
    public void Deferred_work_replaces_the_running_timer_with_an_earlier_one()
    {
        BecomeIdleLeader();
        Assert.True(_ticks.TryTick(_member.Now));
        Assert.Equal(Ms(250), NextTimer());

        _member.Pass(Ms(5));
        Assert.Equal(Ms(20), NextTimer(hasDeferredWork: true));
        Assert.Null(NextTimer(hasDeferredWork: true));
        Assert.Null(NextTimer());
    }

    [Fact]
    public void A_follower_starts_an_election_exactly_at_its_deadline()
    {
        _member.Follows(Second, new Term(1), LogPosition.Start, entries: 1, LogIndex.None);
        var deadline = _member.State.Deadline;

        var wakeUps = WakeUntil(_ => _member.State.Role == RoleKind.PreCandidate);

        Assert.Equal(deadline, _member.Now);
        Assert.InRange(wakeUps, 4, 6);
    }

    [Fact]
    public void An_unanswered_append_is_repeated_after_two_heartbeat_intervals()
    {
        BecomeIdleLeader();
        _member.Pass(Ms(100));
        _member.Commits(1);
        var sent = _member.Now;

        WakeUntil(effects => effects.Any(effect => effect is Send { Message: Append } send && send.To == Third));

        Assert.Equal(Ms(500), _member.Now - sent);
    }

    [Fact]
    public void A_leader_without_a_quorum_steps_down_within_a_tick_of_the_election_timeout()
    {
        BecomeIdleLeader();
        _member.Pass(Ms(100));
        _member.AcknowledgedBy(Second, _member.Last);
        var contact = _member.Now;

        WakeUntil(_ => _member.State.Role != RoleKind.Leader);

        Assert.InRange(_member.Now - contact, Ms(1500), Ms(1525));
    }

    private static TimeSpan Ms(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    private TimeSpan? NextTimer(bool hasDeferredWork = false) =>
        _ticks.NextTimer(_member.State, hasDeferredWork, _member.Now);

    private void BecomeIdleLeader()
    {
        _member.Leads();
        _member.AcknowledgedBy(Third, _member.Last);
        _member.Pass(Ms(250));
        _member.Do(now => new Tick(now));
    }

    /// <summary>Fires timers until a tick has the expected result, and returns the number of timers fired.</summary>
    private int WakeUntil(Func<IReadOnlyList<Effect>, bool> isDone)
    {
        for (var wakeUps = 1; wakeUps <= 20; wakeUps++)
        {
            _member.Pass(NextTimer()!.Value);
            _ticks.TimerFired();
            Assert.True(_ticks.TryTick(_member.Now));
            if (isDone(_member.Do(now => new Tick(now))))
                return wakeUps;
        }

        throw new InvalidOperationException("the expected tick did not come");
    }
}
