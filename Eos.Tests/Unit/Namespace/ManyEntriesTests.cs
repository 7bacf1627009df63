using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>
/// Tests recursive commands on directories with more entries than one page holds or than the per-client limit of
/// remembered operations.
/// </summary>
public class ManyEntriesTests
{
    private const int Many = Outcomes.MaxPerClient + 200;
    private const string D = "/eos/dev/d";
    private readonly NamespaceInMemory _eos = new();

    [Fact]
    public void A_recursive_removal_removes_all_entries()
    {
        PutFiles(D, Many);
        MakeFolders(D, Many);
        var done = Assert.IsType<TreeDone>(_eos.Do(h => new RemoveTree(h, D)));
        Assert.Equal(((ulong)Many, (ulong)Many + 1, 0ul), (done.Files, done.Directories, done.Faults));
        Assert.Equal(false, _eos.Has(D));
    }

    [Fact]
    public void A_recursive_chown_changes_all_entries()
    {
        PutFiles(D, Many);
        MakeFolders(D, Many);
        var done = Assert.IsType<TreeDone>(
            _eos.Do(h => new ChangeOwner(h, D, "7", "8", OfLink: false) { Recursive = true })
        );
        Assert.Equal((2 * (ulong)Many + 1, 0ul), (done.Files + done.Directories, done.Faults));
        Assert.All(All(), row => Assert.Equal(new Owner(7, 8), row.File?.Owner ?? row.Directory!.Owner));
        Assert.All(_eos.State(IdOf(D)).Entries.All.OfType<ChildEntry>(), child =>
            Assert.Equal(new Owner(7, 8), child.Seed.Owner)
        ); // The parent's entries are updated too.
    }

    [Fact]
    public void Recursive_attribute_and_ACL_changes_reach_all_directories()
    {
        MakeFolders(D, Many);
        var done = Assert.IsType<TreeDone>(
            _eos.Do(h => new ChangeAttributes(h, D, NoOptions.Add("user.a", "1"), "", false) { Recursive = true })
        );
        Assert.Equal(((ulong)Many + 1, 0ul), (done.Directories, done.Faults));
        done = Assert.IsType<TreeDone>(_eos.Do(h => new EditAcl(h, D, "u:7=rx", false, null) { Recursive = true }));
        Assert.Equal(((ulong)Many + 1, 0ul), (done.Directories, done.Faults));
        Assert.All(All(), row =>
            Assert.Equal(("1", "u:7:rx"), (row.Directory!.Attributes["user.a"], row.Directory.Attributes["sys.acl"]))
        );
    }

    [Fact]
    public void A_large_tree_in_the_recycle_bin_is_purged_completely()
    {
        PutFiles(D + "/t", Many);
        MakeFolders(D + "/t", Many);
        _eos.Must(h => new ChangeAttributes(h, D, NoOptions.Add(RecycleBin.Key, "/eos/dev/proc/recycle/"), "", false));
        _eos.Do(h => new RemoveTree(h, D + "/t"));
        Assert.Equal(
            ["success: purged 1 bulk deletions and 0 individual files from the recycle bin!"],
            Assert.IsType<Report>(_eos.Do(h => new Administer(h, "recycle", "purge", [], NoOptions))).Lines.ToArray()
        );
        Assert.Single(Assert.IsType<Report>(_eos.Do(h => new Administer(h, "recycle", "ls", [], NoOptions))).Lines);
    }

    [Fact]
    public void Many_versioned_files_can_be_removed_in_sequence()
    {
        _eos.Must(h => new MakeDirectory(h, D, true, null));
        for (var i = 0; i < Many; i++)
        {
            _eos.Put($"{D}/f", versions: 1);
            _eos.Put($"{D}/f", versions: 1);
            _eos.Must(h => new RemoveFile(h, $"{D}/f"));
        }
        Assert.Empty(_eos.Ls(D));
    }

    [Fact]
    public void A_failed_purge_reports_the_error_and_no_success()
    {
        PutFiles(D + "/t", 3);
        _eos.Must(h => new ChangeAttributes(h, D, NoOptions.Add(RecycleBin.Key, "/eos/dev/proc/recycle/"), "", false));
        _eos.Do(h => new OpenWrite(h, D + "/t/g", null, true, null)); // An open upload blocks the directory's removal.
        _eos.Do(h => new RemoveTree(h, D + "/t"));
        var lines = Assert.IsType<Report>(_eos.Do(h => new Administer(h, "recycle", "purge", [], NoOptions))).Lines;
        Assert.DoesNotContain(lines, line => line.StartsWith("success", StringComparison.Ordinal));
        Assert.Single(lines, $"error: {D}/t: a file is being written in the directory");
    }

    /// <summary>
    /// Every third response is lost, so its request is retried. Each command also checks that the gateway does not
    /// acknowledge a response too early.
    /// </summary>
    [Fact]
    public void Each_entry_is_removed_and_counted_once_however_many_responses_are_lost()
    {
        PutFiles(D, Many);
        MakeFolders(D, 50);
        var answers = 0;
        _eos.Loses = () => ++answers % 3 == 0;
        var done = Assert.IsType<TreeDone>(_eos.Do(h => new RemoveTree(h, D)));
        Assert.Equal(((ulong)Many, 51ul, 0ul), (done.Files, done.Directories, done.Faults));
    }

    [Fact]
    public void Two_concurrent_tree_removals_do_not_interfere()
    {
        PutFiles(D, Many);
        PutFiles("/eos/dev/e", Many);
        var answers = 0;
        var other = default(TreeDone);
        _eos.Loses = () => ++answers % 5 == 0;
        _eos.Meanwhile = () =>
        {
            if (answers != 600)
                return;
            _eos.Meanwhile = null;
            other = Assert.IsType<TreeDone>(_eos.Do(new RemoveTree(_eos.HeadOfAnother(), "/eos/dev/e")));
        };
        var first = Assert.IsType<TreeDone>(_eos.Do(h => new RemoveTree(h, D)));
        Assert.Equal(((ulong)Many, (ulong)Many, 0ul), (first.Files, other!.Files, first.Faults + other.Faults));
    }

    /// <summary>The subdirectory is removed after the walk has entered it.</summary>
    [Fact]
    public void A_subdirectory_removed_concurrently_does_not_block_the_removal_of_its_parents()
    {
        _eos.Must(h => new MakeDirectory(h, D + "/inner", true, null));
        PutFiles(D + "/inner", Many);
        var answers = 0;
        _eos.Meanwhile = () =>
        {
            if (++answers == 20)
                Assert.IsType<TreeDone>(_eos.Do(new RemoveTree(_eos.HeadOfAnother(), D + "/inner")));
        };
        Assert.Equal(0ul, Assert.IsType<TreeDone>(_eos.Do(h => new RemoveTree(h, D))).Faults);
        Assert.Equal(false, _eos.Has(D));
    }

    [Fact]
    public void Another_gateway_completes_a_removal_that_the_first_one_started()
    {
        PutFiles(D, Many);
        var request = new RemoveTree(_eos.Head(), D);
        foreach (var messages in new[] { 100, 500, 400 })
        {
            Assert.Null(_eos.DoUntil(request, messages));
            _eos.ChangeGateway();
        }
        Assert.Equal(0ul, Assert.IsType<TreeDone>(_eos.Do(request)).Faults);
        Assert.Equal(false, _eos.Has(D));
    }

    /// <summary>The client has already retried, received its response and continued.</summary>
    [Fact]
    public void A_late_duplicate_of_a_tree_removal_does_not_remove_newer_entries()
    {
        PutFiles(D, 3);
        var request = new RemoveTree(_eos.Head(), D);
        Assert.Equal(3ul, Assert.IsType<TreeDone>(_eos.Do(request)).Files);
        PutFiles(D, 5);
        _eos.ChangeGateway();
        Assert.Equal(0ul, Assert.IsType<TreeDone>(_eos.Do(request)).Files);
        Assert.Equal(5, _eos.Ls(D).Count);
    }

    private IEnumerable<TreeRow> All()
    {
        _eos.Parts.Clear();
        Assert.Equal(
            0ul,
            Assert
                .IsType<TreeDone>(_eos.Do(h => new Find(h, D, "", new FindQuery { Detail = FindDetail.Records })))
                .Faults
        );
        return _eos.Parts.SelectMany(part => part.Rows);
    }

    private DirectoryId IdOf(string path) =>
        Assert.IsType<DirectoryInformation>(_eos.Do(h => new Inform(h, path))).Directory.Id;

    private void PutFiles(string directory, int count)
    {
        _eos.Must(h => new MakeDirectory(h, directory, true, null));
        for (var i = 0; i < count; i++)
            _eos.Put($"{directory}/f{i}");
    }

    private void MakeFolders(string directory, int count)
    {
        for (var i = 0; i < count; i++)
            _eos.Must(h => new MakeDirectory(h, $"{directory}/d{i}", true, null));
    }
}
