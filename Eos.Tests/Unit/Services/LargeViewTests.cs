using System.Collections.Immutable;
using System.Diagnostics;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Services;
using Eos.Tests.Support;
using Eos.Views;
using Xunit.Abstractions;

namespace Eos.Tests.Unit.Services;

/// <summary>The plans of services over 10 000 filesystems in 500 groups.</summary>
public sealed class LargeViewTests(ITestOutputHelper output)
{
    private const int Filesystems = 10_000,
        GroupSize = 20;

    [Theory]
    [InlineData("balancer")]
    [InlineData("groupbalancer")]
    [InlineData("geobalancer")]
    public void A_round_of_a_balancer_takes_memory_in_proportion_to_the_view(string name)
    {
        var facts = FactsWith(name);
        Assert.NotEmpty(Create(name).Sources(facts));

        var before = GC.GetAllocatedBytesForCurrentThread();
        var clock = Stopwatch.StartNew();
        var sources = Create(name).Sources(facts).Count();
        var bytes = GC.GetAllocatedBytesForCurrentThread() - before;

        output.WriteLine($"{name}: {sources} sources in {clock.ElapsedMilliseconds} ms, {bytes >> 20} MiB");
        Assert.InRange(bytes, 0, 32 << 20);
    }

    private static IService Create(string name) =>
        new IService[] { new FilesystemBalancer(), new GroupBalancer(), new GeoBalancer() }.Single(service =>
            service.Name == name
        );

    private static ServiceFacts FactsWith(string balancer)
    {
        var now = SystemClock.Instance.Now;
        var instance = InstanceState.Empty.With(
            ViewConfiguration.Section,
            ViewConfiguration.KeyOf("dev", ViewConfiguration.Space, "default", balancer),
            "on"
        );
        var view = Enumerable
            .Range(0, Filesystems)
            .Aggregate(ViewState.Empty.Apply(ViewConfiguration.Parse(instance)), (some, fs) =>
                some.Apply(ReportOf(fs, now), now)
            );
        var places = new Places(view, now, TimeSpan.FromMinutes(1), ImmutableHashSet<FsId>.Empty);
        return new ServiceFacts(
            places,
            instance,
            [],
            ServiceSettings.From(new Settings(Settings.Reference, "eos.services"))
        );
    }

    /// <summary>Every second group, and one site, are fuller than the others.</summary>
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
