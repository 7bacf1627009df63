using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Dora's quota is 100 bytes, and so are the allowances of her bin and of snapshots.</summary>
public sealed class QuotaAdviceTests
{
    private const string Top = "/eos/dev",
        Home = $"{Homes}/dora";

    private const uint Dora = Gid + 1;

    private readonly LabInMemory _lab = new();
    private readonly SnapshotsInMemory _tree;
    private readonly BinsInMemory _bins;

    public QuotaAdviceTests()
    {
        _lab.Run(Root, "user add dora --quota=100");
        _lab.Run(Root, "recycle config --allowance=100%");
        _tree = new SnapshotsInMemory(Eos, Top).Enable();
        _tree.Must($"allowance {Top} 100%");
        _bins = new(Eos);
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Fact]
    public async Task A_purge_that_frees_nothing_is_not_advised_and_says_so_first()
    {
        for (var i = 0; i < 4; i++)
            Discard($"f{i}", 45, isInSnapshot: true);

        var error = TryWrite(45)!;
        Assert.Contains("snapshots may hold the deleted files", error);
        Assert.Contains("('eos user set dora --quota SIZE')", error);
        Assert.DoesNotContain("purge deleted files", error);

        var preview = await _lab.CliAsync(Dora, "recycle purge --preview");
        Assert.Contains("snapshots keep 180 B of that", preview);
        Assert.Contains("it frees none of the quota of the home of dora", preview);
        await _lab.CliAsync(
            Dora,
            $"recycle purge --preview --key {_lab.Run(Dora, "recycle ls").Records[0]["restore-key"]}"
        );
        Assert.Equal(4, _lab.Listed(Dora).Length);

        Assert.StartsWith("warning: the purge deletes 4 entries", await _lab.CliAsync(Dora, "recycle purge"));
        Settle();
        Assert.Contains("do not expire by themselves", TryWrite(45));
        await _lab.CliAsync(Root, "user set dora --quota 200");
        Assert.Null(TryWrite(45));
    }

    [Fact]
    public void A_purge_is_advised_if_snapshots_cannot_take_back_what_it_frees()
    {
        for (var i = 0; i < 4; i++)
            Discard($"f{i}", 45, isInSnapshot: false);

        Assert.Contains("purge deleted files with 'eos recycle purge'", TryWrite(45));
        Assert.Contains("it frees 80 B of the quota of the home of dora", _lab.Run(Dora, "preview purge").Lines);
        FollowAdvice(45);
    }

    [Fact]
    public void The_error_names_the_day_when_the_snapshots_with_her_files_expire()
    {
        _tree.Must($"schedule {Top} daily=3 monthly=12");
        AddScheduled("monthly");
        Eos.Now += TimeSpan.FromDays(1);
        if (Eos.Now.ToDateTimeOffset().Day == 1)
            AddScheduled("next-month");
        _bins.RunAfter(TimeSpan.FromDays(1));
        Eos.Put($"{Home}/f", size: 250);
        Eos.Now += TimeSpan.FromSeconds(2);
        AddScheduled("daily");
        _lab.Remove(Dora, $"{Home}/f");
        _lab.Run(Dora, "recycle purge");
        Settle();

        var date =
            $"expiring snapshots return this space by {Eos.Now.ToDateTimeOffset().AddDays(3):yyyy-MM-dd} 00:00 UTC";
        Assert.Contains(date, TryWrite(1));
        Assert.DoesNotContain("delete files", TryWrite(1));
        Assert.Contains(date, _lab.Run(Dora, "quota left").Records[0]["advice"]);
    }

    [Fact]
    public void A_snapshot_expires_at_the_time_that_was_forecast() => Seeds.ForAll(40, random =>
        {
            var schedule = new TreeSnapshotSchedule(random.Next(1, 6), random.Next(4), random.Next(3), random.Next(2));
            var (snapshots, forecasts) = (new List<TreeSnapshot>(), new Dictionary<ulong, long?>());
            var start = 1_790_000_000L / 3600 + random.Next(9_000);
            for (var hour = start; hour < start + 900; hour++)
            {
                snapshots.Add(new((ulong)hour, 0, "", hour * 3600) { IsScheduled = true });
                foreach (var expired in schedule.FindExpired(snapshots).ToList())
                {
                    Assert.Equal(hour * 3600, forecasts[expired.Epoch]);
                    snapshots.Remove(expired);
                }
                forecasts[(ulong)hour] = schedule.ForecastExpiry(snapshots[^1], snapshots, hour * 3600);
            }
        });

    [Fact]
    public void Advice_works_when_it_is_followed_and_a_preview_promises_no_more_than_a_purge_frees() =>
        Seeds.ForAll(25, random =>
        {
            var test = new QuotaAdviceTests();
            for (var i = random.Next(2, 9); i > 0; i--)
                test.Discard(
                    $"f{i}",
                    (ulong)random.Next(10, 50),
                    isInSnapshot: random.Next(2) == 0,
                    isTree: random.Next(3) == 0
                );
            test.Eos.Put($"{Home}/live", size: (ulong)random.Next(1, 99));
            test.Settle();
            test.FollowAdvice((ulong)random.Next(1, 80));
        });

    [Theory]
    [InlineData("recycle config --allowance 10")]
    [InlineData($"quota set -g 99 -v 30 -p {Home}")]
    [InlineData("user set dora --quota 30")]
    [InlineData("user rm cem --to dora")]
    public async Task A_change_of_limits_first_names_whom_it_locks_out_or_costs_entries(string command)
    {
        Discard("old", 80, isInSnapshot: false);
        Eos.Put($"{Home}/f", Dora, size: 60);
        Eos.Put($"{Homes}/cem/f", Cem, size: 50);
        Eos.Put($"{Homes}/cem/old", Cem, size: 50);
        _lab.Remove(Cem, $"{Homes}/cem/old");
        Settle();

        var preview = await _lab.CliAsync(Root, $"{command} --preview");
        Assert.Contains("the home of dora would be full", preview);
        Assert.Contains("the recycle bin of the home of dora would exceed its allowance", preview);
        Settle();
        Assert.Null(TryWrite(1));

        Assert.Contains("warning: the home of dora would be full", await _lab.CliAsync(Root, command));
        Settle();
        Assert.NotNull(TryWrite(1));
    }

    [Fact]
    public async Task The_quota_of_a_home_is_set_and_shown_by_its_user_s_name()
    {
        await _lab.CliAsync(Root, "user set dora --full-name Dora");

        Assert.Equal(
            "success: set the quota of dora\n",
            await _lab.CliAsync(Root, "user set dora --quota 5K --files 7")
        );

        var shown = await _lab.CliAsync(Dora, "user show");
        Assert.Contains("full-name: Dora", shown);
        Assert.Contains("files:  0 of 7", shown);
        Assert.Equal("5000", _lab.Run(Root, "user show dora").Records[0]["quota"]);
        Assert.Equal("5000", _lab.Run(Root, $"quota left {Home}").Records[0]["limit"]);
        Assert.Null(_lab.Run(Cem, "user show dora").Records[0]["quota"]);
        Assert.Equal(Errno.Invalid, _lab.Fails(Root, "user set dora --quota=much"));
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Dora, "user set dora --quota=1T"));
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Cem, $"preview quota {Home} --g=99 --v=1"));
    }

    private void FollowAdvice(ulong size)
    {
        var error = TryWrite(size) ?? "";
        if (error.Contains("delete files"))
        {
            _lab.Remove(Dora, $"{Home}/live");
            Settle();
        }
        if (error.Contains("; delete files, or"))
            Assert.Null(TryWrite(size));

        var kept = ulong.Parse(_lab.Run(Dora, "preview purge").Records[0]["kept"]!);
        _lab.Run(Dora, "recycle purge");
        Settle();
        Assert.InRange(ulong.Parse(_lab.Run(Dora, "quota left").Records[0]["history"]!), 0ul, kept);
        if (error.Contains("with 'eos recycle purge'"))
            Assert.Null(TryWrite(size));
    }

    private void AddScheduled(string name) =>
        _tree.Change(now =>
            TreeSnapshotChanges.Create(
                now,
                _tree.Mark,
                new(0, 0, name, Eos.Now.Seconds) { IsScheduled = true },
                default
            )
        );

    /// <summary>Stores a file as root, whom no quota stops, and deletes it as Dora.</summary>
    private void Discard(string name, ulong size, bool isInSnapshot, bool isTree = false)
    {
        if (isTree)
            _lab.Mkdir(Dora, $"{Home}/{name}");
        Eos.Put(isTree ? $"{Home}/{name}/f" : $"{Home}/{name}", size: size);
        if (isInSnapshot)
            _tree.Create(name);
        _lab.Remove(Dora, $"{Home}/{name}");
        Settle();
    }

    private void Settle()
    {
        _bins.RunAfter(TimeSpan.FromSeconds(2));
        _tree.Measure();
    }

    /// <summary>Returns the error of an upload, or null if it is accepted.</summary>
    private string? TryWrite(ulong size) =>
        (Eos.Do(head => new OpenWrite(head, $"{Home}/next", size, true, null), Dora) as Refused)?.Text;
}
