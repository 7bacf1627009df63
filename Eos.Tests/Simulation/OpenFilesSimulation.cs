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
        for (var seed = 3ul; seed <= 32 || (seed <= 300 && !services.IsSupersetOf(all)); seed++)
        {
            var simulation = OpenFilesRun.Execute(seed);
            commits += simulation.Model.Commits;
            services.UnionWith(simulation.World.Work.Select(kind => kind.Split(' ')[0]));
        }

        Assert.InRange(commits, 300, int.MaxValue);
        Assert.Superset(all, services);
    }

    [Fact]
    public void Every_copy_holds_the_acknowledged_data_despite_faults_during_fills()
    {
        for (var seed = 1ul; seed <= 16; seed++)
            OpenFilesRun.Execute(seed, hasFills: true);
    }

    [Theory]
    [InlineData(194ul)] // A rejected copy is discarded late.
    [InlineData(908ul)] // LRU removes a file that replaced a file under update.
    [InlineData(1378ul)] // A rename replaces a file under update with one that needs repair.
    [InlineData(2509ul)] // A write begins while the draft is being committed for another writer.
    [InlineData(2585ul)] // A crash leaves a copy beside an item; the file is deleted before the sweep.
    public void Seeds_that_hit_rare_races_run_without_a_violation(ulong seed) =>
        Assert.NotEqual(0, OpenFilesRun.Execute(seed).Model.Commits);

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
