using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Services;
using Eos.Tests.Support;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Services;

/// <summary>Tests the plans of background services for a view of three groups with one filesystem each.</summary>
public sealed class ViewPlanTests
{
    private static readonly FsId First = new(1);

    /// <summary>Three disks that are 80%, 50% and 20% full. The fullest disk also has the most free bytes.</summary>
    private static readonly (ulong Capacity, ulong Free)[] Disks = [(10_000, 2000), (2000, 1000), (500, 400)];

    private readonly NamespaceInMemory _eos = new() { View = ViewState.Empty };
    private readonly FilesystemDrain _drain = new();
    private ulong _reports;

    public ViewPlanTests() => Report(openForWrite: 0);

    [Theory]
    [InlineData("engine=std", "default.0", "default.2")]
    [InlineData("engine=minmax", "", "")]
    [InlineData("engine=minmax min_threshold=30 max_threshold=40", "default.0 default.1", "default.2")]
    [InlineData("engine=freespace", "default.1 default.2", "default.0")]
    [InlineData("engine=freespace blocklist=default.0", "default.2", "default.1")]
    public void The_group_balancer_engine_determines_the_source_and_target_groups(
        string keys,
        string over,
        string under
    )
    {
        foreach (var key in keys.Split(' '))
            Administer("space", "default", $"space.groupbalancer.{key}");

        var plan = FillLevels.PlanGroups(_eos.Facts.Places, "default");

        Assert.Equal(over, string.Join(' ', plan.Over.Select(group => group.Name).Order()));
        Assert.Equal(under, string.Join(' ', plan.Under.Select(group => group.Name).Order()));
    }

    [Fact]
    public void A_drain_without_progress_stalls_and_then_expires()
    {
        Administer("fs", $"{First}", "configstatus=drain");
        Assert.Equal(DrainStatus.Draining, Tick(TimeSpan.Zero));
        Assert.Equal(DrainStatus.Draining, Tick(TimeSpan.FromSeconds(1)));
        Assert.Equal(DrainStatus.Stalling, Tick(TimeSpan.FromMinutes(11)));
        Assert.Equal(DrainStatus.Expired, Tick(TimeSpan.FromDays(1)));
    }

    [Fact]
    public void The_drain_of_a_dead_disk_does_not_finish_while_an_upload_to_it_is_open()
    {
        Administer("fs", $"{First}", "configstatus=draindead");
        for (var i = 0; i < 4; i++)
            Assert.Equal(DrainStatus.Draining, Tick(TimeSpan.FromSeconds(1), openForWrite: 1, findsNothing: true));

        Assert.Equal(DrainStatus.Drained, Tick(TimeSpan.FromSeconds(1), findsNothing: true));
    }

    [Fact]
    public void A_drain_that_advances_expires_only_a_period_after_its_last_move()
    {
        Administer("fs", $"{First}", "configstatus=drain");
        Tick(TimeSpan.Zero);
        for (var i = 0; i < 4; i++)
            Assert.Equal(DrainStatus.Draining, Tick(TimeSpan.FromHours(20), movesFile: true));

        Assert.Equal(DrainStatus.Stalling, Tick(TimeSpan.FromHours(20)));
        Assert.Equal(DrainStatus.Expired, Tick(TimeSpan.FromHours(5)));
    }

    private static SourceItem FileOnFirst()
    {
        var content = new Content(1, Checksum.None, LayoutId.Create(LayoutType.Plain, 1, ChecksumType.None), [First]);
        var file = new FileRecord(new FileId(1), default, default!, 0, default!, content, null!);
        return new SourceItem(file.Id, default, new Eos.Namespace.FileEntry("f", file));
    }

    private void Administer(string noun, string name, string setting) =>
        Assert.IsType<Report>(_eos.Do(h => new Administer(h, noun, "config", [name, setting], NoOptions)));

    /// <summary>Advances the clock, runs one drain step and returns the drain state of the first filesystem.</summary>
    private string Tick(TimeSpan later, uint openForWrite = 0, bool findsNothing = false, bool movesFile = false)
    {
        _eos.Now += later;
        Report(openForWrite);
        var settings = ServiceSettings.From(new Settings(Eos.Kernel.Settings.Reference, "eos.services"));
        var facts = new ServiceContext(_eos.Facts.Places, _eos.Instance.State, [], settings);
        facts = facts with { OfflineSince = facts.OfflineSince.Add(First, _eos.Now) };
        foreach (var source in _drain.Sources(facts).Where(_ => findsNothing))
            source.Ended!(default);
        foreach (var source in _drain.Sources(facts).Where(_ => movesFile))
            source.Plan(FileOnFirst(), facts, new Tally([]))!.Ended!(new JobResult(default, null));

        var revision = _drain.Revise(facts);
        _eos.Instance.Answer(new InstanceProtocol.Change(_eos.HeadOfAnother().Op, _ => revision), _eos.Now);
        return DrainStatus.Of(_eos.View.Filesystems[First].Configured).State;
    }

    private void Report(uint openForWrite)
    {
        foreach (var (i, (capacity, free)) in Disks.Index())
        {
            var report = new FstProtocol.FsReport(
                new(new FsId((uint)i + 1), $"uuid-{i}", $"node{i}", 8001, "/disk", "default", $"default.{i}", "here"),
                FstProtocol.ConfigStatus.ReadWrite,
                new FstProtocol.FsHealth(FstProtocol.BootStatus.Booted, Errno.None, ""),
                new FstProtocol.FsUsage(capacity, free, 0, 100, 100, 0),
                FstProtocol.FsLoad.Idle with
                {
                    OpenForWrite = openForWrite,
                },
                1,
                ++_reports,
                _eos.Now
            );
            _eos.View = _eos.View.Apply(report, _eos.Now);
        }
    }
}
