using Eos.Tests.Support.Raft;

namespace Eos.Tests.Simulation;

public class RaftSimulation
{
    /// <summary>The number of seeds in every test run. <c>./eos chaos --sim</c> runs more, as time allows.</summary>
    public const ulong Seeds = 1000;

    /// <summary>The number of seeds per special scenario, each aimed at a rarely exercised rule.</summary>
    public const ulong SeedsPerScenario = 300;

    [Fact]
    public void Five_members_stay_safe() => Assert.Null(RaftScenarios.Run(RaftScenarios.Seeds(1, Seeds)));

    [Fact]
    public void A_group_with_one_voter_stays_safe() =>
        Assert.Null(RaftScenarios.Run(RaftScenarios.Seeds(1, SeedsPerScenario), of: RaftScenario.Alone));

    [Fact]
    public void A_group_with_large_clock_drift_stays_safe() =>
        Assert.Null(RaftScenarios.Run(RaftScenarios.Seeds(1, SeedsPerScenario), of: RaftScenario.OfClocks));

    [Fact]
    public void The_group_makes_progress_between_faults()
    {
        var answered = Enumerable
            .Range(1, 20)
            .Select(seed => RaftScenario.Of((ulong)seed) with { Profile = FaultProfile.Anything })
            .Select(f => f.Run().Clients.Answered)
            .Order()
            .ToList();
        Assert.True(answered[10] > 100, $"median of answered operations in a run: {answered[10]}");
    }

    [Fact]
    public void After_the_faults_there_is_one_leader_and_all_voters_have_the_same_state()
    {
        for (ulong seed = 1; seed <= 50; seed++)
        {
            var world = (RaftScenario.Of(seed) with { Drops = 0 }).Run();
            var voters = world.Members.Where(m => m.State.Lead is not null).ToList();
            Assert.True(
                voters.Count == 1,
                $"seed {seed}: {voters.Count} leaders after the calm: "
                    + string.Join(
                        " | ",
                        world.Members.Select(m =>
                            $"{m.Id} {m.State.Role} t{m.State.Term} v[{string.Join(",", m.State.Membership.Voters)}] last {m.State.Log.Last.Index}"
                        )
                    )
            );
            foreach (var id in voters[0].State.Membership.Voters)
                Assert.True(
                    world.Member(id).Machine.Encode().SequenceEqual(voters[0].Machine.Encode()),
                    $"seed {seed}: {id} differs from the leader: "
                        + string.Join(
                            " | ",
                            world.Members.Select(m =>
                                $"{m.Id} {m.State.Role} last {m.State.Log.Last} base {m.State.Log.Base} committed "
                                + $"{m.State.Committed} stored {m.State.StoredUpTo} applied {m.Applied}"
                            )
                        )
                        + " | "
                        + string.Join(
                            " ",
                            voters[0]
                                .State.Lead!.Peers.Select(p =>
                                    $"{p.Key}:{p.Value.Mode} match {p.Value.Match} next {p.Value.Next} inflight "
                                    + $"{p.Value.InFlightCount} offset {p.Value.Offset}"
                                )
                        )
                );
        }
    }
}
