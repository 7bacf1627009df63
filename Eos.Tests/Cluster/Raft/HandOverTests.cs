using Eos.Tests.Support;
using Eos.Tests.Support.Raft;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Checks that a stopping member first transfers leadership, and answers all waiting requests.</summary>
public class HandOverTests
{
    [Fact]
    public async Task A_retiring_leader_transfers_leadership_before_it_stops()
    {
        await using var group = await TestGroup.Start(3);
        // Find the leader on each attempt, because it may change on a busy machine.
        await Eventually.Is(
            async () => await (await group.Leader()).Change(new Retire()),
            said => said == "done",
            "another stands"
        );
        await group.Leader();
    }

    [Fact]
    public async Task A_leader_with_no_successor_keeps_serving()
    {
        await using var group = await TestGroup.Start(1);
        Assert.Equal("no other full node can take over as leader now", await group[0].Change(new Retire()));
        Assert.Equal((TestSubmissionOutcome.Applied, ""), await OutcomeOf(group[0].Submit("a=1")));
    }

    [Fact]
    public async Task Every_write_is_answered_when_the_leader_shuts_down_gracefully()
    {
        await using var group = await TestGroup.Start(3);
        var leader = await group.Leader();
        var submissions = Enumerable.Range(0, 1000).Select(i => leader.Submit($"k{i}={i}")).ToList();
        await submissions[300].Answer.WaitAsync(Eventually.Timeout);
        var stopped = leader.Stop();
        var fates = await Task.WhenAll(submissions.Select(OutcomeOf)).WaitAsync(Eventually.Timeout);
        await stopped;
        await group.Leader();
        var state = $";{await group.Agreed()};";
        for (var i = 0; i < fates.Length; i++)
            if (fates[i].Fate != TestSubmissionOutcome.Unknown)
                Assert.True(
                    state.Contains($";k{i}={i};") == (fates[i].Fate == TestSubmissionOutcome.Applied),
                    $"k{i}: {fates[i]}"
                );
    }

    [Fact]
    public async Task A_member_that_has_shut_down_rejects_requests_immediately()
    {
        await using var group = await TestGroup.Start(1);
        var before = group[0].Submit("a=1");
        Assert.Equal("done", await group[0].Change(new End()));
        await before.Answer.WaitAsync(Eventually.Timeout);
        Assert.Equal(TestSubmissionOutcome.Refused, (await OutcomeOf(group[0].Submit("b=1"))).Fate);
        Assert.Null(await group[0].Read("a"));
        Assert.Equal("done", await group[0].Change(new End()));
        Assert.Equal("the member is shut down", (await group[0].Describe()).Health.Stopped);
    }

    private static async Task<(TestSubmissionOutcome Fate, string Text)> OutcomeOf(TestSubmission s)
    {
        var (fate, text, _) = await s.Answer.WaitAsync(Eventually.Timeout);
        return (fate, text);
    }
}
