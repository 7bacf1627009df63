using Eos.Admin;
using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>Dora has a quota of 100 bytes, and an allowance of 50.</summary>
public class HistoryAllowanceTests
{
    private const string Top = "/eos/dev",
        Home = $"{Homes}/dora";

    private const uint Dora = Gid + 1;

    private readonly LabInMemory _lab = new();
    private readonly SnapshotsInMemory _tree;

    public HistoryAllowanceTests()
    {
        _lab.Run(Root, "user add dora --quota=100");
        _tree = new SnapshotsInMemory(Eos, Top).Enable();
        _tree.Must($"allowance {Top} 50%");
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Fact]
    public void The_listing_shows_who_holds_the_space_and_what_each_snapshot_would_free()
    {
        _lab.Mkdir(Ann, $"{Homes}/ann/d");
        _lab.Mkdir(Root, $"{Top}/s3", "777");
        _lab.Mkdir(Bob, $"{Top}/s3/bucket");
        Eos.Put($"{Homes}/ann/d/f", Ann, size: 40);
        Eos.Put($"{Lab}/f", Ann, size: 30);
        Eos.Put($"{Top}/s3/bucket/f", Bob, size: 20);
        _tree.Create("first");
        Eos.Put($"{Lab}/f", Ann, size: 1);
        _tree.Update($"{Top}/s3/bucket/f", 2);
        Eos.Put($"{Top}/f", size: 10);
        _tree.Create("second");
        Eos.Put($"{Top}/f", size: 3);
        Eos.Put($"{Top}/f", size: 4);
        Eos.Must(head => new Rename(head, $"{Homes}/ann/d", $"{Lab}/d", false), Ann);
        _lab.Remove(Ann, $"{Lab}/d");
        _lab.Run(Root, "recycle purge --all");
        _tree.Measure();

        var records = _tree.Must("ls").Records;
        Assert.Equal(["50", "10"], records.Select(one => one["frees.bytes"]).OfType<string>());
        Assert.Equal(
            ["home ann 40", "team lab 30", "home bob 20", "other  10"],
            records.Skip(3).Select(one => $"{one["type"]} {one["holder"]} {one["bytes"]}")
        );
    }

    [Fact]
    public void The_excess_counts_against_the_quota_and_every_message_says_so()
    {
        Churn(1);
        Assert.Equal(("60", "40", "0"), Left());
        Assert.Empty(Warnings());

        Churn(2);
        Assert.Equal(("0", "120", "70"), Left());
        var error = Assert.IsType<Refused>(Eos.Do(head => new OpenWrite(head, $"{Home}/g", 1, true, null), Dora));
        Assert.Equal(Errno.QuotaExceeded, error.Why);
        Assert.Contains("70 B over the snapshot allowance", error.Text);
        Assert.Contains("70 B over the snapshot allowance", _lab.Run(Dora, "quota left").Lines[1]);
        Assert.Contains("70 B more than the snapshot allowance for the home of dora", Assert.Single(Warnings()));
        Eos.Put($"{Homes}/ann/f", Ann);
    }

    [Fact]
    public void The_list_of_charges_has_the_excess_in_the_home_and_no_row_for_the_preserved_files()
    {
        Churn(3);

        var rows = _lab.Run(Root, "quota ls --charged").Records;

        var home = rows.Single(row => row["space"] == $"{Home}/" && row["gid"] == "project");
        Assert.Equal(("110", "70"), (home["usedbytes"], home["excess"]));
        Assert.DoesNotContain(rows, IsOfSnapshots);
        Assert.Contains(_lab.Run(Root, "quota ls").Records, IsOfSnapshots);

        static bool IsOfSnapshots(AdminRecord row) => row["space"]!.Contains("/proc/snapshots/");
    }

    [Fact]
    public void A_home_over_its_allowance_gets_snapshots_allows_deleting_and_lets_root_write()
    {
        Churn(3);
        _tree.Must($"create {Top} last");
        _tree.Update($"{Home}/f", 41);
        Eos.Put($"{Home}/restored", size: 40);
        _lab.Remove(Dora, $"{Home}/f");
        _lab.Run(Dora, "recycle purge");

        Assert.Equal(160ul, _tree.CleanAndCount());
        Assert.All(_tree.Settings.Snapshots, one => Assert.Equal(40ul, _tree.Read($"{Home}/.snap/{one.Name}/f", Dora)));
    }

    [Theory]
    [InlineData("allowance /eos/dev off")]
    [InlineData("allowance /eos/dev 80")]
    [InlineData("rm /eos/dev s0")]
    public void The_charge_ends_with_its_cause(string command)
    {
        Churn(2);
        Assert.Equal("30", Left().Left);
        _tree.Must(command);
        _tree.Clean();
        _tree.Measure();
        Assert.Equal("60", Left().Left);
        Assert.Empty(Warnings());
    }

    [Fact]
    public void The_copies_of_updates_count_before_any_census()
    {
        Eos.Put($"{Home}/f", Dora, size: 40);
        Eos.Settle();
        foreach (var name in (string[])["a", "b"])
        {
            _tree.Create(name);
            var request = new OpenUpdate(Eos.HeadOfAnother(Dora), $"{Home}/f");
            Eos.Do(request);
            Assert.True(_tree.CommitUpdate(Assert.IsType<Redirect>(Eos.Do(request)), 40));
        }

        _tree.Create("c");
        var error = Assert.IsType<Refused>(Eos.Do(head => new OpenUpdate(head, $"{Home}/f"), Dora));
        Assert.Equal((Errno.QuotaExceeded, 80ul), (error.Why, _tree.CleanAndCount()));
        Assert.Contains("snapshot allowance", error.Text);
        Assert.Equal(("30", "80", "30"), Left());
        _tree.Measure();
        Assert.Equal(("30", "80", "30"), Left());
    }

    [Fact]
    public void An_allowance_and_an_exclusion_add_no_message_to_an_upload_or_removal()
    {
        _tree.Must($"allowance {Top} off");
        Churn(2);
        var without = Count();
        _tree.Must($"allowance {Top} 50%");
        _tree.Must($"exclude {Lab}");
        _tree.Measure();
        Assert.Equal(without, Count());

        int Count()
        {
            for (var round = 0; round < 2; round++)
            {
                Eos.SentMessages.Clear();
                Eos.Put($"{Home}/g", Dora, size: 1);
                Eos.Must(head => new RemoveFile(head, $"{Home}/g"), Dora);
            }
            return Eos.SentMessages.Count;
        }
    }

    [Fact]
    public void Any_text_is_rejected_or_parses_to_an_allowance_that_reads_back() => Seeds.ForAll(500, random =>
        {
            var text = new string(random.GetItems("0011999%%GE.- ".AsSpan(), random.Next(7)));
            if (HistoryAllowance.Parse(text) is not { } allowance)
                return;
            Assert.DoesNotContain('-', text);
            Assert.Equal(allowance, HistoryAllowance.Parse($"{allowance}"));
            Assert.True(allowance.BytesFor(ulong.MaxValue) >= allowance.BytesFor(1ul << 60));
        });

    /// <summary>Replaces a file of 40 bytes after each of some snapshots.</summary>
    private void Churn(int snapshots)
    {
        Eos.Put($"{Home}/f", Dora, size: 40);
        for (var i = 0; i < snapshots; i++)
        {
            _tree.Create($"s{_tree.Settings.Snapshots.Length}");
            Eos.Put($"{Home}/f", Dora, size: 40);
        }
        _tree.Measure();
    }

    private (string? Left, string? History, string? Excess) Left()
    {
        var record = Assert.Single(_lab.Run(Dora, "quota left").Records);
        return (record["left"], record["history"], record["excess"]);
    }

    private IEnumerable<string> Warnings() =>
        Eos.Do(context => TreeSnapshotHealth.CheckAsync(context, Eos.Facts))
            .Where(problem => problem.Level == HealthLevel.Warning)
            .Select(problem => problem.Text);
}
