using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Scheduling;
using Eos.Services;
using Eos.Tests.Support;
using Eos.Views;
using static Eos.Fst.FstProtocol;

namespace Eos.Tests.Properties;

/// <summary>Tests that a view's incrementally updated indexes agree with a full scan of its filesystems.</summary>
public sealed class ViewIndexProperties
{
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(60);

    private readonly NodeLiveness[] _pulses = [.. Enumerable.Range(0, 5).Select(node => PulseOf($"node{node}"))];
    private ViewState _view = ViewState.Empty;
    private Instant _now = new(1_700_000_000_000_000_000);
    private ulong _reports;

    public static TheoryData<int> SeedRows => [.. Seeds.Range(2)];

    [Theory]
    [MemberData(nameof(SeedRows))]
    public void Indexes_match_a_full_scan_after_any_reports_losses_and_timeouts(int seed)
    {
        var random = new Random(seed);
        var absences = new OfflineFilesystems([], (_, _) => { });
        for (var step = 0; step < 1_500; step++)
        {
            Change(random);
            var places = new LocationEvaluator(_view, _now, Silence, ImmutableHashSet<FsId>.Empty);
            var all = _view.Filesystems;

            var away = all.Keys.Where(fs => places.PresenceOf(fs) != Presence.Online);
            Assert.Equal(away, absences.Update(places).Keys.Order());
            Assert.Empty(all.Keys.Where(fs => !places.Of(fs).IsWritable).Except(places.PossiblyUnavailable));
            Assert.Equal(
                all.Keys.Where(fs => all[fs].Report.Health is { Swept: false, Boot: BootStatus.Booted }),
                ViewRules.Unswept(_view)
            );
            Assert.Empty(all.Values.Where(fs => !fs.Report.Missing.IsEmpty).Except(_view.NeedingAttention));
            Assert.Equal(
                ViewRules.Nodes(_view, _now, Silence).Select(node => node.ClockProblem).OfType<string>(),
                ClockWatch.Differences(_view, _now, Silence).Select(clock => clock.Value)
            );
            CompareGroups(places);
        }
    }

    [Fact]
    public void Healthy_disks_of_linked_nodes_need_no_individual_check()
    {
        foreach (var pulse in _pulses)
            pulse.Renew(_now, TimeSpan.Zero, FsSystem.None);
        for (var fs = 1u; fs <= 100; fs++)
            _view = _view.Apply(ReportOf(fs), _pulses[fs % 5]);
        Assert.Empty(new LocationEvaluator(_view, _now, Silence, ImmutableHashSet<FsId>.Empty).PossiblyUnavailable);
    }

    private static NodeLiveness PulseOf(string node) => new(node, new(Instant.Epoch, default, default, FsSystem.None));

    private void CompareGroups(LocationEvaluator places)
    {
        var rules = new CandidateRules(_view, _now, Silence);
        var groups = _view.Spaces.Values.SelectMany(space => space.ByGroup).OrderBy(group => group.Key).ToList();
        Assert.Equal(
            ViewRules.Groups(_view, _now, Silence).Select(group => (group.Name, group.Sums.Used, group.Sums.Capacity)),
            groups.Select(group => (group.Key, group.Value.Used, group.Value.Capacity))
        );
        Assert.Equal(
            _view
                .Filesystems.Keys.Select(places.Of)
                .OrderBy(fs => fs.Group)
                .Select(fs => (fs.Fs, fs.Node, fs.IsWritable, _view.Filesystems[fs.Fs].Report.Usage.Free)),
            groups
                .SelectMany(group => group.Value.Entries.Select(seat => rules.Of(seat, "default", group.Key)))
                .Select(fs => (fs.Fs, fs.Node, fs.Writable, fs.Free))
        );
    }

    private void Change(Random random)
    {
        _now += TimeSpan.FromSeconds(2);
        var fs = (uint)random.Next(1, 80);
        var pulse = _pulses[fs % 5];
        pulse.Renew(_now, TimeSpan.FromMinutes(random.Next(3) / 2), FsSystem.None);
        var report = ReportOf(fs);
        report = random.Next(12) switch
        {
            0 => report with { Status = (ConfigStatus)random.Next(8) },
            1 => report with { Health = report.Health with { Boot = BootStatus.Down } },
            2 => report with { Health = report.Health with { Swept = false } },
            3 => report with { Missing = [new FileId(1)] },
            4 => report with { Identity = report.Identity with { Group = $"default.{random.Next(3)}" } },
            _ => report with { Usage = report.Usage with { Free = (ulong)random.Next(1000) } },
        };
        _view = random.Next(12) switch
        {
            0 => _view.WithLost([new FsId(fs)], random.Next(2) == 0 ? _now : null),
            1 => _view.WithSilent(new FsId(fs), pulse),
            2 => _view.Apply(report, _now),
            3 => _view.Apply(_view.Configuration),
            _ => _view.Apply(report, pulse),
        };
        _now += TimeSpan.FromSeconds(random.Next(50) == 0 ? 60 : 0);
    }

    private FsReport ReportOf(uint fs) =>
        new(
            new FsIdentity(new FsId(fs), "uuid", $"node{fs % 5}", 8001, "/", "default", "default.0", ""),
            ConfigStatus.ReadWrite,
            new FsHealth(BootStatus.Booted, Errno.None, "") { Swept = true },
            new FsUsage(1000, 1000, 0, 100, 100, 0),
            FsLoad.Idle,
            1,
            ++_reports,
            _now
        );
}
