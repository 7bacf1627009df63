using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Snapshots;

public class TreeSnapshotPurgeTests
{
    private const string Top = "/eos/dev/t",
        Snap = $"{Top}/.snap";

    private readonly NamespaceInMemory _eos = new();
    private readonly SnapshotsInMemory _tree;

    public TreeSnapshotPurgeTests()
    {
        _eos.Must(head => new MakeDirectory(head, $"{Top}/d/e", true, null));
        _tree = new SnapshotsInMemory(_eos, Top).Enable();
        _eos.Put($"{Top}/d/e/f", size: 10);
        _tree.Create("a");
    }

    [Fact]
    public void A_purge_needs_a_confirmation_and_is_logged()
    {
        var plan = Assert.IsType<Report>(_tree.Try($"purge {Top}/d"));
        Assert.Equal(
            ("a", "purge", $"{Top}/d"),
            plan.Records.Select(row => (row["snapshot"], row["action"], row["path"])).Single()
        );
        Assert.Equal(10ul, _tree.Read($"{Snap}/a/d/e/f"));

        Assert.StartsWith($"success: purged {Top}/d (snapshots: 1, files: 1,", Purge("d"));
        Assert.Equal(Errno.NoEntry, _eos.Refusal(head => new OpenRead(head, $"{Snap}/a/d/e/f")));
        Assert.Empty(_eos.Ls($"{Top}/d/e/.snap"));
        Assert.Equal(10ul, _tree.Read($"{Top}/d/e/f"));
        var log = Assert.IsType<Report>(_eos.Do(head => LabInMemory.Request(head, "config changelog")));
        Assert.Contains(log.Lines, line => line.Contains($"snapshot purge {Top}/d"));
    }

    [Fact]
    public void A_file_leaves_with_its_earlier_contents_names_and_hard_links()
    {
        _tree.Update($"{Top}/d/e/f", 11);
        _eos.Must(head => new Rename(head, $"{Top}/d/e/f", $"{Top}/g", false));
        Link("g", "d/link");
        _tree.Create("b");
        Remove("g", "d/link");
        _eos.Put($"{Top}/g");
        _tree.Create("c");

        Purge("g");
        Remove("g");
        Assert.Empty(_eos.Ls($"{Snap}/a/d/e"));
        Assert.Equal(["e"], _eos.Ls($"{Snap}/b/d"));
        Assert.Equal(["d"], _eos.Ls($"{Snap}/c"));
        Assert.Equal(0, CountStored());
    }

    [Fact]
    public void A_folder_frees_its_space_except_for_files_with_a_link_outside()
    {
        _eos.Put($"{Top}/d/g", size: 20);
        Link("d/g", "outside");
        Link("d/e/f", "d/inside");
        _tree.Create("b");
        Remove("outside", "d/inside", "d");
        Assert.Equal(2, CountStored());

        Purge("d");
        Assert.Equal(1, CountStored());
        Assert.Equal(20ul, _tree.Read($"{Snap}/b/outside"));
    }

    [Theory]
    [InlineData("d", "other", "other/link")]
    [InlineData("other", "d", "d/e/f")]
    public void A_linked_file_frees_its_space_with_the_last_of_its_folders(string first, string last, string left)
    {
        _eos.Must(head => new MakeDirectory(head, $"{Top}/other", true, null));
        Link("d/e/f", "other/link");
        _tree.Create("b");
        Remove("other/link", "other", "d");

        Purge(first);
        Assert.Equal(1, CountStored());
        Assert.Equal(10ul, _tree.Read($"{Snap}/b/{left}"));
        Purge(last);
        Assert.Equal(0, CountStored());
    }

    [Fact]
    public void Newer_links_in_an_excluded_folder_do_not_take_a_file_out_of_other_folders()
    {
        _eos.Put($"{Top}/g", size: 20);
        Link("g", "h");
        _tree.Must($"exclude {Top}/d");
        _tree.Create("b");
        Link("g", "d/one");
        Link("g", "d/two");

        Purge("d");
        Assert.Equal(["g", "h"], _eos.Ls($"{Snap}/b"));
        Assert.Equal(20ul, _tree.Read($"{Snap}/b/g"));
    }

    [Fact]
    public void A_folder_frees_the_space_that_it_held_while_in_the_bin()
    {
        _eos.Must(head => new MakeDirectory(head, "/eos/dev/proc/recycle", true, null));
        _eos.Must(head => new ChangeAttributes(
            head,
            $"{Top}/d",
            NoOptions.Add("sys.recycle", "/eos/dev/proc/recycle"),
            "",
            false
        ));
        Assert.NotEmpty(Assert.IsType<TreeDone>(_eos.Do(head => new RemoveTree(head, $"{Top}/d"))).RestoreKey);
        _tree.Create("b");
        _eos.Do(head => LabInMemory.Request(head, "recycle purge --all"));

        Purge("d");
        Assert.Equal(0, CountStored());
    }

    [Fact]
    public void A_locked_snapshot_between_purged_ones_keeps_the_entry()
    {
        Assert.IsType<Report>(_tree.Try($"create {Top} b --lock=7d"));
        _tree.Create("c");

        Assert.Matches("^warning: .*keep it: 1$", Purge("d"));
        _tree.Update($"{Top}/d/e/f", 11);
        Remove("d");
        Assert.Equal(1, CountStored());
        Assert.Equal(10ul, _tree.Read($"{Snap}/b/d/e/f"));
        Assert.Empty(_eos.Ls($"{Snap}/a").Concat(_eos.Ls($"{Snap}/c")));
        Assert.Equal(Errno.NotPermitted, Assert.IsType<Refused>(_tree.Try($"purge {Top}/d")).Why);
    }

    [Fact]
    public void An_interrupted_purge_of_several_pages_can_be_repeated()
    {
        for (var i = 0; i < 300; i++)
            _eos.Put($"{Top}/d/e/{i}");
        _tree.Create("b");
        for (var i = 0; i < 300; i += 2)
            Remove($"d/e/{i}");

        var messages = 0;
        while (
            _eos.DoUntil(LabInMemory.Request(_eos.HeadOfAnother(), $"snapshot purge {Top}/d --yes"), ++messages) is null
        )
            _eos.ChangeGateway();
        Remove("d");
        Assert.Empty(_eos.Ls($"{Snap}/b"));
        Assert.Equal(0, CountStored());
    }

    [Theory]
    [InlineData("/eos/dev/t/missing", 0, Errno.NoEntry)]
    [InlineData("/eos/dev/t --yes", 0, Errno.Invalid)]
    [InlineData("/eos/dev/t/.snap/a/d --yes", 0, Errno.Invalid)]
    [InlineData("/eos/dev/t/d --yes", 1000, Errno.NotPermitted)]
    public void An_invalid_purge_changes_nothing(string arguments, uint uid, Errno expected)
    {
        Assert.Equal(expected, Assert.IsType<Refused>(_tree.Try($"purge {arguments}", uid)).Why);
        Assert.Equal(10ul, _tree.Read($"{Snap}/a/d/e/f"));
    }

    private string Purge(string name) =>
        Assert.Single(Assert.IsType<Report>(_tree.Try($"purge {Top}/{name} --yes")).Lines);

    private void Link(string from, string to) =>
        _eos.Must(head => new MountProtocol.MakeHardLink(head, $"{Top}/{from}", $"{Top}/{to}"));

    private void Remove(params string[] names)
    {
        foreach (var name in names)
            Assert.IsType<TreeDone>(_eos.Do(head => new RemoveTree(head, $"{Top}/{name}")));
    }

    private int CountStored()
    {
        _tree.Clean();
        return _tree.StoredFiles.Count();
    }
}
