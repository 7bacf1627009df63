using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests the permissions and rules that apply to versions, hard links and unfinished uploads.</summary>
public sealed class FileRoleTests
{
    private const string D = "/eos/dev/d",
        E = "/eos/dev/e",
        Versions = D + "/.sys.v#.f";
    private const uint Ann = 1001,
        Bob = 1002;

    private readonly NamespaceInMemory _eos = new();

    public FileRoleTests()
    {
        foreach (var (path, owner) in (ValueTuple<string, uint>[])[(D, Ann), (E, Bob)])
        {
            _eos.Must(h => new MakeDirectory(h, path, false, 0x1c0));
            _eos.Must(h => new ChangeOwner(h, path, $"{owner}", $"{owner}", false));
        }
    }

    [Fact]
    public void Versions_use_the_current_permissions_of_their_file()
    {
        Set(D, "sys.versioning", "5");
        _eos.Put($"{D}/f", Ann);
        _eos.Put($"{D}/f", Ann);
        var version = $"{Versions}/{_eos.Ls(Versions).Single()}";

        Set(D, "sys.acl", $"u:{Bob}:rx");
        Assert.IsType<Redirect>(_eos.Do(h => new OpenRead(h, version), Bob));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new RemoveFile(h, version), Bob));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new OpenUpdate(h, version), Ann));

        _eos.Do(h => new Find(h, D, "", FindQuery.Everything), Bob);
        Assert.Contains(_eos.Parts.SelectMany(part => part.Rows), row => row.Path == version);

        Set($"{D}/f", "sys.acl", $"u:{Bob}:!r");
        Assert.Equal(Errno.AccessDenied, _eos.Refusal(h => new OpenRead(h, version), Bob));
        Assert.Equal(Errno.AccessDenied, _eos.Refusal(h => new List(h, Versions, "", false), Bob));

        Set(D, "sys.acl", $"u:{Bob}:rwx");
        Set($"{D}/f", "sys.acl", $"u:{Bob}:rwx");
        Assert.Equal(0ul, Assert.IsType<TreeDone>(_eos.Do(h => new RemoveTree(h, Versions), Bob)).Faults);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(3600, 0)]
    public void Versions_move_back_to_the_original_name_if_a_backup_file_is_removed_promptly(int seconds, int kept)
    {
        Set(D, "sys.versioning", "5");
        _eos.Put($"{D}/f", Ann);
        _eos.Put($"{D}/f", Ann);

        _eos.Must(h => new Rename(h, $"{D}/f", $"{D}/f~", false), Ann);
        _eos.Put($"{D}/f", Ann);
        _eos.Now += TimeSpan.FromSeconds(seconds);
        _eos.Must(h => new RemoveFile(h, $"{D}/f~"), Ann);

        Assert.Equal(kept, _eos.Ls(D).Contains(".sys.v#.f") ? _eos.Ls(Versions).Count() : 0);
        _eos.MustBeOneTree();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_hard_link_to_a_removed_file_is_readable_only_if_its_creator_still_had_access(bool isShutOut)
    {
        Set(D, "sys.acl", $"u:{Bob}:rwx");
        _eos.Put($"{D}/f", Ann);
        _eos.Must(h => new MountProtocol.MakeHardLink(h, $"{D}/f", $"{E}/g"), Bob);
        if (isShutOut)
        {
            Set(D, "sys.acl", $"u:{Ann}:rwx");
            Assert.DoesNotContain(D, Assert.IsType<Refused>(_eos.Do(h => new OpenRead(h, $"{E}/g"), Bob)).Text);
        }

        _eos.Must(h => new RemoveFile(h, $"{D}/f"), Ann);

        Assert.Equal(isShutOut, _eos.Do(h => new OpenRead(h, $"{E}/g"), Bob) is Refused);
        Assert.IsType<Redirect>(_eos.Do(h => new OpenRead(h, $"{E}/g")));
        _eos.Must(h => new RemoveFile(h, $"{E}/g"), Bob);
    }

    [Fact]
    public void Saving_through_a_backup_file_creates_the_first_version()
    {
        Set(D, "sys.versioning", "5");
        _eos.Put($"{D}/f");
        _eos.Must(h => new Rename(h, $"{D}/f", $"{D}/f~", false));
        _eos.Put($"{D}/f");

        _eos.Must(h => new RemoveFile(h, $"{D}/f~"));

        Assert.Equal([".sys.v#.f", "f"], _eos.Ls(D));
        Assert.Single(_eos.Ls(Versions));
        _eos.MustBeOneTree();
    }

    [Fact]
    public void A_restored_version_has_the_permissions_of_its_file()
    {
        Set(D, "sys.versioning", "5");
        Set(D, "sys.acl", $"u:{Bob}:rx");
        _eos.Put($"{D}/f", Ann);
        _eos.Put($"{D}/f", Ann);
        Set($"{D}/f", "sys.acl", $"u:{Bob}:!r");

        var version = _eos.Ls(Versions).Single();
        Assert.IsType<Report>(_eos.Do(h => new Administer(h, "file", "grab", [$"{D}/f", version], NoOptions), Ann));

        Assert.Equal(Errno.AccessDenied, _eos.Refusal(h => new OpenRead(h, $"{D}/f"), Bob));
    }

    [Fact]
    public void A_WebDAV_lock_prevents_removal_of_a_hard_linked_file_until_it_is_released()
    {
        _eos.Put($"{D}/f", Ann);
        _eos.Must(h => new MountProtocol.MakeHardLink(h, $"{D}/f", $"{D}/g"), Ann);
        var held = new WriteLock("1", _eos.Now.Seconds + 60, false, false, $"{D}/f", "");

        Set($"{D}/f", held.Key, held.Text);
        Assert.Equal(
            ErrorReason.WebDavLock,
            Assert.IsType<Refused>(_eos.Do(h => new RemoveFile(h, $"{D}/f"), Ann)).Reason
        );
        Set($"{D}/f", held.Key, "");
        _eos.Must(h => new RemoveFile(h, $"{D}/f"), Ann);
    }

    [Fact]
    public void Find_shows_hard_links_as_files()
    {
        _eos.Put($"{D}/f", size: 7);
        _eos.Must(h => new MountProtocol.MakeHardLink(h, $"{D}/f", $"{D}/g"));

        _eos.Do(h => new Find(h, D, "", new FindQuery { Directories = false, Detail = FindDetail.Records }));

        Assert.Equal(
            [($"{D}/f", EntryKind.File, 7ul), ($"{D}/g", EntryKind.File, 7ul)],
            _eos.Parts.SelectMany(part => part.Rows).Select(row => (row.Path, row.Kind, row.File!.Content.Size))
        );
    }

    [Fact]
    public void A_staged_upload_cannot_bypass_directory_rules_through_rename_or_links()
    {
        Set(D, "sys.forced.minsize", "5");
        _eos.Must(h => new MakeDirectory(h, $"{D}/.sys.a#.f.1", false, null), Ann);
        _eos.Put($"{D}/.sys.a#.f.1/0", Ann, size: 1);

        Assert.Equal(Errno.Invalid, _eos.Refusal(h => new Rename(h, $"{D}/.sys.a#.f.1/0", $"{D}/f", false), Ann));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new Rename(h, $"{D}/.sys.a#.f.1", $"{D}/f", false), Ann));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new MakeLink(h, $"{D}/.sys.a#.f.1/1", E, false), Ann));
        Assert.Equal(
            Errno.NotPermitted,
            _eos.Refusal(h => new MountProtocol.MakeHardLink(h, $"{D}/.sys.a#.f.1/0", $"{D}/f"), Ann)
        );
    }

    [Fact]
    public void A_tree_moved_out_of_a_directory_loses_the_LRU_rules_that_it_inherited()
    {
        Set(D, "sys.lru.expire.match", "*:1d");
        _eos.Must(h => new MakeDirectory(h, $"{D}/t/below", true, null));
        Set($"{D}/t", "sys.lru.expire.empty", "1d");

        _eos.Must(h => new Rename(h, $"{D}/t", $"{E}/t", false));

        Assert.Equal(["sys.lru.expire.empty"], Record($"{E}/t").Attributes.Keys);
        Assert.Empty(Record($"{E}/t/below").Attributes);
    }

    [Fact]
    public void An_idle_upload_releases_its_quota_and_can_still_commit()
    {
        var directory = DirectoryModel.Begun();
        var open = directory.Open("f", 1);
        var facts = new Facts(directory.Now + TimeSpan.FromSeconds(33), DirectoryModel.Settings);

        var idle = DirectoryRules
            .Tick(directory.State, facts, default)
            .Events.Aggregate(directory.State, (s, e) => s.Apply(e));

        Assert.NotEmpty(directory.State.Totals.Own);
        Assert.Empty(idle.Totals.Own);
        Assert.IsType<FstProtocol.Committed>(DirectoryRules.Decide(idle, directory.CommitOf(open), facts).Reply);
    }

    private DirectoryRecord Record(string path) =>
        Assert.IsType<DirectoryInformation>(_eos.Do(h => new Inform(h, path))).Directory;

    private void Set(string path, string key, string value) =>
        _eos.Must(h => new ChangeAttributes(h, path, NoOptions.Add(key, value), "", false));
}
