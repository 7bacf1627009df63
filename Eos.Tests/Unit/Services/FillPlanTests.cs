using Eos.Scheduling;

namespace Eos.Tests.Unit.Services;

/// <summary>Tests that balancing converges and moves little more data than necessary.</summary>
public sealed class FillPlanTests
{
    private const double Capacity = 1e12,
        Threshold = 0.05;

    [Fact]
    public void Balancing_500_groups_converges_and_moves_at_most_20_percent_more_than_needed()
    {
        var random = new Random(5);
        var (moved, needed) = (0.0, 0.0);
        for (var group = 0; group < 500; group++)
        {
            var levels = Enumerable
                .Range(0, 20)
                .Select(fs => new FillLevel(
                    $"{fs}",
                    Capacity * (fs < group % 4 ? 0 : 0.3 + (0.4 * random.NextDouble())),
                    Capacity
                ))
                .ToList();
            var mean = levels.Average(level => level.Filled);
            needed +=
                Capacity
                * Math.Max(
                    levels.Sum(level => Math.Max(0, level.Filled - mean - Threshold)),
                    levels.Sum(level => Math.Max(0, mean - Threshold - level.Filled))
                );

            var plan = FillPlan.Around(levels, Threshold, Threshold);
            for (var round = 0; round < 4; round++)
            {
                moved += Move(plan, random);
                plan = FillPlan.Around(plan.Levels, Threshold, Threshold);
            }

            Assert.All(plan.Levels, level => Assert.InRange(level.Filled, mean - Threshold, mean + Threshold));
            Assert.DoesNotContain(levels, level => plan.IsSource(level.Name));
        }

        Assert.InRange(moved / needed, 1, 1.2);
    }

    [Fact]
    public void A_file_is_not_moved_if_that_would_reverse_the_imbalance()
    {
        var plan = FillPlan.Around([new FillLevel("a", 30, 100), new FillLevel("b", 10, 100)], Threshold, Threshold);

        Assert.Null(plan.Reserve("a", 20, _ => true));
        Assert.Equal("b", plan.Reserve("a", 10, _ => true));
        Assert.False(plan.IsSource("a"));
        plan.Cancel("a", "b", 10);
        Assert.True(plan.IsSource("a"));
    }

    /// <summary>Runs one round with files of up to 1% of a filesystem, and returns the bytes moved.</summary>
    private static double Move(FillPlan plan, Random random)
    {
        var moved = 0.0;
        foreach (var name in plan.Levels.Select(level => level.Name).ToList())
        {
            for (var files = 0; files < 200 && plan.IsSource(name); files++)
            {
                var bytes = Capacity / 100 * random.NextDouble();
                moved += plan.Reserve(name, bytes, _ => true) is null ? 0 : bytes;
            }
        }

        return moved;
    }
}
