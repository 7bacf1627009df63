using System.Collections.Immutable;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Services;
using Eos.Tests.Support;
using Eos.Views;
using Xunit.Abstractions;

namespace Eos.Tests.Unit.Services;

/// <summary>Tests the planning cost of background services with 10,000 filesystems in 500 groups.</summary>
public sealed partial class LargeViewTests(ITestOutputHelper output)
{
    private const int Filesystems = 10_000,
        GroupSize = 20,
        MaxTries = 50;

    private static readonly TimeSpan LongestStep = TimeSpan.FromMilliseconds(100);

    [Theory]
    [InlineData("balancer")]
    [InlineData("groupbalancer")]
    [InlineData("geobalancer")]
    public void A_balancer_round_allocates_at_most_32_MiB(string name)
    {
        var facts = FactsWith([name], hasTrouble: false);
        Assert.NotEmpty(Create(name).Sources(facts));

        var before = GC.GetAllocatedBytesForCurrentThread();
        var clock = Stopwatch.StartNew();
        var sources = Create(name).Sources(facts).Count();
        var bytes = GC.GetAllocatedBytesForCurrentThread() - before;

        output.WriteLine($"{name}: {sources} sources in {clock.ElapsedMilliseconds} ms, {bytes >> 20} MiB");
        Assert.InRange(bytes, 0, 32 << 20);
    }

    /// <summary>One node is dead and another is draining; each has a filesystem in every group.</summary>
    [LinuxFact]
    public void A_step_of_every_service_takes_under_100_ms_of_CPU_time_and_32_MiB()
    {
        var facts = FactsWith(
            ["balancer", "groupbalancer", "geobalancer", "groupdrainer", "lru", "inspector"],
            hasTrouble: true
        );
        foreach (var (index, service) in Services().Index())
        {
            // Use the fastest attempt: the first ones include JIT compilation, and any may include a GC.
            var step = Measure(service, facts);
            for (var tries = 1; tries < MaxTries && (tries < 3 || step.Time >= LongestStep); tries++)
                step = new[] { step, Measure(Services()[index], facts) }.MinBy(one => one.Time);

            output.WriteLine($"{service.Name}: {step.Time.TotalMilliseconds:F0} ms, {step.Bytes >> 20} MiB");
            Assert.True(step.Time < LongestStep && step.Bytes < 32 << 20, $"{service.Name} takes {step}");
        }
    }

    private static IService[] Services() => ServiceTable.IndexedFileServices(TimeSpan.FromSeconds(30));

    /// <summary>Measures the CPU time and allocations of one tick of a service.</summary>
    private static (TimeSpan Time, long Bytes) Measure(IService service, ServiceContext facts)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var start = ThreadCpuTime();
        service.MaxConcurrency(facts);
        _ = service.Sources(facts).ToList();
        service.Revise(facts);
        return (ThreadCpuTime() - start, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    /// <summary>Returns the current thread's CPU time, which excludes waiting for a processor.</summary>
    private static TimeSpan ThreadCpuTime()
    {
        const int ThreadCpuClock = 3;
        var time = new long[2];
        Assert.Equal(0, GetClockTime(ThreadCpuClock, time));
        return TimeSpan.FromTicks((time[0] * TimeSpan.TicksPerSecond) + (time[1] / TimeSpan.NanosecondsPerTick));
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetClockTime(int clock, [Out] long[] time);

    private static IService Create(string name) => Services().Single(service => service.Name == name);

    private static ServiceContext FactsWith(string[] switches, bool hasTrouble)
    {
        var now = SystemClock.Instance.Now;
        var reports = Enumerable.Range(0, Filesystems).Select(fs => ReportOf(fs, now)).ToList();
        var dead = OnNode("node0");
        var revision = Revision.None;
        foreach (var name in switches)
        {
            var key = ViewConfiguration.KeyOf("dev", ViewConfiguration.Space, "default", name);
            revision = revision.And(ViewConfiguration.Section, key, "on");
        }

        foreach (var fs in dead.Concat(OnNode("node1")))
            revision = revision
                .Named(fs)
                .With(fs.Id, FsConfiguration.StatusKey, dead.Contains(fs) ? "draindead" : "drain")
                .With(fs.Id, DrainStatus.StateKey, DrainStatus.Draining);
        var configuration = new InstanceInMemory();
        configuration.Answer(new InstanceProtocol.Change(default, _ => revision), now);
        var instance = configuration.State;
        var view = reports.Aggregate(ViewState.Empty.Apply(ViewConfiguration.Parse(instance)), (some, report) =>
            some.Apply(report, now)
        );
        var places = new LocationEvaluator(view, now, TimeSpan.FromMinutes(1), ImmutableHashSet<FsId>.Empty);
        var settings = ServiceSettings.From(new Settings(Settings.Reference, "eos.services"));
        return new ServiceContext(places, instance, [.. dead.Select(fs => fs.Id)], settings);

        List<FstProtocol.FsIdentity> OnNode(string node) =>
            [.. reports.Select(report => report.Identity).Where(fs => hasTrouble && fs.Node == $"{node}:8001")];
    }

    /// <summary>Builds a report in which every second group and one of two sites are fuller.</summary>
    private static FstProtocol.FsReport ReportOf(int fs, Instant now)
    {
        var (group, node) = Math.DivRem(fs, GroupSize);
        var used = (ulong)((group % 2 * 30) + (node % 2 * 50)) * 10_000_000_000;
        return EosInProcess.Report(now) with
        {
            Identity = new(
                new FsId((uint)fs + 1),
                $"uuid-{fs}",
                $"node{node}",
                8001,
                "/disk",
                "default",
                $"default.{group}",
                $"site{node % 2}"
            ),
            Usage = new(1_000_000_000_000, 1_000_000_000_000 - used, 0, 100, 100, 0),
        };
    }
}
