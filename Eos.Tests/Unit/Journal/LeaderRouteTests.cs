using Eos.Journal;
using Eos.Raft;

namespace Eos.Tests.Unit.Journal;

public class LeaderRouteTests
{
    private static readonly MemberId A = new("a:1"),
        B = new("b:1"),
        C = new("c:1");
    private readonly LeaderRoute _route = LeaderRoute.None with { Members = [A, B, C] };
    private readonly LeaderRoute _own = LeaderRoute.None with { Members = [A, B, C], LocalMember = A };

    [Fact]
    public void Without_a_leader_the_members_are_tried_in_turn()
    {
        var route = _route;
        foreach (var expected in new[] { A, B, C, A })
        {
            Assert.Equal(expected, route.Target);
            (route, var atOnce) = route.OnRejected(expected, null);
            Assert.False(atOnce);
        }
    }

    [Fact]
    public void A_rejection_that_names_the_leader_redirects_to_it_immediately()
    {
        var (route, atOnce) = _route.OnRejected(A, C);
        Assert.True(atOnce);
        Assert.Equal(C, route.Target);
        Assert.Equal(C, route.OnResponse(C).Target);
    }

    [Fact]
    public void Two_members_that_redirect_to_each_other_are_not_followed_forever()
    {
        var route = _route;
        var tries = 0;
        while (true)
        {
            var asked = route.Target!.Value;
            (route, var atOnce) = route.OnRejected(asked, asked == A ? B : A);
            if (!atOnce)
                break;
            Assert.True(++tries < 10);
        }
        Assert.Null(route.Leader);
    }

    [Fact]
    public void A_leader_that_does_not_respond_is_abandoned() =>
        Assert.NotEqual(B, _route.OnResponse(B).OnTimeout(B).Target);

    /// <summary>The leader may only be slow; if it is down, the local member soon reports that.</summary>
    [Fact]
    public void An_unresponsive_leader_known_to_the_local_member_is_retried_and_eventually_abandoned()
    {
        var route = _own.OnLeaderReported(B).OnTimeout(B);
        Assert.Equal(B, route.Target);
        for (var i = 0; i < 1000 && route.Target == B; i++)
            route = route.OnTimeout(B);
        Assert.NotEqual(B, route.Target);
    }

    [Fact]
    public void A_local_member_without_a_leader_is_retried_until_it_has_one()
    {
        var route = _own.OnLeaderReported(B).OnLeaderReported(null);
        for (var i = 0; i < 50; i++)
        {
            Assert.Equal(A, route.Target);
            (route, var atOnce) = route.OnRejected(A, null);
            Assert.False(atOnce);
        }
        Assert.Equal(C, route.OnLeaderReported(C).Target);
    }

    /// <summary>The local member may be partitioned or removed from the group.</summary>
    [Fact]
    public void A_local_member_that_never_finds_a_leader_is_skipped()
    {
        var route = _own.OnLeaderReported(null);
        for (var i = 0; i < 1000 && route.Target == A; i++)
            (route, _) = route.OnRejected(A, null);
        Assert.Equal(B, route.Target);
    }

    [Fact]
    public void A_removed_founder_falls_back_to_the_last_leader_that_it_knew()
    {
        var route = (_own with { Members = [A] }).OnLeaderReported(B).OnLeaderReported(null);
        for (var i = 0; i < 1000 && route.Target == A; i++)
            (route, _) = route.OnRejected(A, null);
        Assert.Equal(B, route.Target);
    }

    [Fact]
    public void An_overloaded_leader_is_retried() =>
        Assert.Equal((_route.OnLeaderReported(B), false), _route.OnLeaderReported(B).OnRejected(B, null));

    [Fact]
    public void A_late_reply_from_a_former_leader_does_not_change_the_route() =>
        Assert.Equal((_route.OnLeaderReported(B), true), _route.OnLeaderReported(B).OnRejected(A, C));
}
