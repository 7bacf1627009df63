using Eos.Tests.Support.Files;

namespace Eos.Tests.Simulation;

public class OpenFilesSimulation
{
    [Fact]
    public void Every_copy_holds_the_acknowledged_data_despite_faults()
    {
        var commits = 0;
        var services = new HashSet<string>();
        string[] others = ["repair", "fsck", "scan", "drain", "groupdrain", "clone", "converter", "lru"];
        HashSet<string> all = [.. others, "balancer", "groupbalancer", "geobalancer"];
        // Few seeds drain a group.
        for (var seed = 1ul; seed <= 32 || (seed <= 300 && !services.IsSupersetOf(all)); seed++)
        {
            var simulation = OpenFilesRun.Execute(seed);
            commits += simulation.Model.Commits;
            services.UnionWith(simulation.World.Work.Select(kind => kind.Split(' ')[0]));
        }

        Assert.InRange(commits, 300, int.MaxValue);
        Assert.Superset(all, services);
    }

    [Fact]
    public void The_same_seed_produces_the_same_trace()
    {
        for (var seed = 1ul; seed <= 4; seed++)
            Assert.Equal(Tell(seed), Tell(seed));

        // Open ids are cut off because an update gives its later opens random ids.
        static List<string> Tell(ulong seed) =>
            [.. OpenFilesRun.Execute(seed).World.TraceLines.Select(line => line.Split(" of open ")[0])];
    }
}
