using Eos.Tests.Support.Raft;

namespace Eos.Tests.Simulation;

/// <summary>
/// Runs the real state machine on simulated Raft members. Nodes with drifting clocks take over a shard in turn, and
/// their messages are delayed.
/// </summary>
public class FencingSimulation
{
    [Fact]
    public void Only_one_activation_of_an_entity_can_write_and_no_acknowledged_event_is_lost()
    {
        var activations = 0;
        var fenced = 0;
        var acknowledged = 0;
        var roles = 0;
        for (ulong seed = 1; seed <= 60; seed++)
        {
            var writers = RunSimulation(seed, DisabledSafetyRule.Nothing);
            activations = activations + writers.Activations;
            fenced = fenced + writers.Fenced;
            acknowledged = acknowledged + writers.Answered;
            roles = roles + writers.Roles.Count;
        }
        Assert.True(
            activations > 150 && fenced > 30 && acknowledged > 2_000 && roles > 50,
            $"{activations} activations wrote, {fenced} appends were fenced, {acknowledged} events acknowledged, "
                + $"the role was had {roles} times"
        );
    }

    [Theory, InlineData(1), InlineData(2), InlineData(3), InlineData(4)]
    public void The_simulation_detects_a_disabled_fencing_rule(int forgotten)
    {
        for (ulong seed = 1; seed <= 100; seed++)
            if (Record.Exception(() => RunSimulation(seed, (DisabledSafetyRule)forgotten)) is Violation)
                return;
        Assert.Fail($"a hundred runs without {(DisabledSafetyRule)forgotten} showed no violation");
    }

    private static Writers RunSimulation(ulong seed, DisabledSafetyRule forgotten) =>
        (Writers)
            (
                RaftScenario.Of(seed) with
                {
                    Profile = seed % 4 == 0 ? FaultProfile.HandOvers : FaultProfile.Users,
                    Voters = 3 + (int)(seed % 3),
                    Users = world => new Writers(world, forgotten),
                }
            )
                .Run()
                .Clients;
}
