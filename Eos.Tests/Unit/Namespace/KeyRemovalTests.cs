using Eos.Api;
using Eos.Identity;
using Eos.Journal;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests the removal of several S3 keys by one command, and the pruning of their folders.</summary>
public sealed class KeyRemovalTests
{
    private const string B = BucketInMemory.Path;
    private const uint Owner = BucketInMemory.Owner;

    private readonly BucketInMemory _bucket = new();

    private NamespaceInMemory Eos => _bucket.Eos;

    private IEnumerable<string> Keys => _bucket.List().Select(row => row.Key);

    [Fact]
    public void Missing_and_escaped_keys_are_removed_with_their_folders()
    {
        string[] keys = ["a", "a/b", "a/", "c//d", "c/.sys.x"];
        Put(keys);

        Assert.Equal(keys.Length + 2, Remove([.. keys, "missing", "no/folder"]).Count);
        Assert.Empty(Eos.State(_bucket.Record.Id).Entries.All);
        Eos.MustBeOneTree();
    }

    [Fact]
    public void A_retry_does_not_remove_a_newer_object()
    {
        Put("a/1", "a/2", "a/stays");
        var request = new RemoveKeys(Eos.HeadOfAnother(Owner), _bucket.At(""), ["a/1", "a/2"]);
        Eos.Do(request);
        Put("a/1");

        Assert.Equal<string>(["a/1", "a/2"], Assert.IsType<KeysRemoved>(Eos.Do(request)).Keys);
        Assert.Equal(["a/1", "a/stays"], Keys);
    }

    [Fact]
    public void A_key_that_needs_more_than_an_unlink_leaves_the_keys_of_its_folder_but_not_its_subfolders()
    {
        Put("a/1", "a/2", "a/b/3", "c/4");
        Eos.Must(h => new MountProtocol.MakeHardLink(h, $"{B}/a/1", $"{B}/link"), Owner);

        Assert.Equal(["a/b/3", "c/4"], Remove("a/1", "a/2", "a/b/3", "c/4"));
        Assert.Equal(["a/1", "a/2", "link"], Keys);
        Assert.DoesNotContain("b", Eos.Ls($"{B}/a"));
    }

    [Theory]
    [InlineData(RecycleBin.Key, "/eos/dev/proc/recycle")]
    [InlineData("sys.versioning", "2")]
    [InlineData("sys.workflow.sync::delete.default", "proto")]
    public void Keys_that_a_bin_a_version_or_a_workflow_may_take_are_left(string attribute, string value)
    {
        Eos.Instance.Set("global", "/config/eosdev/space/default#wfe", "on");
        Put("a/1", "b/2");
        Eos.Must(h => new ChangeAttributes(h, $"{B}/a", NoOptions.Add(attribute, value), "", false));

        Assert.Equal(["b/2"], Remove("a/1", "b/2"));
        Assert.Equal(["a/1"], Keys);
    }

    [Fact]
    public void Keys_with_large_records_are_left_because_one_write_cannot_hold_them()
    {
        foreach (var key in (string[])["1", "2"])
            _bucket.Put(key);
        foreach (var name in (string[])["user.a", "user.b"])
        foreach (var key in Keys.ToList())
            Eos.Must(h => new ChangeAttributes(h, $"{B}/{key}", NoOptions.Add(name, new('x', 50_000)), "", false));

        Assert.Empty(Remove("1", "2"));
        Assert.Equal(["1"], Remove("1"));
    }

    [Fact]
    public void A_stranger_removes_nothing_and_learns_of_no_missing_key()
    {
        Put("a/1");
        var answer = Eos.Do(h => new RemoveKeys(h, _bucket.At(""), ["a/1", "missing"]), uid: 8);
        Assert.Empty(Assert.IsType<KeysRemoved>(answer).Keys);
        Assert.Equal(["a/1"], Keys);
    }

    [Fact]
    public void A_new_delete_marker_takes_no_step_to_prune_its_folder()
    {
        _bucket.Configure(ObjectAttributes.Versioning, "Enabled");
        _bucket.Versioning = BucketVersioning.Enabled;
        Put("a/1");
        Eos.SentMessages.Clear();

        Assert.True(Assert.IsType<KeyFound>(_bucket.Remove("a/1")).File!.IsDeleteMarker());

        Assert.Empty(Eos.SentMessages.OfType<KeyCommands.RemoveEntries>());
    }

    [Fact]
    public void Too_many_keys_are_rejected() =>
        Assert.Equal(
            Errno.Invalid,
            Eos.Refusal(h => new RemoveKeys(h, _bucket.At(""), [.. Enumerable.Repeat("k", RemoveKeys.MaxKeys + 1)]))
        );

    [Fact]
    public void A_folder_that_another_gateway_has_renamed_reopens_at_once()
    {
        Put("a/1");
        Eos.BeforeMessage = message =>
        {
            if (message is not KeyCommands.RemoveEntries { Folders.IsEmpty: false })
                return;
            Eos.BeforeMessage = _ => { };
            var rename = new Rename(Eos.HeadOfAnother(), $"{B}/a", $"{B}/b", false);
            Eos.AtAnotherGateway(() => Assert.IsType<Done>(Eos.Do(rename)));
        };

        Assert.IsType<KeyFound>(_bucket.Remove("a/1"));

        Put("b/2");
        Assert.Equal(["b/2"], Keys);
    }

    [Fact]
    public void A_sealed_folder_whose_gateway_has_crashed_asks_its_parent_by_itself()
    {
        Put("a/1");
        var folder = Eos.FindOwner(_bucket.Find("a/1")!.Id)!.Value;
        Eos.LosesCommands = true;
        _bucket.Remove("a/1");
        Eos.LosesCommands = false;
        Assert.Equal(Life.Sealed, Eos.State(folder).Life);

        Eos.Heal();

        Assert.Equal(Life.Gone, Eos.State(folder).Life);
    }

    [Fact]
    public void A_parent_does_not_report_a_child_as_removed_that_has_just_moved_away()
    {
        Put("a/1");
        var (parent, child) = (_bucket.Record.Id, Eos.FindOwner(_bucket.Find("a/1")!.Id)!.Value);
        DirectoryProtocol.Call Call() => new(Eos.HeadOfAnother().Op, 0, Caller.Root);
        Eos.Tell(new DirectoryProtocol.CommitMove(parent, Call(), "a", DirectoryId.Root, "a", child));

        var reply = Eos.Tell(new DirectoryProtocol.AskRemoved(parent, Call(), child, Call().Op));

        Assert.False(Assert.IsType<DirectoryProtocol.RemovalDecided>(reply).Removed);
    }

    [Fact]
    public void Only_a_file_that_is_newer_than_the_latest_snapshot_is_deleted_at_once()
    {
        var tree = new SnapshotsInMemory(Eos, B).Enable();
        Put("old");
        var old = _bucket.Find("old")!.Id;
        tree.Create("s");
        Put("new");

        Remove("old", "new");

        Assert.Equal([old], tree.StoredFiles);
        Assert.Equal(1ul, tree.Read($"{B}/.snap/s/old"));
    }

    [Fact]
    public void The_store_rejects_a_deletion_by_a_directory_that_has_not_seen_the_new_snapshot()
    {
        var tree = new SnapshotsInMemory(Eos, B).Enable();
        Put("key");
        var (view, state) = (Eos.View, Eos.State(_bucket.Record.Id));
        var call = new DirectoryProtocol.Call(Eos.Head().Op, 0, Caller.Root);
        var facts = new Facts(Eos.Now, DirectoryModel.Settings);
        var context = new TurnContext(facts, PendingReports.None, new(0, 1), () => view, default, KeepsRows: true);
        var turn = DirectoryTurn.Run(
            state,
            new KeyCommands.RemoveEntries(state.Self!.Id, call, ["key"], [], null),
            context
        );
        var rows = turn.Stored.Cast<Indexed>().SelectMany(e => e.Rows).ToList();
        Assert.Null(Eos.Rows.Validate([.. rows]));

        tree.Create("s");

        Assert.Equal(Errno.Stale, Eos.Rows.Validate([.. rows])?.Why);
    }

    private void Put(params string[] keys)
    {
        foreach (var key in keys)
            _bucket.Put(key);
    }

    private List<string> Remove(params string[] keys) =>
        [
            .. Assert
                .IsType<KeysRemoved>(Eos.Do(h => new RemoveKeys(h, _bucket.At(""), [.. keys]), Owner))
                .Keys.Order(StringComparer.Ordinal),
        ];
}
