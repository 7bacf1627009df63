using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Kv;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Snapshots;

public class TreeSnapshotTests
{
    private const string Top = "/eos/dev/t",
        Old = $"{Top}/.snap/old";

    private readonly NamespaceInMemory _eos = new();
    private readonly SnapshotsInMemory _tree;

    public TreeSnapshotTests()
    {
        _eos.Must(head => new MakeDirectory(head, $"{Top}/d", true, null));
        _eos.Must(head => new MakeDirectory(head, "/eos/dev/proc/recycle", true, null));
        _tree = new(_eos, Top);
        _eos.Put($"{Top}/d/f", size: 10);
        _tree.Enable().Create("old");
    }

    [Fact]
    public void Creating_a_snapshot_sends_nothing_to_the_directories_below_the_top()
    {
        var inner = IdOf($"{Top}/d");
        _eos.SentMessages.Clear();
        var commits = _eos.Commits;
        Assert.IsType<Report>(_tree.Try($"create {Top} new"));
        Assert.Equal(commits, _eos.Commits);
        Assert.DoesNotContain(_eos.SentMessages, message => message.Directory == inner);
    }

    [Fact]
    public void A_new_file_needs_no_extra_message()
    {
        _eos.Must(head => new MakeDirectory(head, "/eos/dev/plain", false, null));
        Assert.Equal(Count("/eos/dev/plain"), Count(Top));

        int Count(string directory)
        {
            _eos.Put($"{directory}/first");
            _eos.SentMessages.Clear();
            _eos.Put($"{directory}/second");
            return _eos.SentMessages.Count;
        }
    }

    [Fact]
    public void Every_directory_has_an_unlisted_snap_with_the_snapshots_that_include_it()
    {
        _eos.Must(head => new MakeDirectory(head, $"{Top}/later", false, null));
        _tree.Create("new");
        _eos.Must(head => new Rename(head, $"{Top}/d", $"{Top}/later/moved", false));

        Assert.Equal(["later"], _eos.Ls(Top));
        Assert.Equal(["new"], _eos.Ls($"{Top}/later/.snap"));
        Assert.Equal(["new", "old"], _eos.Ls($"{Top}/later/moved/.snap"));
        Assert.Equal(10ul, _tree.Read($"{Top}/later/moved/.snap/old/f"));
        Assert.Equal(Errno.NoEntry, _eos.Refusal(head => new Stat(head, $"{Old}/d/.snap")));
        Assert.Equal(Errno.NoEntry, _eos.Refusal(head => new Stat(head, "/eos/dev/.snap")));
    }

    [Fact]
    public void A_snapshot_rejects_every_change_even_by_root()
    {
        Func<Head, IRequest>[] changes =
        [
            head => new OpenWrite(head, $"{Old}/d/f", 1, true, null),
            head => new OpenUpdate(head, $"{Old}/d/f"),
            head => new TouchFile(head, $"{Old}/d/f", false, Truncate: true),
            head => new RemoveFile(head, $"{Old}/d/f"),
            head => new RemoveTree(head, $"{Old}/d"),
            head => new RemoveDirectory(head, Old),
            head => new RemoveDirectory(head, $"{Top}/.snap"),
            head => new MakeDirectory(head, $"{Top}/.snap/new", false, null),
            head => new ChangeMode(head, $"{Old}/d", 0),
            head => new ChangeOwner(head, $"{Old}/d/f", "7", "", false),
            head => new Rename(head, $"{Old}/d/f", $"{Top}/g", false),
            head => new Rename(head, $"{Top}/d/f", $"{Old}/g", false),
            head => new Rename(head, $"{Top}/.snap", $"{Top}/g", false),
            head => new OpenWrite(head, $"{Top}/.snap", 1, true, null),
            head => new MakeLink(head, $"{Top}/.snap", "x", false),
        ];
        Assert.All(changes, change => Assert.Equal(Errno.ReadOnly, ErrorOf(_eos.Do(change))));
        Assert.IsType<Refused>(_eos.Do(head => new MountProtocol.MakeHardLink(head, $"{Old}/d/f", $"{Top}/g")));
        Assert.Equal(10ul, _tree.Read($"{Old}/d/f"));
        Assert.Equal(["d"], _eos.Ls(Top));
    }

    [Fact]
    public void A_real_entry_named_snap_hides_the_snapshots()
    {
        _eos.Must(head => new MakeDirectory(head, "/eos/dev/u/.snap/mine", true, null));
        new SnapshotsInMemory(_eos, "/eos/dev/u").Enable().Create("theirs");
        Assert.Equal(["mine"], _eos.Ls("/eos/dev/u/.snap"));
    }

    [Fact]
    public void Only_the_first_update_after_a_snapshot_copies_the_file()
    {
        _tree.Update($"{Top}/d/f", 11);
        _tree.Update($"{Top}/d/f", 12);
        Assert.Single(_eos.Ordered);
        Assert.Equal((10ul, 12ul), (_tree.Read($"{Old}/d/f"), _tree.Read($"{Top}/d/f")));
    }

    [Fact]
    public void An_update_without_a_copy_fails_after_a_new_snapshot_and_one_with_a_copy_succeeds()
    {
        _eos.Put($"{Top}/g", size: 20);
        var (copied, plain) = (OpenUpdate($"{Top}/d/f"), OpenUpdate($"{Top}/g"));
        _tree.Create("new");
        _tree.Clean();

        Assert.Equal(Errno.Busy, Assert.IsType<FstProtocol.CommitRefused>(_eos.Commit(plain, 21)).Why);
        Assert.True(_tree.CommitUpdate(copied, 11));
        _tree.Update($"{Top}/g", 22);
        _tree.Clean();
        Assert.Equal((10ul, 20ul), (_tree.Read($"{Top}/.snap/new/d/f"), _tree.Read($"{Top}/.snap/new/g")));
    }

    [Fact]
    public void The_store_rejects_an_update_from_a_directory_that_has_not_seen_the_new_snapshot()
    {
        var epoch = _tree.Settings.LatestEpoch;
        Assert.Null(_eos.Rows.Validate(UndoRows.RequireEpoch(_tree.Mark, epoch)));
        _tree.Create("new");
        Assert.Equal(Errno.Stale, _eos.Rows.Validate(UndoRows.RequireEpoch(_tree.Mark, epoch))?.Why);
    }

    [Fact]
    public void Without_space_for_the_copy_an_update_fails_and_loses_nothing()
    {
        _eos.Put($"{Top}/large", size: 900);
        _tree.Create("new");
        var report = _eos.View.Filesystems[new(1)].Report;
        _eos.View = _eos.View.Apply(report with { Usage = new(1000, 0, 1000, 100, 100, 0), Sequence = 1000 }, _eos.Now);

        Assert.Equal(Errno.NoSpace, _eos.Refusal(head => new OpenUpdate(head, $"{Top}/large")));
        Assert.Equal((900ul, 900ul), (_tree.Read($"{Top}/large"), _tree.Read($"{Top}/.snap/new/large")));
    }

    [Fact]
    public void Root_cannot_remove_preserved_files_a_locked_snapshot_or_its_tree()
    {
        Assert.IsType<Report>(_tree.Try($"create {Top} locked --lock=7d"));
        _eos.Do(head => new RemoveTree(head, Top));
        _eos.Do(head => new RemoveTree(head, "/eos/dev/proc/snapshots") { IsForced = true });

        Assert.Equal(Errno.NotPermitted, ErrorOf(_tree.Try($"rm {Top} locked")));
        Assert.Equal(Errno.Busy, ErrorOf(_tree.Try($"disable {Top}")));
        Assert.Equal(Errno.Busy, _eos.Refusal(head => LabInMemory.Request(head, $"tree rm {Top}")));
        Assert.Equal(Errno.Busy, _eos.Refusal(head => new RemoveDirectory(head, Top)));
        Assert.Equal(10ul, _tree.Read($"{Top}/.snap/locked/d/f"));

        _eos.Now += TimeSpan.FromDays(8);
        _tree.Remove("locked");
    }

    [Fact]
    public void A_directory_from_the_bin_is_marked_before_it_returns()
    {
        _eos.Must(head => new MakeDirectory(head, "/eos/dev/u/gone/inner", true, null));
        _eos.Must(head => new ChangeAttributes(
            head,
            "/eos/dev/u/gone",
            NoOptions.Add("sys.recycle", "/eos/dev/proc/recycle"),
            "",
            false
        ));
        _eos.ClearPathCache();
        var other = new SnapshotsInMemory(_eos, "/eos/dev/u");
        _eos.Put("/eos/dev/u/gone/inner/f", size: 30);
        var key = Assert.IsType<TreeDone>(_eos.Do(head => new RemoveTree(head, "/eos/dev/u/gone"))).RestoreKey;
        other.Enable();
        Assert.IsType<Report>(_eos.Do(head => LabInMemory.Request(head, $"recycle restore {key}")));
        other.Create("s");

        _eos.Put("/eos/dev/u/gone/inner/f", size: 31);
        Assert.Equal(30ul, other.Read("/eos/dev/u/.snap/s/gone/inner/f"));
    }

    [Fact]
    public void Large_directories_are_listed_in_pages_by_name_and_by_key()
    {
        List<string> names = [.. Enumerable.Range(0, 700).Select(i => $"n{i:d3}")];
        foreach (var name in names)
            _eos.Must(head => new TouchFile(head, $"{Top}/d/{name}", false, false));
        _eos.Must(head => new MakeDirectory(head, $"{Top}/d/n", false, null));
        _eos.Put($"{Top}/d/n/x");
        _tree.Create("new");
        foreach (var name in names.Take(400))
            _eos.Must(head => new Rename(head, $"{Top}/d/{name}", $"{Top}/d/m{name}", false));

        var listed = new List<string>();
        for (
            var page = new Listing(default, [], true);
            page.More;
            listed.AddRange(page.Entries.Select(entry => entry.Name))
        )
            page = Assert.IsType<Listing>(
                _eos.Do(head => new List(head, $"{Top}/.snap/new/d", listed.LastOrDefault(""), false))
            );
        Assert.Equal(["f", "n", .. names], listed);

        var keys = new List<string>();
        for (KeyRange? range = new("", "", 300, false); range is not null; )
        {
            var page = Assert.IsType<KeyProtocol.KeyListing>(
                _eos.Do(head => new KeyProtocol.ListKeys(head, new(Top, IdOf(Top), ".snap/new/d/"), "", range))
            );
            keys.AddRange(page.Rows.Select(row => row.Key[".snap/new/d/".Length..]));
            range = page.Next;
        }

        Assert.Equal(["f", "n/x", .. names], keys);
    }

    [Theory]
    [InlineData("/", ".snap/old-2/ .snap/old/")]
    [InlineData("", ".snap/old-2/d/f .snap/old/d/f")]
    public void S3_lists_the_snapshots_under_the_prefix_snap(string delimiter, string expected)
    {
        _tree.Create("old-2");
        var keys = new List<string>();
        for (KeyRange? range = new("", "", 1, false); range is not null; )
        {
            var page = Assert.IsType<KeyProtocol.KeyListing>(
                _eos.Do(head => new KeyProtocol.ListKeys(head, new(Top, IdOf(Top), ".snap/"), delimiter, range))
            );
            keys.AddRange(page.Rows.Select(row => row.Key));
            range = page.Next;
        }

        Assert.Equal(expected, string.Join(' ', keys));
    }

    [Fact]
    public void Hard_links_have_the_link_count_of_that_time()
    {
        _eos.Must(head => new MountProtocol.MakeHardLink(head, $"{Top}/d/f", $"{Top}/g"));
        _tree.Create("new");
        _eos.Must(head => new RemoveFile(head, $"{Top}/g"));

        var listed = Assert.IsType<Listing>(_eos.Do(head => new List(head, $"{Top}/.snap/new/d", "", true))).Entries[0];
        var opened = Assert
            .IsType<Redirect>(_eos.Do(head => new OpenRead(head, $"{Top}/.snap/new/g") { TakesBytes = true }))
            .Entry!;
        Assert.Equal((1ul, 1ul, listed.Origin), (listed.OtherLinks, opened.OtherLinks, opened.Origin));
        Assert.Equal(0ul, Look($"{Old}/d/f").Entry.OtherLinks);
    }

    [Fact]
    public void An_entry_in_a_snapshot_is_found_by_its_inode_until_the_snapshot_is_removed()
    {
        string[] ids = [$"fid:{Look($"{Old}/d/f").Entry.Origin.Value}", $"cid:{IdOf($"{Old}/d").Value}"];
        Assert.Equal([$"{Top}/d/.snap/old/f", $"{Top}/d/.snap/old"], ids.Select(id => Look(id).Path));
        Assert.Equal($"{Top}/.snap", Look($"cid:{IdOf($"{Top}/.snap").Value}").Path);

        _eos.Do(head => new RemoveTree(head, $"{Top}/d"));
        Assert.Equal([$"{Old}/d/f", $"{Old}/d"], ids.Select(id => Look(id).Path));
        _tree.Remove("old");
        Assert.All(ids, id => Assert.Equal(Errno.NoEntry, _eos.Refusal(head => new Stat(head, id))));
    }

    [Fact]
    public void A_snapshot_that_a_recreated_directory_lacks_points_to_the_history_command()
    {
        _eos.Do(head => new RemoveTree(head, $"{Top}/d"));
        _eos.Must(head => new MakeDirectory(head, $"{Top}/d", false, null));
        var error = Assert.IsType<Refused>(_eos.Do(head => new OpenRead(head, $"{Top}/d/.snap/old/f")));
        Assert.Contains("eos snapshot history", error.Text);
    }

    [Fact]
    public void The_whole_instance_is_a_tree_without_proc()
    {
        var eos = new NamespaceInMemory();
        eos.Must(head => new MakeDirectory(head, "/eos/dev/proc/recycle", true, null));
        eos.Must(head => new MakeDirectory(head, "/eos/dev/home/proc", true, null));
        new SnapshotsInMemory(eos, "/eos/dev").Enable().Create("s");

        Assert.Equal(["home"], eos.Ls("/eos/dev/.snap/s"));
        Assert.Equal(["proc"], eos.Ls("/eos/dev/.snap/s/home"));
        Assert.Equal(Errno.NoEntry, eos.Refusal(head => new Stat(head, "/eos/dev/proc/.snap")));
    }

    [Theory]
    [InlineData("create /eos/dev/t a/b", Errno.Invalid)]
    [InlineData("create /eos/dev/t ..", Errno.Invalid)]
    [InlineData("create /eos/dev/t old", Errno.Exists)]
    [InlineData("create /eos/dev/t x --lock=7", Errno.Invalid)]
    [InlineData("create /eos/dev/t x --lock=99y", Errno.Invalid)]
    [InlineData("create /eos/dev/t/d x", Errno.NoEntry)]
    [InlineData("create /eos/dev/t/.snap/old x", Errno.ReadOnly)]
    [InlineData("rm /eos/dev/t missing", Errno.NoEntry)]
    [InlineData("schedule /eos/dev/t", Errno.Invalid)]
    [InlineData("schedule /eos/dev/t hourly=0", Errno.Invalid)]
    [InlineData("schedule /eos/dev/t hourly=2 hourly=3", Errno.Invalid)]
    [InlineData("schedule /eos/dev/t minutely=5", Errno.Invalid)]
    [InlineData("schedule /eos/dev/t hourly=24 --lock=30d", Errno.Invalid)]
    [InlineData("enable /eos/dev/t --limit=much", Errno.Invalid)]
    public void Invalid_commands_fail_and_change_nothing(string command, Errno expected)
    {
        var before = _eos.Instance.State;
        Assert.Equal(expected, ErrorOf(_tree.Try(command)));
        Assert.Same(before, _eos.Instance.State);
    }

    [Fact]
    public void Snapshots_need_root() =>
        Assert.Equal(Errno.NotPermitted, ErrorOf(_tree.Try($"create {Top} x", uid: 1000)));

    [Fact]
    public void The_limit_stops_new_snapshots_and_removes_none()
    {
        Assert.IsType<Report>(_tree.Try($"enable {Top} --limit=5"));
        _eos.Must(head => new RemoveFile(head, $"{Top}/d/f"));
        _eos.Settle();

        Assert.Equal("10", Assert.IsType<Report>(_tree.Try($"ls {Top}")).Records[0]["held.bytes"]);
        Assert.Equal(Errno.NoSpace, ErrorOf(_tree.Try($"create {Top} x")));
        Assert.Contains(
            "limit",
            Assert
                .Single(_eos.Do(context => Eos.Admin.TreeSnapshotHealth.CheckAsync(context, _eos.Facts)), problem =>
                    problem.Section == "snapshots"
                )
                .Text
        );
        Assert.Equal(10ul, _tree.Read($"{Old}/d/f"));
    }

    private static Errno ErrorOf(IFinal answer) => Assert.IsType<Refused>(answer).Why;

    private Status Look(string path) =>
        Assert.IsType<Status>(_eos.Do(head => new MountProtocol.Look(head, path, default)));

    private Redirect OpenUpdate(string path) =>
        Assert.IsType<Redirect>(_eos.Do(new OpenUpdate(_eos.HeadOfAnother(), path)));

    private DirectoryId IdOf(string path) =>
        new(Assert.IsType<Status>(_eos.Do(new Stat(_eos.HeadOfAnother(), path))).Entry.Id);
}
