using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

public sealed class AccountRemovalTests
{
    private const string Lab = LabInMemory.Lab;

    private const string Home = $"{Homes}/ann",
        Received = $"{Homes}/bob/from-ann",
        Buckets = "/eos/dev/s3";

    private readonly LabInMemory _lab = WithFiles();

    private NamespaceInMemory Memory => _lab.Eos;

    [Fact]
    public void A_successor_gets_the_home_buckets_bin_and_quota_usage()
    {
        _lab.Run(Root, "user rm ann --to=bob");

        AssertHandedOver(_lab);
    }

    [Fact]
    public void A_handover_that_is_interrupted_at_any_step_is_completed_by_repeating_it()
    {
        for (var steps = 0; ; steps++)
        {
            var lab = WithFiles();
            if (lab.Eos.DoUntil(Request(lab.Eos.HeadOfAnother(), "user rm ann --to=bob"), steps) is { } answer)
            {
                Assert.IsType<Report>(answer);
                Assert.True(steps > 20);
                return;
            }

            lab.Eos.ChangeGateway();
            lab.Eos.Heal();
            lab.Run(Root, "user rm ann --to=bob");
            AssertHandedOver(lab);
        }
    }

    [Fact]
    public void A_handover_opens_nothing_to_those_who_can_read_the_home_of_the_successor()
    {
        _lab.Chmod($"{Homes}/bob", "755");
        _lab.Chmod($"{Home}/d", "755");
        _lab.Chmod(Home, "755");
        _lab.Chmod(Homes, "700");
        _lab.Run(Root, "user rm ann");
        _lab.Run(Root, "user rm ann --to=bob");
        _lab.Chmod(Homes, "755");

        Assert.True(_lab.Reads(Bob, $"{Received}/d/f"));
        Assert.False(_lab.Reads(Cem, $"{Received}/d/f"));
    }

    [Fact]
    public void A_shared_primary_group_of_the_successor_does_not_get_the_files()
    {
        _lab.Run(Root, $"user add dan --gid={Gid}");

        _lab.Run(Root, "user rm ann --to=dan");

        Assert.Equal(new Owner(Gid + 1, Ann), _lab.OwnerOf($"{Homes}/dan/from-ann/d/f"));
    }

    [Fact]
    public void The_successor_of_a_team_gets_everything_but_the_private_entries()
    {
        _lab.Mkdir(Ann, $"{Lab}/closed", "700");
        foreach (var name in new[] { "open", "private", "closed/f", "old", "old-private", "closed/old" })
            _lab.Put(Ann, $"{Lab}/{name}", name.EndsWith("private", StringComparison.Ordinal) ? "600" : null);
        var (open, secret) = (_lab.Remove(Ann, $"{Lab}/old"), _lab.Remove(Ann, $"{Lab}/old-private"));
        _lab.Remove(Ann, $"{Lab}/closed/old");

        _lab.Run(Root, "team rm lab --to=cem");

        const string top = $"{Homes}/cem/from-lab";
        Assert.Equal([$"{top}/old", $"{top}/old-private"], _lab.Listed(Cem));
        _lab.Run(Cem, $"recycle restore {open}");
        _lab.Run(Cem, $"recycle restore {secret}");
        string[] names = ["open", "private", "closed/f", "old", "old-private"];
        Assert.Equal(["open", "old"], names.Where(name => _lab.Reads(Cem, $"{top}/{name}")));
        Assert.DoesNotContain(names, name => _lab.Reads(Ann, $"{top}/{name}"));
    }

    [Fact]
    public void An_archive_keeps_the_owners_and_is_closed_to_users()
    {
        _lab.Chmod(Home, "755");
        _lab.Chmod($"{Home}/d", "755");

        _lab.Run(Root, "user rm ann --archive");
        _lab.Run(Root, "user rm ann --archive");
        _lab.Run(Root, "team rm lab --archive");

        var archive = $"/eos/dev/archive/ann-{Ann}";
        Assert.Equal([$"ann-{Ann}", $"lab-{Gid}"], Memory.Ls("/eos/dev/archive"));
        Assert.Equal(["files", "s3-photos"], Memory.Ls(archive));
        Assert.Equal(Ann, _lab.OwnerOf($"{archive}/files/d/f").Uid);
        Assert.False(_lab.Reads(Bob, $"{archive}/files/d/f"));
        Assert.Equal([$"{archive}/files/old", $"{archive}/files/tree"], _lab.Listed(Root, "--all"));
    }

    [Fact]
    public void Root_moves_and_deletes_only_the_homes_of_removed_users()
    {
        var refused = Assert.IsType<Refused>(Memory.Do(h => new Rename(h, Home, "/eos/dev/ann", false)));
        Assert.Contains("eos quota rmnode", refused.Text, StringComparison.Ordinal);
        _lab.Run(Root, "user rm ann");
        _lab.Run(Root, "user rm bob");
        Assert.Equal(["ann", "bob", "cem"], Memory.Ls(Homes));

        Memory.Must(h => new Rename(h, Home, "/eos/dev/ann", false));
        Assert.NotEmpty(_lab.Remove(Root, $"{Homes}/bob"));

        Assert.Equal(["cem"], Memory.Ls(Homes));
        Assert.False(
            Assert.IsType<DirectoryInformation>(Memory.Do(h => new Inform(h, "/eos/dev/ann"))).Directory.IsQuotaNode
        );
    }

    [Theory]
    [InlineData("--to=ann", Errno.Invalid)]
    [InlineData("--to=lab", Errno.Invalid)]
    [InlineData("--to=bob --archive", Errno.Invalid)]
    [InlineData("--to=cem", Errno.Exists)]
    public void A_refused_handover_keeps_the_user(string options, Errno expected)
    {
        _lab.Mkdir(Cem, $"{Homes}/cem/from-ann");

        Assert.Equal(expected, _lab.Fails(Root, $"user rm ann {options}"));

        Assert.NotNull(AccountTable.Of(Memory.Instance.State).User("ann"));
        Assert.True(_lab.Reads(Ann, $"{Home}/d/f"));
    }

    private static LabInMemory WithFiles()
    {
        var lab = new LabInMemory();
        lab.Mkdir(Root, Buckets, "1777");
        lab.Mkdir(Ann, $"{Buckets}/photos", "700");
        lab.Mkdir(Cem, $"{Buckets}/other", "700");
        lab.Mkdir(Ann, $"{Home}/d");
        lab.Mkdir(Ann, $"{Home}/tree");
        lab.Eos.Must(h => new MakeLink(h, $"{Buckets}/linked", $"{Home}/d", false), Ann);
        lab.Put(Ann, $"{Home}/d/f");
        foreach (var path in new[] { $"{Buckets}/photos/p", $"{Home}/old", $"{Home}/tree/f" })
            lab.Put(Ann, path, "600");
        lab.Remove(Ann, $"{Home}/old");
        lab.Remove(Ann, $"{Home}/tree");
        lab.Eos.Settle();
        lab.Eos.AddFilesystem(1);
        return lab;
    }

    private static void AssertHandedOver(LabInMemory lab)
    {
        Assert.Null(AccountTable.Of(lab.Eos.Instance.State).User("ann"));
        Assert.Equal(["bob", "cem"], lab.Eos.Ls(Homes));
        Assert.Equal([$"{Received}/old", $"{Received}/tree"], lab.Listed(Bob));
        foreach (var item in lab.Run(Bob, "recycle ls").Records)
            lab.Run(Bob, $"recycle restore {item["restore-key"]}");

        string[] paths =
        [
            Received,
            $"{Received}/old",
            $"{Received}/tree/f",
            $"{Buckets}/photos/p",
            $"{Buckets}/linked/f",
        ];
        Assert.All(paths, path => Assert.Equal(new Owner(Bob, Bob), lab.OwnerOf(path)));
        Assert.Equal(Cem, lab.OwnerOf($"{Buckets}/other").Uid);

        lab.Eos.Settle();
        var quota = lab.Run(Root, $"quota ls --g=99 --p={Homes}/bob").Records;
        Assert.Contains(quota, row => row["usedfiles"] == "3");
    }
}
