using Eos.Admin;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Snapshots;

public class TreeSnapshotScheduleTests
{
    private const string Top = "/eos/dev";

    private readonly NamespaceInMemory _eos = new() { Now = Instant.From(new(2027, 1, 31, 11, 30, 0, TimeSpan.Zero)) };
    private readonly SnapshotsInMemory _tree;

    public TreeSnapshotScheduleTests() => _tree = new SnapshotsInMemory(_eos, Top).Enable();

    private IEnumerable<string> Names => _tree.Settings.Snapshots.Select(snapshot => snapshot.Name);

    [Fact]
    public void A_schedule_keeps_the_first_snapshot_of_its_latest_periods_and_all_manual_ones()
    {
        _tree.Create("manual");
        Schedule("hourly=2 daily=2");
        Run(halfHours: 100);
        Assert.Equal(
            [
                "manual",
                "@GMT-2027.02.01-00.00.00",
                "@GMT-2027.02.02-00.00.00",
                "@GMT-2027.02.02-12.00.00",
                "@GMT-2027.02.02-13.00.00",
            ],
            Names
        );
    }

    [Fact]
    public void An_outage_expires_nothing_and_health_reports_it()
    {
        Schedule("hourly=3");
        Run(halfHours: 4);
        Assert.Empty(TreeSnapshotHealth.Check(_tree.Settings, 0, _eos.Now));

        _eos.Now += TimeSpan.FromDays(9);
        Assert.Contains("missed", Assert.Single(TreeSnapshotHealth.Check(_tree.Settings, 0, _eos.Now)).Text);
        Run(halfHours: 1);
        Assert.Equal(3, Names.Count());
    }

    [Fact]
    public void Manual_snapshots_leave_room_for_the_schedule()
    {
        Schedule("hourly=24 daily=30 --lock=7d");
        for (var i = 0; _tree.Try($"create {Top} m{i}") is Report; i++) { }
        Assert.Equal(56, Names.Count());
        Run(halfHours: 48 * 8);
        // Those of the last seven days are locked, and the two days before them keep one each.
        Assert.Equal(56 + (7 * 24) + 1 + 2, Names.Count());
    }

    [Fact]
    public void Any_schedule_stays_within_its_capacity_and_removes_no_locked_snapshot() => Seeds.ForAll(20, random =>
        {
            string[] periods =
            [
                .. ((string[])["hourly", "daily", "weekly", "monthly"])
                    .Where(_ => random.Next(2) == 0)
                    .Select(name => $"{name}={random.Next(1, 5)}")
                    .DefaultIfEmpty("daily=1"),
            ];
            var schedule = TreeSnapshotSchedule.Parse(periods).Schedule with { LockSeconds = random.Next(3) * 50_000 };
            Assert.Equal(string.Join(' ', periods), $"{schedule}");
            var (kept, last) = (new List<TreeSnapshot>(), 0L);
            for (var now = 1_800_000_000L; now < 1_810_000_000; now += random.Next(1, 9000))
            {
                kept =
                [
                    .. kept.Except(schedule.FindExpired(kept).Where(one => one.CreatedAt + schedule.LockSeconds < now)),
                ];
                if (schedule.IsDue(last, now))
                    kept.Add(new(0, 0, "", last = now) { IsScheduled = true });
                Assert.InRange(kept.Count, 1, schedule.Capacity);
                Assert.Equal(last, kept[^1].CreatedAt);
            }
        });

    private void Schedule(string arguments) => Assert.IsType<Report>(_tree.Try($"schedule {Top} {arguments}"));

    private void Run(int halfHours)
    {
        for (var i = 0; i < halfHours; i++, _eos.Now += TimeSpan.FromMinutes(30))
        {
            _tree.Change(now => TreeSnapshotChanges.RemoveExpired(now, _tree.Mark, _eos.Now));
            Assert.IsType<InstanceProtocol.Changed>(
                _tree.Change(now => TreeSnapshotChanges.CreateIfDue(now, _tree.Mark, _eos.Now, 0, 0))
            );
            _tree.Change(now => TreeSnapshotChanges.RemoveExpired(now, _tree.Mark, _eos.Now));
        }
    }
}
