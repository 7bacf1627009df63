using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

public partial class RecycleOperationTests
{
    private const string Bin = "/eos/dev/proc/recycle";
    private readonly NamespaceInMemory _eos = new();

    public RecycleOperationTests()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, null));
        _eos.Must(h => new ChangeAttributes(
            h,
            "/eos/dev/d",
            ImmutableSortedDictionary<string, string>.Empty.Add(RecycleBin.Key, Bin + "/"),
            "",
            false
        ));
    }

    [Fact]
    public void A_removed_file_is_stored_by_date_in_its_owners_bin_and_can_be_restored()
    {
        _eos.Put("/eos/dev/d/f", 3, 7);
        _eos.Must(h => new RemoveFile(h, "/eos/dev/d/f"), 3);
        Assert.Empty(_eos.Ls("/eos/dev/d"));
        var item = Assert.Single(Listed());
        Assert.Equal(
            ("3", "7", "file", "/eos/dev/d/f"),
            (item["uid"], item["size"], item["type"], item["restore-path"])
        );
        Assert.Contains("\"uid\":3", item["dtrace"], StringComparison.Ordinal);
        Assert.Equal(["#:#eos#:#dev#:#d#:#f." + item["restore-key"][5..]], _eos.Ls(Bin + "/uid:3/2023/11/14/0"));
        Assert.Equal(Errno.AccessDenied, _eos.Refusal(h => new List(h, Bin, "", false), 3));

        Assert.Equal(["success: restored path=/eos/dev/d/f"], Run(3, "restore", item["restore-key"]).Lines.ToArray());
        Assert.Equal(7ul, Assert.IsType<Status>(_eos.Do(h => new Stat(h, "/eos/dev/d/f"))).Entry.Size);
        Assert.Empty(Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, "/eos/dev/d/f"))).File.Attributes);
        Assert.Empty(Listed());
    }

    [Fact]
    public void A_restore_to_an_existing_name_fails_unless_forced_to_rename_the_existing_file()
    {
        _eos.Put("/eos/dev/d/f", 3, 1);
        _eos.Must(h => new RemoveFile(h, "/eos/dev/d/f"), 3);
        _eos.Put("/eos/dev/d/f", 3, 2);
        var key = Listed().Single()["restore-key"];
        Assert.Equal(Errno.Exists, _eos.Refusal(h => Verb(h, "restore", key), 3));
        Assert.Equal(2, _eos.Ls("/eos/dev/d").Count + Listed().Count);
        var lines = Assert.IsType<Report>(_eos.Do(h => With(h, "restore", "force", "", key), 3)).Lines;
        Assert.StartsWith(
            "warning: renamed restore path=/eos/dev/d/f to backup-path=/eos/dev/d/f.0000",
            lines[0],
            StringComparison.Ordinal
        );
        Assert.Equal(2, _eos.Ls("/eos/dev/d").Count);
        Assert.Equal(1ul, Assert.IsType<Status>(_eos.Do(h => new Stat(h, "/eos/dev/d/f"))).Entry.Size);
    }

    [Fact]
    public void Only_the_owner_and_root_can_restore_an_entry()
    {
        _eos.Put("/eos/dev/d/f", 3, 1);
        _eos.Must(h => new RemoveFile(h, "/eos/dev/d/f"), 3);
        var key = Listed().Single()["restore-key"];
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => Verb(h, "restore", key), 4));
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => Verb(h, "restore", "fxid:00000000000fffff"), 3));
        Assert.Equal(Errno.Invalid, _eos.Refusal(h => Verb(h, "restore", "nonsense"), 3));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => With(h, "ls", "all", ""), 9));
        Assert.Empty(Run(4, "ls").Records);
        Assert.Single(Run(0, "restore", key).Lines);
    }

    [Fact]
    public void A_restore_creates_missing_parent_directories_on_request()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d/e", false, null), 3);
        _eos.Put("/eos/dev/d/e/f", 3, 1);
        _eos.Must(h => new RemoveFile(h, "/eos/dev/d/e/f"), 3);
        _eos.Must(h => new RemoveDirectory(h, "/eos/dev/d/e"), 3);
        var key = Listed().Single()["restore-key"];
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => Verb(h, "restore", key), 3));
        Assert.IsType<Report>(_eos.Do(h => With(h, "restore", "parents", "", key), 3));
        Assert.Equal(["f"], _eos.Ls("/eos/dev/d/e"));
    }

    [Fact]
    public void The_settings_attributes_and_force_flag_determine_whether_a_file_is_recycled()
    {
        _eos.Put("/eos/dev/d/a", 3, 1);
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new RemoveFile(h, "/eos/dev/d/a") { IsForced = true }, 3));
        Assert.Equal(
            Errno.Stale,
            _eos.Refusal(h => new RemoveFile(h, "/eos/dev/d/a") { Only = new FileId(999_999) }, 3)
        );
        _eos.Must(h => new RemoveFile(h, "/eos/dev/d/a") { IsForced = true });
        Config("enable", "off");
        _eos.Put("/eos/dev/d/b", 3, 1);
        _eos.Must(h => new RemoveFile(h, "/eos/dev/d/b"), 3);
        Config("enable", "on");
        _eos.Put("/eos/dev/c", 3, 1);
        _eos.Must(h => new RemoveFile(h, "/eos/dev/c"), 3);
        Assert.Empty(Listed());

        Config("enforce", "on");
        _eos.Put("/eos/dev/c", 3, 1);
        _eos.Must(h => new RemoveFile(h, "/eos/dev/c"), 3);
        Assert.Single(Listed());
        _eos.Must(h => new ChangeAttributes(
            h,
            "/eos/dev/d",
            ImmutableSortedDictionary<string, string>.Empty.Add(RecycleBin.Key, "/eos/dev/elsewhere"),
            "",
            false
        ));
        Config("enforce", "off");
        _eos.Put("/eos/dev/d/e", 3, 1);
        Assert.Equal(Errno.NoDevice, _eos.Refusal(h => new RemoveFile(h, "/eos/dev/d/e"), 3));
    }

    [Fact]
    public void A_removal_fails_if_the_bin_is_full()
    {
        Config("inodes", "1");
        _eos.Put("/eos/dev/d/a", 3, 1);
        _eos.Put("/eos/dev/d/b", 3, 1);
        _eos.Must(h => new RemoveFile(h, "/eos/dev/d/a"), 3);
        Assert.Equal(Errno.NoSpace, _eos.Refusal(h => new RemoveFile(h, "/eos/dev/d/b"), 3));
        Assert.Equal(["b"], _eos.Ls("/eos/dev/d"));
    }

    /// <summary>Covers the second half of scenario 99: the project quota on the bin's directory.</summary>
    [Fact]
    public void A_removal_fails_if_the_quota_of_the_bin_is_exhausted()
    {
        foreach (var name in (string[])["a", "b", "c"])
            _eos.Put("/eos/dev/d/" + name, 3, 100);
        _eos.Must(h => new RemoveFile(h, "/eos/dev/d/a"), 3);
        Quota("v", "250");
        _eos.Settle();
        _eos.Must(h => new RemoveFile(h, "/eos/dev/d/b"), 3);
        _eos.Settle();
        Assert.Equal(Errno.NoSpace, _eos.Refusal(h => new RemoveFile(h, "/eos/dev/d/c"), 3));
        Quota("v", "0");
        Quota("i", "2");
        Assert.Equal(Errno.NoSpace, _eos.Refusal(h => new RemoveFile(h, "/eos/dev/d/c"), 3));
        Assert.Equal(["c"], _eos.Ls("/eos/dev/d"));
        Quota("i", "3");
        _eos.Must(h => new RemoveFile(h, "/eos/dev/d/c"), 3);
        Assert.Equal(3, Listed().Count);

        void Quota(string kind, string limit) =>
            Assert.IsType<Report>(
                _eos.Do(h => new Administer(
                    h,
                    "quota",
                    "set",
                    [],
                    NoOptions.Add("g", "99").Add(kind, limit).Add("p", Bin)
                ))
            );
    }

    [Fact]
    public void Purge_permanently_removes_the_named_entry_or_all_of_the_callers_entries()
    {
        foreach (var name in (string[])["a", "b", "c"])
        {
            _eos.Put("/eos/dev/d/" + name, 3, 1);
            _eos.Must(h => new RemoveFile(h, "/eos/dev/d/" + name), 3);
        }
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => With(h, "purge", "key", Listed()[0]["restore-key"]), 4));
        Assert.IsType<Report>(_eos.Do(h => With(h, "purge", "key", Listed()[0]["restore-key"]), 3));
        Assert.Equal(2, Listed().Count);
        Assert.Empty(Run(3, "ls", "2022").Records);
        Assert.Equal(2, Run(3, "ls", "2023/11/14/0").Records.Length);
        Run(3, "purge", "2022");
        Assert.Equal(2, Listed().Count);
        Assert.Equal(
            ["success: purged 0 bulk deletions and 2 individual files from the recycle bin!"],
            Run(3, "purge").Lines.ToArray()
        );
        Assert.Empty(Listed());
    }

    [Theory]
    [InlineData("/eos/dev/d/t", "1 bulk deletions and 0")]
    [InlineData("/eos/dev/d/t/u/f", "0 bulk deletions and 1")]
    public void A_purge_by_key_that_is_interrupted_anywhere_succeeds_when_retried(string path, string counts)
    {
        for (var (messages, isCut) = (0, true); isCut; messages++)
        {
            _eos.Must(h => new MakeDirectory(h, "/eos/dev/d/t/u", true, null), 3);
            _eos.Put("/eos/dev/d/t/u/f", 3, 1);
            _eos.Do(h => new RemoveTree(h, path), 3);
            var key = Assert.Single(Listed())["restore-key"];
            var purge = With(_eos.Head(3), "purge", "key", key);
            isCut = _eos.DoUntil(purge, messages) is null;
            for (var retries = 0; retries < 2 && _eos.Do(purge) is Unknown; retries++)
                _eos.Now += TimeSpan.FromSeconds(10); // A retry after the timeout unseals a subdirectory.
            Assert.Contains(counts, Assert.Single(Assert.IsType<Report>(_eos.Do(purge)).Lines));
            Assert.Equal(Errno.NoEntry, _eos.Refusal(h => With(h, "purge", "key", key), 3));
        }
    }

    [Fact]
    public void A_tree_is_recycled_as_one_entry_and_restored_completely()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d/t/u", true, null), 3);
        _eos.Put("/eos/dev/d/t/u/f", 3, 1);
        var done = Assert.IsType<TreeDone>(_eos.Do(h => new RemoveTree(h, "/eos/dev/d/t"), 3));
        Assert.Empty(_eos.Ls("/eos/dev/d"));
        var item = Assert.Single(Listed());
        Assert.Equal(
            (done.RestoreKey, "recursive-dir", "/eos/dev/d/t"),
            (item["restore-key"], item["type"], item["restore-path"])
        );
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => Verb(h, "restore", done.RestoreKey), 4));
        Run(3, "restore", done.RestoreKey);
        Assert.Equal(["f"], _eos.Ls("/eos/dev/d/t/u"));
        Assert.DoesNotContain(
            RecycleNames.PathKey,
            Assert.IsType<DirectoryInformation>(_eos.Do(h => new Inform(h, "/eos/dev/d/t"))).Directory.Attributes.Keys
        );

        _eos.Do(h => new RemoveTree(h, "/eos/dev/d/t"), 3);
        Assert.Equal(
            ["success: purged 1 bulk deletions and 0 individual files from the recycle bin!"],
            Run(3, "purge").Lines.ToArray()
        );
        Assert.Empty(Listed());
    }

    [Fact]
    public void A_subtree_with_a_recycle_attribute_is_recycled_when_its_parent_is_removed_permanently()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/t/plain/deep", true, null));
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/t/kept/deep", true, null));
        _eos.Must(h => new ChangeAttributes(
            h,
            "/eos/dev/t/kept",
            ImmutableSortedDictionary<string, string>.Empty.Add(RecycleBin.Key, Bin),
            "",
            false
        ));
        _eos.Put("/eos/dev/t/kept/deep/f", 3, 7);
        _eos.Put("/eos/dev/t/plain/deep/f", 3, 8);
        Assert.Equal(
            (0ul, 1ul),
            Assert.IsType<TreeDone>(_eos.Do(h => new RemoveTree(h, "/eos/dev/t"))) is var done
                ? (done.Faults, done.Files)
                : default
        );
        Assert.Equal(false, _eos.Has("/eos/dev/t"));
        var item = Assert.Single(Listed());
        Assert.Equal(("recursive-dir", "/eos/dev/t/kept"), (item["type"], item["restore-path"]));
        Assert.IsType<Report>(_eos.Do(h => With(h, "restore", "parents", "", item["restore-key"])));
        Assert.Equal(7ul, Assert.IsType<Status>(_eos.Do(h => new Stat(h, "/eos/dev/t/kept/deep/f"))).Entry.Size);
    }

    [Fact]
    public void A_subtree_that_names_an_unknown_bin_is_kept_with_its_parents()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/t/wrong", true, null));
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/t/other", true, null));
        _eos.Must(h => new ChangeAttributes(
            h,
            "/eos/dev/t/wrong",
            ImmutableSortedDictionary<string, string>.Empty.Add(RecycleBin.Key, "/eos/none"),
            "",
            false
        ));
        var done = Assert.IsType<TreeDone>(_eos.Do(h => new RemoveTree(h, "/eos/dev/t")));
        Assert.Equal((1ul, Errno.NoDevice), (done.Faults, done.First));
        Assert.Equal(["wrong"], _eos.Ls("/eos/dev/t"));
    }

    /// <summary>
    /// The client retries with the same operation id after a lost response or gateway, and must get the same result.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_retried_restore_is_applied_once(bool tree)
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d/t", false, null), 3);
        for (var i = 0; i < 2; i++)
            _eos.Put("/eos/dev/d/f", 3, 7, versions: 3);
        var ends = new HashSet<int>();
        for (var cut = 0; cut < 60; cut++)
        {
            if (tree)
                _eos.Do(h => new RemoveTree(h, "/eos/dev/d/t"), 3);
            else
                _eos.Must(h => new RemoveFile(h, "/eos/dev/d/f"), 3);
            var key = Listed().Single(i => i["type"] == (tree ? "recursive-dir" : "file"))["restore-key"];
            var request = With(_eos.Head(3), "restore", "versions", "", key);
            _eos.DoUntil(request, cut);
            _eos.Heal();
            if (_eos.Do(request) is Refused { Why: Errno.Busy })
                request = With(_eos.Head(3), "restore", "versions", "", key); // The first restore was aborted.
            for (var again = 0; again < 2; again++)
                Assert.Equal(
                    [$"success: restored path=/eos/dev/d/{(tree ? "t" : "f")}"],
                    Assert.IsType<Report>(_eos.Do(request)).Lines.TakeLast(1)
                );
            Assert.Equal([".sys.v#.f", "f", "t"], _eos.Ls("/eos/dev/d"));
            Assert.Equal(Errno.NoEntry, _eos.Refusal(h => Verb(h, "restore", key), 3));
            Assert.Single(_eos.Ls("/eos/dev/d/.sys.v#.f"));
            Assert.DoesNotContain(
                Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, "/eos/dev/d/f"))).File.Attributes.Keys,
                k => k.StartsWith("sys.recycle", StringComparison.Ordinal)
            );
            ends.Add(Listed().Count);
        }
        Assert.Equal([0], ends);
        _eos.MustBeOneTree();
    }

    [Fact]
    public void Versions_are_recycled_and_restored_with_their_file()
    {
        for (var i = 0; i < 3; i++)
            _eos.Put("/eos/dev/d/f", 3, 1, versions: 5);
        _eos.Must(h => new RemoveFile(h, "/eos/dev/d/f"), 3);
        Assert.Empty(_eos.Ls("/eos/dev/d"));
        var key = Listed().Single(i => i["type"] == "file")["restore-key"];
        Assert.IsType<Report>(_eos.Do(h => With(h, "restore", "versions", "", key), 3));
        Assert.Equal([".sys.v#.f", "f"], _eos.Ls("/eos/dev/d"));
        Assert.Equal(2, _eos.Ls("/eos/dev/d/.sys.v#.f").Count);
    }

    [Fact]
    public void A_tree_is_recycled_only_if_the_caller_may_remove_everything_in_it()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d/t/u", true, null), 13);
        _eos.Put("/eos/dev/d/t/u/f", 14, 1);
        _eos.Must(h => new EditAcl(h, "/eos/dev/d/t/u", "u:13=!d", false, null));
        _eos.Must(h => new ChangeOwner(h, "/eos/dev/d/t/u", "14", "14", false));
        _eos.Now += TimeSpan.FromSeconds(2);
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new RemoveTree(h, "/eos/dev/d/t"), 13));
        Assert.Equal(["f"], _eos.Ls("/eos/dev/d/t/u"));
        Assert.Empty(Listed());
        Assert.IsType<TreeDone>(_eos.Do(h => new RemoveTree(h, "/eos/dev/d/t")));
        Assert.Single(Listed());
    }

    [Fact]
    public void Without_a_bin_versions_are_removed_with_their_file()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/v", false, null));
        _eos.Must(h => new ChangeAttributes(
            h,
            "/eos/dev/v",
            ImmutableSortedDictionary<string, string>.Empty.Add("sys.versioning", "3"),
            "",
            false
        ));
        for (var i = 0; i < 3; i++)
            _eos.Put("/eos/dev/v/f");
        Assert.Equal(2, _eos.Ls("/eos/dev/v").Count);
        _eos.Must(h => new RemoveFile(h, "/eos/dev/v/f"));
        Assert.Empty(_eos.Ls("/eos/dev/v"));
    }

    private List<Dictionary<string, string>> Listed() =>
        [.. Assert.IsType<Report>(_eos.Do(h => With(h, "ls", "all", ""))).Records.Select(Record)];

    private static Dictionary<string, string> Record(AdminRecord record) =>
        record.Pairs.ToDictionary(p => p.Key, p => p.Value);

    private Report Run(uint uid, params string[] args) => Assert.IsType<Report>(_eos.Do(h => Verb(h, args), uid));

    private void Config(string key, string value) => Assert.IsType<Report>(_eos.Do(h => With(h, "config", key, value)));

    private static Administer Verb(Head head, params string[] args) =>
        new(head, "recycle", args[0], [.. args[1..]], NoOptions);

    private static Administer With(Head head, string verb, string option, string value, params string[] args) =>
        new(head, "recycle", verb, [.. args], NoOptions.SetItem(option, value));
}
