using System.Collections.Immutable;
using Eos.Master;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Unit.Master;

public sealed class MasterRulesTests
{
    private static readonly MasterSettings Settings = new(
        TimeSpan.FromSeconds(10),
        TimeSpan.FromMilliseconds(500),
        TimeSpan.FromSeconds(20),
        TimeSpan.FromSeconds(2),
        100,
        0.01
    );
    private static readonly ImmutableSortedSet<string> Everyone = ["a", "b", "c"];

    private static TimeSpan At(double seconds) => TimeSpan.FromSeconds(seconds);

    private static MasterInput.Looked Free(string wanted = "", bool failover = true, string last = "") =>
        new("", new MasterWishes(wanted, failover, last), Everyone);

    private static (MasterState State, ImmutableArray<MasterEffect> Effects) Next(
        MasterState s,
        MasterInput input,
        double now
    ) => MasterRules.Next(s, input, "a", At(now), Settings);

    private static MasterState Master() =>
        Next(Next(MasterState.Start, Free(), 0).State, new MasterInput.Granted(7, At(0)), 0.1).State;

    [Fact]
    public void A_standby_acquires_a_free_role_and_starts_its_services_with_the_granted_token()
    {
        var asking = Next(MasterState.Start, Free(), 0);
        Assert.IsType<MasterEffect.Acquire>(Assert.Single(asking.Effects));
        var (state, effects) = Next(asking.State, new MasterInput.Granted(7, At(0)), 0.1);
        Assert.Equal(MasterPhase.Master, state.Phase);
        Assert.Equal(7ul, effects.OfType<MasterEffect.StartServices>().Single().Token);
        Assert.Contains("token 7", effects.OfType<MasterEffect.Record>().Single().Text);
    }

    [Fact]
    public void A_standby_does_not_try_to_acquire_a_role_that_is_held() =>
        Assert.Empty(Next(MasterState.Start, new MasterInput.Looked("b", MasterWishes.None, Everyone), 0).Effects);

    [Fact]
    public void A_grant_that_arrives_too_late_is_released()
    {
        var asking = Next(MasterState.Start, Free(), 0).State;
        var (state, effects) = Next(asking, new MasterInput.Granted(7, At(0)), 9.95);
        Assert.Equal(MasterState.Start, state);
        Assert.Equal(new MasterEffect.GiveBack(7), Assert.Single(effects));
    }

    [Fact]
    public void The_lease_is_renewed_at_half_its_duration_and_the_renewal_is_retried_until_answered()
    {
        var master = Master();
        Assert.Empty(Next(master, new MasterInput.Tick(), 4.8).Effects);
        var (asked, effects) = Next(master, new MasterInput.Tick(), 5);
        Assert.Equal(new MasterEffect.Renew(7), Assert.Single(effects));
        Assert.Empty(Next(asked, new MasterInput.Tick(), 5.4).Effects);
        Assert.Equal(new MasterEffect.Renew(7), Assert.Single(Next(asked, new MasterInput.Tick(), 5.5).Effects));
        var renewed = Next(asked, new MasterInput.Granted(7, At(5)), 5.6).State;
        Assert.Equal(At(5) + TimeSpan.FromSeconds(9.9), renewed.Until);
        Assert.Empty(Next(renewed, new MasterInput.Tick(), 9).Effects);
    }

    [Fact]
    public void A_master_that_cannot_renew_stops_its_services_before_the_lease_expires_for_others()
    {
        var (state, effects) = Next(Master(), new MasterInput.Tick(), 9.9);
        Assert.Equal(MasterPhase.Yielding, state.Phase);
        Assert.IsType<MasterEffect.StopServices>(effects[0]);
        var (ended, nothing) = Next(state, new MasterInput.ServicesStopped(), 10);
        Assert.Equal(MasterState.Start with { LastToken = 7 }, ended);
        Assert.Empty(nothing);
    }

    [Fact]
    public void A_master_that_has_lost_its_lease_stops_immediately() =>
        Assert.IsType<MasterEffect.StopServices>(Next(Master(), new MasterInput.NotGranted(), 6).Effects[0]);

    [Fact]
    public void A_master_whose_session_has_expired_stops_immediately_and_releases_nothing()
    {
        var (state, effects) = Next(Master(), new MasterInput.SessionLost(), 1);
        Assert.IsType<MasterEffect.StopServices>(effects[0]);
        Assert.Empty(Next(state, new MasterInput.ServicesStopped(), 1.1).Effects);
        Assert.Empty(Next(MasterState.Start, new MasterInput.SessionLost(), 1).Effects);
    }

    [Fact]
    public void A_node_that_has_lost_the_role_takes_it_again_only_with_a_new_token()
    {
        var lost = Next(Master(), new MasterInput.SessionLost(), 1).State;
        var standby = Next(lost, new MasterInput.ServicesStopped(), 1.1).State;
        var (refused, effects) = Next(Next(standby, Free(), 2).State, new MasterInput.Granted(7, At(2)), 2.1);
        Assert.Equal(new MasterEffect.GiveBack(7), Assert.Single(effects));

        var taken = Next(Next(refused, Free(), 3).State, new MasterInput.Granted(9, At(3)), 3.1);
        Assert.Contains(new MasterEffect.StartServices(9), taken.Effects);
    }

    [Fact]
    public void The_lease_holder_has_the_role_only_while_its_session_is_valid()
    {
        var node = new Incarnation("a:1", 5);
        var other = new Incarnation("a:1", 6);
        var row = new LeaseRow("master", node.ToString(), 7, At(1));
        var sessions = ImmutableDictionary<Incarnation, TimeSpan>.Empty.Add(node, At(1));
        Assert.Equal(row, MasterRules.RoleOf([row with { Name = "master-x" }, row], sessions));
        Assert.Null(MasterRules.RoleOf([row with { Remaining = TimeSpan.Zero }], sessions));
        Assert.Null(MasterRules.RoleOf([row], sessions.Remove(node).Add(other, At(1))));
        Assert.Null(MasterRules.RoleOf([row with { Holder = "nobody's name" }], sessions));
    }

    [Fact]
    public void A_master_hands_over_to_the_requested_node_once_its_services_have_stopped()
    {
        var (yielding, effects) = Next(
            Master(),
            new MasterInput.Looked("a", new MasterWishes("b", true, "a"), Everyone),
            1
        );
        Assert.IsType<MasterEffect.StopServices>(effects[0]);
        Assert.DoesNotContain(effects, e => e is MasterEffect.GiveBack);
        var (state, after) = Next(yielding, new MasterInput.ServicesStopped(), 1.1);
        Assert.Equal(new MasterEffect.GiveBack(7), Assert.Single(after));
        Assert.Equal(MasterState.Start with { LastToken = 7 }, state);
    }

    [Fact]
    public void A_master_retries_clearing_the_move_request_and_recording_itself_as_the_last_master()
    {
        Assert.IsType<MasterEffect.Settle>(
            Assert.Single(
                Next(Master(), new MasterInput.Looked("a", new MasterWishes("a", true, "a"), Everyone), 1).Effects
            )
        );
        Assert.IsType<MasterEffect.Settle>(
            Assert.Single(
                Next(Master(), new MasterInput.Looked("a", new MasterWishes("", true, "b"), Everyone), 1).Effects
            )
        );
        Assert.Empty(Next(Master(), new MasterInput.Looked("a", new MasterWishes("", true, "a"), Everyone), 1).Effects);
    }

    [Fact]
    public void A_requested_node_that_is_offline_does_not_get_the_role()
    {
        Assert.IsType<MasterEffect.Settle>(
            Assert.Single(
                Next(Master(), new MasterInput.Looked("a", new MasterWishes("gone", true, "a"), Everyone), 1).Effects
            )
        );
        Assert.NotEmpty(Next(MasterState.Start, Free(wanted: "gone"), 1).Effects);
    }

    [Fact]
    public void Other_nodes_leave_a_free_role_to_the_requested_node()
    {
        Assert.Empty(Next(MasterState.Start, Free(wanted: "b"), 1).Effects);
        Assert.NotEmpty(Next(MasterState.Start, Free(wanted: "a"), 1).Effects);
    }

    [Fact]
    public void Without_failover_only_the_last_master_or_the_requested_node_acquires_the_role()
    {
        Assert.Empty(Next(MasterState.Start, Free(failover: false, last: "b"), 1).Effects);
        Assert.NotEmpty(Next(MasterState.Start, Free(failover: false, last: "a"), 1).Effects);
        Assert.NotEmpty(Next(MasterState.Start, Free(wanted: "a", failover: false, last: "b"), 1).Effects);
        Assert.NotEmpty(Next(MasterState.Start, Free(failover: false), 1).Effects);
    }

    [Fact]
    public void A_stopping_node_stops_its_services_releases_the_role_and_does_not_reacquire_it()
    {
        var (yielding, effects) = Next(Master(), new MasterInput.Leave(), 1);
        Assert.Contains(new MasterEffect.StopServices(), effects);
        var (left, back) = Next(yielding, new MasterInput.ServicesStopped(), 1.1);
        Assert.Equal(new MasterEffect.GiveBack(7), Assert.Single(back));
        Assert.Empty(Next(left, Free(), 2).Effects);
        Assert.Empty(Next(left, Free(wanted: "a"), 2).Effects);
    }

    [Fact]
    public void A_grant_that_arrives_while_the_node_is_stopping_is_released()
    {
        var asking = Next(MasterState.Start, Free(), 0).State;
        var (stopping, none) = Next(asking, new MasterInput.Leave(), 0.1);
        Assert.Empty(none);
        Assert.Equal(
            new MasterEffect.GiveBack(7),
            Assert.Single(Next(stopping, new MasterInput.Granted(7, At(0)), 0.2).Effects)
        );
        Assert.Empty(Next(Next(stopping, new MasterInput.NotGranted(), 0.2).State, Free(), 1).Effects);
    }
}
