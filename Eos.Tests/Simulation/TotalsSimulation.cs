using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;

namespace Eos.Tests.Simulation;

/// <summary>
/// Simulates a randomly changing directory tree. Reports of totals are lost, duplicated and delayed, and directories
/// crash and are passivated.
/// </summary>
public sealed partial class TotalsSimulation
{
    private static readonly TotalsSettings Settings = DirectoryModel.Settings.Totals;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Totals_match_a_recount_once_the_tree_has_settled(int part)
    {
        for (var seed = part * 1000; seed < part * 1000 + 40; seed++)
        {
            var world = new World(seed);
            world.Run(changes: 150, isRough: true);
            world.Settle();
            world.Check();
        }
    }

    /// <summary>One event covers the reports of all children of a directory.</summary>
    [Fact]
    public void A_busy_tree_costs_each_directory_at_most_one_event_and_one_report_per_interval()
    {
        var world = new World(7);
        world.Grow(width: 200);
        var events = world.TotalsEventCount(DirectoryId.Root);
        var reports = world.Reports;
        var begun = world.Now;
        for (var i = 0; i < 2000; i++)
            world.PutSomewhere();
        var intervals = (world.Now - begun) / Settings.Interval + 2;
        Assert.InRange(world.TotalsEventCount(DirectoryId.Root) - events, 1, intervals);
        Assert.InRange(world.Reports - reports, 1, 200 * intervals);
        world.Settle();
        world.Check();
        Assert.Equal(0, world.Timers); // An idle directory whose report is acknowledged needs no timer.
    }
}
