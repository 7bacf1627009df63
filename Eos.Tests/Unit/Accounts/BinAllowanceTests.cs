using Eos.Admin;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Dora has a quota of 50 bytes, and her bin may hold as much.</summary>
public sealed class BinAllowanceTests
{
    private const string Lab = LabInMemory.Lab;

    private const string Home = $"{Homes}/dora";

    private const uint Dora = Gid + 1;

    private readonly LabInMemory _lab = new();
    private readonly QuotaCensus _census = new();

    public BinAllowanceTests()
    {
        _lab.Run(Root, "user add dora --quota=50");
        _lab.Run(Root, "recycle config --allowance=100%");
    }

    private NamespaceInMemory Memory => _lab.Eos;

    [Fact]
    public void The_excess_of_young_entries_counts_against_the_quota_until_they_are_purged()
    {
        Churn("a", "b");
        Assert.Equal(("50", "40", "0"), Left());
        Assert.Empty(Warnings());

        Churn("c", "d");
        Assert.Equal("0", Trim());
        Assert.Equal(("20", "80", "30"), Left());
        var error = Assert.IsType<Refused>(Memory.Do(head => new OpenWrite(head, $"{Home}/f", 25, true, null), Dora));
        Assert.Equal(Errno.QuotaExceeded, error.Why);
        Assert.Contains("30 B over the recycle bin's allowance", error.Text);
        Assert.EndsWith("counts against the quota: dora", Assert.Single(Warnings()));

        _lab.Run(Dora, "recycle purge");
        Measure();
        Assert.Equal(("50", "0", "0"), Left());
        Assert.Empty(Warnings());
    }

    [Fact]
    public void Only_as_many_of_the_oldest_entries_are_purged_as_needed()
    {
        Churn("d", "c", "b", "a");
        Assert.Equal("0", Trim());
        Wait(TimeSpan.FromHours(23));
        Assert.Equal("0", Trim());
        Assert.Equal(4, _lab.Listed(Dora).Length);

        // The second run still finds the old totals of the bin.
        Wait(TimeSpan.FromHours(2));
        Assert.Equal("1", Trim());
        Assert.Equal("1", Trim());
        Assert.Equal([$"{Home}/a", $"{Home}/b"], _lab.Listed(Dora));
    }

    [Fact]
    public void The_two_bins_of_a_team_share_its_allowance()
    {
        _lab.Run(Root, $"quota set --g=99 --v=50 --p={Lab}");
        _lab.Mkdir(Ann, $"{Lab}/closed", "700");
        foreach (var path in new[] { $"{Lab}/closed/old", $"{Lab}/new" })
        {
            Memory.Put(path, Ann, size: 30);
            _lab.Remove(Ann, path);
            Measure();
        }

        Assert.Equal("0", Trim());
        Wait(TimeSpan.FromDays(2));
        Assert.Equal("1", Trim());
        Assert.Equal([$"{Lab}/new"], _lab.Listed(Ann));
    }

    [Fact]
    public void Nothing_is_purged_in_a_dry_run_or_while_deletion_is_paused()
    {
        Churn("a", "b", "c");
        Trim();
        Wait(TimeSpan.FromDays(2));

        _lab.Run(Root, "recycle config --dry-run=yes");
        Assert.Equal("0", Trim());
        _lab.Run(Root, "recycle config --dry-run=no");
        Memory.DeletionGate.Set(new DeletionPause { IsAfterRestore = true }, null, TimeSpan.Zero);
        Assert.Equal("0", Trim());

        Assert.Equal(3, _lab.Listed(Dora).Length);
    }

    [Fact]
    public void Without_an_allowance_nothing_is_charged_or_purged_and_health_names_the_command()
    {
        Churn("a", "b", "c");
        _lab.Run(Root, "recycle config --allowance=off");
        Wait(TimeSpan.FromDays(2));
        Measure();

        Assert.Equal("0", Trim());
        Assert.Equal(("50", "60", "0"), Left());
        var problem = Assert.Single(Problems());
        Assert.EndsWith("hold more than the quota: dora", problem.Text);
        Assert.Equal(HealthLevel.Warning, problem.Level);
        Assert.Contains("eos recycle config --allowance", problem.Advice);
    }

    [Fact]
    public void A_large_bin_is_named_if_its_home_has_no_quota_for_the_allowance()
    {
        _lab.Run(Root, $"quota set --g=99 --v=5000 --p={Home}");
        Memory.Put($"{Home}/f", Dora, size: 600);
        _lab.Remove(Dora, $"{Home}/f");
        Measure();
        Assert.Empty(Warnings());

        _lab.Run(Root, $"quota set --g=99 --v=0 --p={Home}");
        Measure();

        Assert.EndsWith("of the disks each: dora", Assert.Single(Warnings()));
    }

    [Fact]
    public void A_full_home_is_named_and_allows_deleting_and_purging_but_no_restore()
    {
        Churn("old");
        Memory.Put($"{Home}/f", Dora, size: 49);
        Measure();
        Assert.EndsWith("full: dora", Assert.Single(Warnings()));
        Assert.Equal(HealthLevel.Ok, Assert.Single(Problems()).Level);
        Assert.StartsWith("NOTE: homes", new HealthReport(default, [], [.. Problems()]).Lines.Last());
        var key = Assert.Single(_lab.Run(Dora, "recycle ls").Records)["restore-key"];

        Assert.Equal(Errno.QuotaExceeded, _lab.Fails(Dora, $"recycle restore {key}"));
        Assert.Equal(["f"], Memory.Ls(Home));
        _lab.Run(Root, $"recycle restore {key}");

        _lab.Remove(Dora, $"{Home}/f");
        _lab.Run(Dora, "recycle purge");
        Measure();
        Assert.Empty(Warnings());
    }

    [Fact]
    public void A_restore_is_not_charged_for_the_excess_of_its_bin()
    {
        Churn("a", "b", "c", "d");
        Memory.Put($"{Home}/f", Dora, size: 15);

        _lab.Run(Dora, $"recycle restore {_lab.Run(Dora, "recycle ls").Records[0]["restore-key"]}");

        Assert.Equal(["a", "f"], Memory.Ls(Home));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_tree_that_does_not_fit_stays_in_the_bin_as_a_whole(bool isOnMount)
    {
        _lab.Mkdir(Dora, $"{Home}/d");
        Memory.Put($"{Home}/d/a", Dora, size: 20);
        Memory.Put($"{Home}/d/b", Dora, size: 20);
        var key = isOnMount ? _lab.RemoveAsOnMount(Dora, $"{Home}/d") : _lab.Remove(Dora, $"{Home}/d");
        Measure();
        Memory.Put($"{Home}/f", Dora, size: 20);

        Assert.Equal(Errno.QuotaExceeded, _lab.Fails(Dora, $"recycle restore {key}"));
        Assert.Equal(["f"], Memory.Ls(Home));

        _lab.Remove(Dora, $"{Home}/f");
        _lab.Run(Dora, $"recycle restore {key}");
        Assert.Equal(["a", "b"], Memory.Ls($"{Home}/d"));
    }

    [Fact]
    public void A_file_in_the_bin_counts_for_snapshots_only_after_its_purge()
    {
        var tree = new SnapshotsInMemory(Memory, "/eos/dev").Enable();
        tree.Must("allowance /eos/dev 100%");
        Memory.Put($"{Home}/f", Dora, size: 20);
        tree.Create("first");
        _lab.Remove(Dora, $"{Home}/f");
        Assert.Equal(("20", "0"), Held());

        _lab.Run(Dora, "recycle purge");
        Assert.Equal(("0", "20"), Held());

        (string?, string?) Held()
        {
            tree.Measure();
            Measure();
            var record = Assert.Single(_lab.Run(Dora, "quota left").Records);
            return (record["bin"], record["history"]);
        }
    }

    [Fact]
    public void An_entry_shows_when_it_expires()
    {
        Churn("a");

        var item = Assert.Single(_lab.Run(Dora, "recycle ls").Records);

        Assert.Equal(180L * 86_400, long.Parse(item["expiry-time"]!) - long.Parse(item["deletion-time"]!));
    }

    [Theory]
    [InlineData(10)]
    [InlineData(100)]
    public void A_step_of_the_census_visits_only_the_homes_that_have_changed(int users)
    {
        for (var number = 0; number < users; number++)
            _lab.Run(Root, $"user add user{number}");
        Measure();
        Memory.SentMessages.Clear();
        Step();
        Assert.InRange(Memory.SentMessages.Count, 1, 10);

        Memory.Put($"{Home}/f", Dora, size: 1);
        Memory.Settle();
        Memory.SentMessages.Clear();
        Step();
        Assert.InRange(Memory.SentMessages.Count, 1, 20);
    }

    /// <summary>Stores and deletes a file of 20 bytes for each name, some seconds apart.</summary>
    private void Churn(params string[] names)
    {
        foreach (var name in names)
        {
            Memory.Put($"{Home}/{name}", Dora, size: 20);
            _lab.Remove(Dora, $"{Home}/{name}");
            Measure();
        }
    }

    private void Wait(TimeSpan time)
    {
        Memory.Now += time;
        Memory.AddFilesystem(1);
    }

    private void Measure()
    {
        Memory.Settle();
        Step();
    }

    private void Step() =>
        Assert.IsType<Done>(Memory.Do(new QuotaCensusOperation(Memory.Head(), _census, Memory.Facts).RunAsync));

    /// <returns>Whether the only oversized bin fits afterward, as 0 or 1.</returns>
    private string? Trim()
    {
        var trim = new RecycleTrimOperation(Memory.Head(), _census.Oversized, Memory.Facts);
        return Assert.Single(Assert.IsType<Report>(Memory.Do(trim.RunAsync)).Records)["fits"];
    }

    private (string? Left, string? Bin, string? Excess) Left()
    {
        var record = Assert.Single(_lab.Run(Dora, "quota left").Records);
        return (record["left"], record["bin"], record["binexcess"]);
    }

    private List<HealthProblem> Problems() => Memory.Do(context => QuotaHealth.ReadAsync(context, Memory.Facts));

    private IEnumerable<string> Warnings() => Problems().Select(problem => problem.Text);
}
