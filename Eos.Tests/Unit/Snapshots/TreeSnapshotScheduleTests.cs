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
        Assert.Empty(TreeSnapshotHealth.Check(_tree.Settings, default, _eos.Now));

        _eos.Now += TimeSpan.FromDays(9);
        Assert.Contains("missed", Assert.Single(TreeSnapshotHealth.Check(_tree.Settings, default, _eos.Now)).Text);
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

    [Fact]
    public void At_the_size_limit_old_snapshots_expire_and_the_schedule_resumes()
    {
        _tree.Must($"enable {Top} --limit=1");
        Schedule("hourly=3");
        Run(halfHours: 5);
        _eos.Now += TimeSpan.FromDays(9);
        Run(halfHours: 3, heldBytes: 1);
        Assert.Equal(["@GMT-2027.01.31-13.00.00"], Names);
        Run(halfHours: 2);
        Assert.Equal(["@GMT-2027.02.09-15.30.00", "@GMT-2027.02.09-16.00.00"], Names);
    }

    [Fact]
    public void A_limit_expires_no_snapshot_sooner_than_the_same_schedule_without_it() => Seeds.ForAll(5, random =>
        {
            TreeSnapshotScheduleTests limited = new(),
                free = new();
            var periods = $"hourly={random.Next(1, 5)} daily={random.Next(1, 4)}";
            limited._tree.Must($"enable {Top} --limit=1");
            limited.Schedule(periods);
            free.Schedule(periods);
            var created = new HashSet<string>();
            for (var step = 0; step < 150; step++)
            {
                limited._eos.Now = free._eos.Now += TimeSpan.FromHours(random.Next(8) == 0 ? random.Next(60) : 0);
                limited.Run(halfHours: 1, heldBytes: (ulong)random.Next(3));
                free.Run(halfHours: 1);
                created.UnionWith(limited.Names);

                Assert.Empty(free.Names.Intersect(created).Except(limited.Names));
                Assert.All(limited.Names, name => Assert.True(string.CompareOrdinal(name, free.Names.First()) >= 0));
                Assert.InRange(limited._tree.Settings.SkippedAt?.Count ?? 0, 0, free._tree.Settings.Schedule.Capacity);
            }
        });

    [Fact]
    public void A_pause_creates_and_expires_nothing_and_keeps_the_schedule_with_its_lock()
    {
        _tree.Must($"enable {Top} --limit=1");
        Schedule("hourly=2 monthly=12 --lock=3h");
        Run(halfHours: 9);
        var before = _tree.Settings;
        _tree.Must($"pause {Top}");
        Run(halfHours: 10);
        _tree.Must($"pause {Top}");
        Run(halfHours: 10, heldBytes: 1);
        Assert.Contains("paused", Assert.Single(TreeSnapshotHealth.Check(_tree.Settings, default, _eos.Now)).Text);

        _tree.Must($"resume {Top}");
        Assert.Equal(before.Serialize(), _tree.Settings.Serialize());
        Run(halfHours: 1);
        Assert.Equal(["@GMT-2027.01.31-11.30.00", "@GMT-2027.01.31-15.00.00", "@GMT-2027.02.01-02.00.00"], Names);
    }

    [Theory]
    [InlineData("hourly=2 daily=9")]
    [InlineData("off")]
    public void A_changed_schedule_names_the_snapshots_that_it_drops_and_keeps_them_for_a_day(string between)
    {
        Schedule("hourly=2 daily=9");
        Run(halfHours: 32);
        var daily = Names.Take(2).ToList();
        Assert.Single(_tree.Must($"schedule {Top} {between}").Lines);

        var lines = _tree.Must($"schedule {Top} hourly=2").Lines;
        Assert.All(daily, name => Assert.Contains($"  {name} after 2027-02-02T03:30:00Z", lines));
        Assert.Contains("KeptUntil", _tree.Settings.Serialize());
        Run(halfHours: 49);
        Assert.Equal(daily, Names.Take(2));
        Run(halfHours: 1);
        Assert.Equal(2, Names.Count());
    }

    [Fact]
    public void Setting_the_old_schedule_again_within_a_day_loses_nothing()
    {
        Schedule("hourly=1 monthly=12 --lock=1h");
        Run(halfHours: 8);
        Assert.Contains("no longer locked", _tree.Must($"schedule {Top} hourly=1").Lines[^1]);
        Run(halfHours: 8);
        Schedule("hourly=1 monthly=12");
        Run(halfHours: 60);
        Assert.Equal(("@GMT-2027.01.31-11.30.00", ""), (Names.First(), _tree.Must("ls").Records[1]["expires"]));
    }

    [Fact]
    public void An_existing_snapshot_can_be_kept_or_locked()
    {
        Schedule("hourly=2");
        Run(halfHours: 2);
        var (kept, locked) = (Names.First(), Names.Last());
        _tree.Must($"keep {Top} {kept}");
        _tree.Must($"lock {Top} {locked} 10h");
        Run(halfHours: 10);

        Assert.Equal(Errno.NotPermitted, ErrorOf($"lock {Top} {locked} 1h"));
        Assert.Equal(Errno.NotPermitted, ErrorOf($"rm {Top} {locked}"));
        Run(halfHours: 12);
        Assert.Equal([kept], Names.SkipLast(2));
        _tree.Remove(kept);
    }

    [Fact]
    public void Invalid_commands_change_nothing()
    {
        Schedule("hourly=255");
        Run(halfHours: 1);
        var (before, snapshot) = (_eos.Instance.State, $"{Top} {Names.Single()}");
        string[] invalid =
        [
            $"keep {snapshot}",
            $"lock {snapshot} 1y",
            $"lock {snapshot}",
            $"lock {snapshot} 7",
            $"lock {snapshot} 99y",
            $"allowance {Top}",
            $"allowance {Top} much",
            $"allowance {Top} 10001%",
            "pause",
            "schedule",
        ];
        Assert.All(invalid, command => Assert.Equal(Errno.Invalid, ErrorOf(command)));
        Assert.Equal(Errno.NoEntry, ErrorOf($"keep {Top} missing"));

        Assert.Same(before, _eos.Instance.State);
    }

    private Errno ErrorOf(string command) => Assert.IsType<Refused>(_tree.Try(command)).Why;

    private void Schedule(string arguments) => Assert.IsType<Report>(_tree.Try($"schedule {Top} {arguments}"));

    private void Run(int halfHours, ulong heldBytes = 0)
    {
        for (var i = 0; i < halfHours; i++, _eos.Now += TimeSpan.FromMinutes(30))
        {
            _tree.Change(now => TreeSnapshotChanges.RemoveExpired(now, _tree.Mark, _eos.Now));
            Assert.IsType<InstanceProtocol.Changed>(
                _tree.Change(now =>
                    heldBytes > 0
                        ? TreeSnapshotChanges.SkipIfFull(now, _tree.Mark, _eos.Now, new(heldBytes, heldBytes, 0))
                        : TreeSnapshotChanges.CreateIfDue(now, _tree.Mark, _eos.Now, 0, default)
                )
            );
            _tree.Change(now => TreeSnapshotChanges.RemoveExpired(now, _tree.Mark, _eos.Now));
        }
    }
}
