using Eos.Tests.Support;
using Eos.Tests.Support.Naming;

namespace Eos.Tests.Simulation;

/// <summary>Runs the name checker's workload on simulated nodes and mounts.</summary>
public sealed class NameSimulation
{
    public static TheoryData<int> Runs => [.. Seeds.Range(3)];

    [Theory]
    [MemberData(nameof(Runs))]
    public void Every_call_acts_on_what_its_path_named_while_nodes_pause_lose_links_and_die(int seed)
    {
        var report = SimulatedSite.Run((ulong)seed, NameSimulations.Duration, _ => { });

        Assert.True(report.HasPassed, $"{report}\nreplay with ./eos chaos --sim --names --seeds {seed}..{seed}");
    }

    [Fact]
    public void A_seed_determines_the_history()
    {
        Assert.Equal(Run(), Run());

        static List<NameCall> Run() => SimulatedSite.Run(1, TimeSpan.FromSeconds(2), _ => { }).Calls;
    }
}
