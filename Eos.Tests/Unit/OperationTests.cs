using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

public class OperationTests
{
    private readonly NamespaceInMemory _eos = new();

    [Fact]
    public void Mkdir_creates_a_directory_once_and_creates_parents_only_on_request()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/a", false, null));
        Assert.Equal(Errno.Exists, _eos.Refusal(h => new MakeDirectory(h, "/eos/dev/a", false, null)));
        Assert.Equal(["a"], _eos.Ls("/eos/dev"));
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => new MakeDirectory(h, "/eos/dev/x/y", false, null)));
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/x/y/z", true, null));
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/x/y/z", true, null));
        Assert.Equal(["z"], _eos.Ls("/eos/dev/x/y"));
    }

    [Fact]
    public void Subdirectories_inherit_the_mode_and_an_explicit_mode_keeps_the_setgid_bit()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/a/b", true, 0x1c0), 7);
        var info = Assert.IsType<DirectoryInformation>(_eos.Do(h => new Inform(h, "/eos/dev/a/b"), 7));
        Assert.Equal(0x5c0u, info.Directory.Mode);
        Assert.Equal(new Owner(7, 7), info.Directory.Owner);
        Assert.Equal(
            0x5ffu,
            Assert.IsType<DirectoryInformation>(_eos.Do(h => new Inform(h, "/eos/dev/a"))).Directory.Mode
        );
    }

    [Fact]
    public void Mode_bits_restrict_other_users_but_not_root()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/mine", false, 0x1c0), 7);
        _eos.Put("/eos/dev/mine/f", 7);
        Assert.Equal(Errno.AccessDenied, _eos.Refusal(h => new List(h, "/eos/dev/mine", "", false), 8));
        Assert.Equal(Errno.AccessDenied, _eos.Refusal(h => new OpenRead(h, "/eos/dev/mine/f"), 8));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new OpenWrite(h, "/eos/dev/mine/f", 1, true, null), 8));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new RemoveFile(h, "/eos/dev/mine/f"), 8));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new MakeDirectory(h, "/eos/x", false, null), 8));
        Assert.Equal(["f"], _eos.Ls("/eos/dev/mine"));
    }

    [Fact]
    public void A_file_is_listed_only_after_its_commit_and_has_the_committed_size()
    {
        var open = Assert.IsType<Redirect>(_eos.Do(h => new OpenWrite(h, "/eos/dev/f", null, true, null)));
        Assert.Equal(("node1", 8001), (open.Host, open.Port));
        Assert.Empty(_eos.Ls("/eos/dev"));
        _eos.Put("/eos/dev/f", size: 5);
        var status = Assert.IsType<Status>(_eos.Do(h => new Stat(h, "/eos/dev/f")));
        Assert.Equal((5ul, EntryKind.File), (status.Entry.Size, status.Entry.Kind));
        Assert.Equal(5ul, Assert.IsType<Redirect>(_eos.Do(h => new OpenRead(h, "/eos/dev/f"))).Size);
        Assert.Single(Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, "/eos/dev/f"))).Replicas);
    }

    [Fact]
    public void Directory_attributes_set_the_file_layout_and_are_inherited_by_subdirectories()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, null));
        var two = ImmutableSortedDictionary<string, string>
            .Empty.Add("sys.forced.layout", "replica")
            .Add("sys.forced.nstripes", "2");
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new ChangeAttributes(h, "/eos/dev/d", two, "", false), 7));
        _eos.Must(h => new ChangeAttributes(h, "/eos/dev/d", two, "", false));
        Assert.Equal(Errno.Exists, _eos.Refusal(h => new ChangeAttributes(h, "/eos/dev/d", two, "", true)));
        Assert.Equal(
            Errno.Invalid,
            _eos.Refusal(h => new ChangeAttributes(h, "/eos/dev/d", two.Add("sys.forced.checksum", "x"), "", false))
        );
        Assert.Equal(
            Errno.Invalid,
            _eos.Refusal(h => new ChangeAttributes(h, "/eos/dev/d", two.Add("forced", "x"), "", false))
        );
        Assert.Equal(Errno.NoData, _eos.Refusal(h => new ChangeAttributes(h, "/eos/dev/d", two, "user.none", false)));
        _eos.Put("/eos/dev/d/f"); // The only disk holds the first of the two replicas.
        var alone = Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, "/eos/dev/d/f")));
        Assert.Single(alone.Replicas);

        _eos.AddFilesystem(2);
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d/e", false, null));
        _eos.Put("/eos/dev/d/e/f");
        var stored = Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, "/eos/dev/d/e/f")));
        Assert.Equal(
            ("00100112", 2),
            (stored.File.Content.Layout.ToString(), stored.File.Content.Locations.Distinct().Count())
        );
        Assert.Equal(2u, Assert.IsType<Status>(_eos.Do(h => new Stat(h, "/eos/dev/d/e/f"))).Entry.Replicas);

        _eos.Must(h => new ChangeAttributes(
            h,
            "/eos/dev/d",
            ImmutableSortedDictionary<string, string>.Empty,
            "sys.forced.layout",
            false
        ));
        _eos.Put("/eos/dev/d/g");
        Assert.Single(
            Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, "/eos/dev/d/g"))).File.Content.Locations
        );
    }

    [Fact]
    public void An_excluded_filesystem_is_skipped_for_reads_and_writes()
    {
        _eos.AddFilesystem(2);
        _eos.Must(h => new ChangeAttributes(
            h,
            "/eos/dev",
            ImmutableSortedDictionary<string, string>.Empty.Add("sys.forced.layout", "replica"),
            "",
            false
        ));
        _eos.Put("/eos/dev/f");
        var both = Assert.IsType<Redirect>(_eos.Do(h => new OpenRead(h, "/eos/dev/f")));
        Assert.Equal(2, both.Locations.Length);
        var other = Assert.IsType<Redirect>(
            _eos.Do(h => new OpenRead(h, "/eos/dev/f") { Excluded = [both.Locations[0]] })
        );
        Assert.Equal(both.Locations[1], Assert.Single(other.Locations));
        Assert.Equal(
            Errno.NetworkUnreachable,
            _eos.Refusal(h => new OpenRead(h, "/eos/dev/f") { Excluded = both.Locations })
        );
        Assert.Equal(
            Errno.TryAgain,
            _eos.Refusal(h => new OpenWrite(h, "/eos/dev/g", 1, true, null) { Excluded = [new FsId(1)] })
        );
    }

    /// <summary>Covers a node that has crashed but is still online in the view.</summary>
    [Fact]
    public void A_server_that_refuses_connections_is_skipped_or_yields_Unknown_if_it_is_required()
    {
        foreach (var number in new uint[] { 2, 3 })
            _eos.AddFilesystem(number);
        var two = ImmutableSortedDictionary<string, string>.Empty.Add("sys.forced.layout", "replica");
        _eos.Must(h => new ChangeAttributes(h, "/eos/dev", two, "", false));
        _eos.Put("/eos/dev/f");
        var both = Assert.IsType<Redirect>(_eos.Do(h => new OpenRead(h, "/eos/dev/f"))).Locations;
        _eos.Refusing.Add(both[0]);
        Assert.Equal(
            both[1],
            Assert.Single(Assert.IsType<Redirect>(_eos.Do(h => new OpenRead(h, "/eos/dev/f"))).Locations)
        );
        for (var i = 0; i < 10; i++)
        {
            var chosen = Assert.IsType<Redirect>(_eos.Do(h => new OpenWrite(h, $"/eos/dev/g{i}", 1, true, null)));
            Assert.DoesNotContain(both[0], chosen.Locations);
        }

        _eos.Refusing.Add(both[1]);
        Assert.IsType<Unknown>(_eos.Do(h => new OpenRead(h, "/eos/dev/f")));
        Assert.IsType<Unknown>(_eos.Do(h => new OpenWrite(h, "/eos/dev/h", 1, true, null)));
    }

    [Fact]
    public void Requests_that_need_a_lost_node_return_Unknown_until_the_loss_timeout_then_fail()
    {
        _eos.Put("/eos/dev/f");
        _eos.View = _eos.View.WithLost([new FsId(1)], _eos.Now);
        Assert.IsType<Unknown>(_eos.Do(h => new OpenRead(h, "/eos/dev/f")));
        Assert.IsType<Unknown>(_eos.Do(h => new OpenWrite(h, "/eos/dev/g", 1, true, null)));
        var other = new OpenRead(_eos.Head(), "/eos/dev/f") { Excluded = [new FsId(1)] };
        Assert.Equal(Errno.NetworkUnreachable, Assert.IsType<Refused>(_eos.Do(other)).Why);
        _eos.Now += _eos.Settings.LossPatience;
        Assert.Equal(Errno.NetworkUnreachable, _eos.Refusal(h => new OpenRead(h, "/eos/dev/f")));
        Assert.Equal(Errno.TryAgain, _eos.Refusal(h => new OpenWrite(h, "/eos/dev/g", 1, true, null)));
        Assert.Equal(Errno.TryAgain, _eos.Refusal(h => new OpenUpdate(h, "/eos/dev/f")));
    }

    /// <summary>
    /// Filesystem reports may still be pending. A client that excludes every location fails immediately.
    /// </summary>
    [Fact]
    public void A_read_returns_Unknown_while_a_new_gateway_has_no_report_of_the_filesystem()
    {
        _eos.Put("/eos/dev/f");
        var known = _eos.View;
        _eos.IsLearning = true;
        Assert.Equal(
            Errno.NetworkUnreachable,
            _eos.Refusal(h => new OpenRead(h, "/eos/dev/f") { Excluded = [new FsId(1)] })
        );
        _eos.View = Eos.Views.ViewState.Empty;
        Assert.IsType<Unknown>(_eos.Do(h => new OpenRead(h, "/eos/dev/f")));
        _eos.View = known;
        Assert.IsType<Redirect>(_eos.Do(h => new OpenRead(h, "/eos/dev/f")));
        _eos.View = Eos.Views.ViewState.Empty;
        _eos.IsLearning = false;
        Assert.Equal(Errno.NetworkUnreachable, _eos.Refusal(h => new OpenRead(h, "/eos/dev/f")));
    }

    [Fact]
    public void Operations_on_the_wrong_kind_of_entry_fail_with_the_matching_errno()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, null));
        _eos.Put("/eos/dev/f");
        Assert.Equal(Errno.IsADirectory, _eos.Refusal(h => new OpenWrite(h, "/eos/dev/d", 1, true, null)));
        Assert.Equal(Errno.IsADirectory, _eos.Refusal(h => new OpenRead(h, "/eos/dev/d")));
        Assert.Equal(Errno.IsADirectory, _eos.Refusal(h => new RemoveFile(h, "/eos/dev/d")));
        Assert.Equal(Errno.NotADirectory, _eos.Refusal(h => new RemoveDirectory(h, "/eos/dev/f")));
        Assert.Equal(Errno.NotADirectory, _eos.Refusal(h => new Stat(h, "/eos/dev/f/g")));
        Assert.Equal(Errno.Exists, _eos.Refusal(h => new OpenWrite(h, "/eos/dev/f", 1, false, null)));
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => new RemoveFile(h, "/eos/dev/none")));
        Assert.Equal(Errno.Invalid, _eos.Refusal(h => new Stat(h, "relative")));
    }

    [Fact]
    public void An_upload_is_rejected_without_free_space_or_online_filesystems()
    {
        Assert.Equal(Errno.NoSpace, _eos.Refusal(h => new OpenWrite(h, "/eos/dev/f", 5000, true, null)));
        _eos.Now += TimeSpan.FromMinutes(2);
        Assert.Equal(Errno.TryAgain, _eos.Refusal(h => new OpenWrite(h, "/eos/dev/f", 5, true, null)));
        _eos.View = Eos.Views.ViewState.Empty;
        Assert.Equal(Errno.NoSpace, _eos.Refusal(h => new OpenWrite(h, "/eos/dev/f", 5, true, null)));
    }

    [Fact]
    public void Rename_replaces_an_existing_entry_only_on_request()
    {
        _eos.Put("/eos/dev/a");
        _eos.Put("/eos/dev/b");
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d/e", true, null));
        Assert.Equal(Errno.Exists, _eos.Refusal(h => new Rename(h, "/eos/dev/a", "/eos/dev/b", false)));
        _eos.Must(h => new Rename(h, "/eos/dev/a", "/eos/dev/b", true));
        _eos.Must(h => new Rename(h, "/eos/dev/d", "/eos/dev/c", false));
        Assert.Equal(["b", "c"], _eos.Ls("/eos/dev"));
        Assert.Equal(["e"], _eos.Ls("/eos/dev/c"));
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => new List(h, "/eos/dev/d", "", false)));
        Assert.Equal(Errno.NotADirectory, _eos.Refusal(h => new Rename(h, "/eos/dev/c", "/eos/dev/b", true)));
    }

    [Fact]
    public void Only_an_empty_directory_can_be_removed_and_its_name_can_be_reused()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, null));
        _eos.Put("/eos/dev/d/f");
        Assert.Equal(Errno.NotEmpty, _eos.Refusal(h => new RemoveDirectory(h, "/eos/dev/d")));
        _eos.Must(h => new RemoveFile(h, "/eos/dev/d/f"));
        _eos.Must(h => new RemoveDirectory(h, "/eos/dev/d"));
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => new Stat(h, "/eos/dev/d")));
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, null));
        Assert.Empty(_eos.Ls("/eos/dev/d"));
    }

    [Fact]
    public void Recursive_removal_deletes_the_whole_tree_and_reports_the_counts()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/t/a/b", true, null));
        for (var i = 0; i < 300; i++)
            _eos.Put($"/eos/dev/t/a/f{i}");
        _eos.Put("/eos/dev/t/a/b/g");
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new RemoveTree(h, "/eos/dev")));
        var done = Assert.IsType<TreeDone>(_eos.Do(h => new RemoveTree(h, "/eos/dev/t")));
        Assert.Empty(_eos.Ls("/eos/dev"));
        Assert.Equal((301ul, 3ul, 0ul), (done.Files, done.Directories, done.Faults));
        Assert.Equal((301ul, 3ul), (_eos.Parts[^1].Files, _eos.Parts[^1].Directories));
    }

    [Fact]
    public void An_rmdir_interrupted_at_any_step_is_completed_by_a_retry()
    {
        for (var cut = 0; cut < 6; cut++)
        {
            _eos.Must(h => new MakeDirectory(h, $"/eos/dev/d{cut}", false, null));
            var request = new RemoveDirectory(_eos.Head(), $"/eos/dev/d{cut}");
            _eos.DoUntil(request, cut);
            Assert.IsType<Done>(_eos.Do(request));
            Assert.IsType<Done>(_eos.Do(request));
        }
        Assert.Empty(_eos.Ls("/eos/dev"));
    }

    [Fact]
    public void An_interrupted_rmdir_without_a_retry_is_either_completed_or_rolled_back()
    {
        for (var cut = 0; cut < 6; cut++)
        {
            var path = $"/eos/dev/d{cut}";
            _eos.Must(h => new MakeDirectory(h, path, false, null));
            var removal = new RemoveDirectory(_eos.Head(), path);
            _eos.DoUntil(removal, cut);
            var early = _eos.Do(h => new OpenWrite(h, path + "/f", 1, true, null));
            _eos.Now += TimeSpan.FromSeconds(7);
            _eos.Do(h => new OpenWrite(h, path + "/f", 1, true, null)); // Makes the directory query its parent.
            var late = _eos.Do(h => new OpenWrite(h, path + "/f", 1, true, null));
            Assert.True(late is Redirect || late is Refused { Why: Errno.NoEntry }, $"cut {cut}: {early} then {late}");
            if (late is not Redirect)
                continue;
            _eos.Put(path + "/f");
            // A late retry of the removal must fail, because the directory now contains a file.
            Assert.IsNotType<Done>(_eos.Do(removal));
            Assert.Equal(["f"], _eos.Ls(path));
        }
    }

    [Fact]
    public void An_interrupted_mkdir_is_completed_by_the_next_request_for_the_directory()
    {
        var request = new MakeDirectory(_eos.Head(), "/eos/dev/d", false, null);
        _eos.DoUntil(request, 1); // The parent has the entry, but the child is not initialized.
        _eos.Put("/eos/dev/d/f");
        Assert.Equal(["f"], _eos.Ls("/eos/dev/d"));
        Assert.IsType<Done>(_eos.Do(request));
        Assert.Equal(["f"], _eos.Ls("/eos/dev/d"));
    }

    [Fact]
    public void A_paged_listing_returns_every_entry_once_and_in_order()
    {
        for (var i = 0; i < 600; i++)
            _eos.Must(h => new MakeDirectory(h, $"/eos/dev/d{i:d4}", false, null));
        var names = new List<string>();
        Listing page;
        do
        {
            page = Assert.IsType<Listing>(_eos.Do(h => new List(h, "/eos/dev", names.LastOrDefault() ?? "", false)));
            names.AddRange(page.Entries.Select(e => e.Name));
        } while (page.More);
        Assert.Equal(Enumerable.Range(0, 600).Select(i => $"d{i:d4}"), names);
    }

    /// <summary>Each round is a network round trip: one for each directory on the path and one for each page.</summary>
    [Fact]
    public void Listing_1000_entries_takes_at_most_7_round_trips()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/many", false, null));
        for (var i = 0; i < 1000; i++)
            _eos.Must(h => new MakeDirectory(h, $"/eos/dev/many/d{i:d4}", false, null));
        _eos.Now += TimeSpan.FromHours(3); // Expires the cached path lookups.
        var before = _eos.Rounds;
        var names = new List<string>();
        while (_eos.Do(h => new List(h, "/eos/dev/many", names.LastOrDefault() ?? "", false)) is Listing page)
        {
            names.AddRange(page.Entries.Select(e => e.Name));
            if (!page.More)
                break;
        }
        Assert.Equal(1000, names.Count);
        Assert.InRange(_eos.Rounds - before, 1, 3 + 4);
    }

    /// <summary>Covers a directory whose node is lost while its subdirectories run on other nodes.</summary>
    [Fact]
    public void Path_resolution_uses_cached_data_for_an_unresponsive_ancestor_directory()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/a", false, null));
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/a/f", false, null));
        foreach (var path in new[] { "/eos", "/eos/dev" })
            _eos.Silent.Add(Assert.IsType<DirectoryInformation>(_eos.Do(h => new Inform(h, path))).Directory.Id);
        _eos.Now += TimeSpan.FromMinutes(90);
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/a/g", false, null));
        var asked = _eos.SentMessages.Count(m => _eos.Silent.Contains(m.Directory));
        Assert.Equal(["f", "g"], _eos.Ls("/eos/dev/a"));
        Assert.Equal(asked, _eos.SentMessages.Count(m => _eos.Silent.Contains(m.Directory)));

        _eos.Now += TimeSpan.FromMinutes(90); // The cached data has expired, so the directory must respond.
        _eos.Must(h => new Rename(h, "/eos/dev/a", "/eos/dev/b", false));
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => new List(h, "/eos/dev/a", "", false)));
    }
}
