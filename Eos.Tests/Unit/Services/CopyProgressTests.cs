using System.Collections.Immutable;
using Eos.Admin;
using Eos.Fst;
using Eos.Kernel;
using Eos.Operations;
using Eos.Services;

namespace Eos.Tests.Unit.Services;

/// <summary>Tests the progress that repairs and scans report.</summary>
public sealed class CopyProgressTests
{
    [Fact]
    public void The_time_left_of_a_repair_follows_from_the_copies_of_all_services()
    {
        var rate = new CopyRate(CopyRate.Rebuilt);
        Assert.Empty(rate.Sample(isRunning: true, At(0)));
        rate.Add(10_000_000_000);
        var counts = rate.Sample(isRunning: true, At(100)).ToImmutableSortedDictionary();
        var repair = new ServiceStatus("repair", "running") { Counts = counts };
        var report = new HealthReport(default, [repair, repair with { Name = "drain" }], []);
        report = report with { Counts = report.Counts.Add("degraded", 360) };

        Assert.Equal("repair: 360 files left at 200 MB/s, about 5 h", Assert.Single(CopyProgress.Of(report)).Line);
        Assert.Equal("18000", report.Records.First().Pairs.Single(pair => pair.Key == "repair.timeleft").Value);
        Assert.Empty(rate.Sample(isRunning: false, At(101)));
    }

    [Fact]
    public void A_scan_keeps_its_progress_and_its_last_full_pass_across_a_restart()
    {
        var plan = ScanPlan
            .None.Begin(ScanKind.Replicas, At(1))
            .Begin(ScanKind.Stripes, At(1))
            .End(ScanKind.Stripes, At(5));
        Assert.Equal(new ScanProgress(0, null), plan.ProgressOf(_ => true));

        plan = plan.End(ScanKind.Replicas, At(9)).Begin(ScanKind.Replicas, At(20)).Count(ScanKind.Replicas, 7);
        plan = ScanPlan.Parse(plan.Write());

        Assert.Equal(new ScanProgress(7, At(5)), plan.ProgressOf(_ => true));
        Assert.Equal(new ScanProgress(7, At(9)), plan.ProgressOf(kind => kind == ScanKind.Replicas));
    }

    [Fact]
    public void Random_scan_plans_are_read_back_and_their_truncated_files_are_accepted()
    {
        var random = new Random(77);
        var plan = ScanPlan.None;
        for (var step = 1; step < 500; step++)
        {
            var kind = (ScanKind)random.Next(4);
            plan = plan.IsRunning(kind)
                ? plan.End(kind, At(step))
                : plan.Begin(kind, At(step)).Count(kind, random.Next());
            var text = plan.Write();

            Assert.Equal(plan.Passes, ScanPlan.Parse(text).Passes);
            Assert.Empty(ScanPlan.Parse(text[..random.Next(text.Length)]).Passes.Keys.Except(plan.Passes.Keys));
        }
    }

    private static Instant At(int seconds) => Instant.Epoch + TimeSpan.FromSeconds(seconds);
}
