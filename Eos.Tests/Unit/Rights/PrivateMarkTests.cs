using Eos.Api;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests that a private mode counts in a new instance, and marks a file in an older tree.</summary>
public sealed class PrivateMarkTests
{
    private const string Older = "/eos/dev/older",
        Paper = $"{Older}/paper";

    private readonly LabInMemory _lab = new();

    public PrivateMarkTests() => _lab.Mkdir(Root, Older, "777");

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_new_instance_is_a_POSIX_tree_whether_it_is_embedded_or_not(bool hasRoster)
    {
        var eos = new NamespaceInMemory { HasRoster = hasRoster };
        eos.Must(head => new RemoveDirectory(head, "/eos/dev"));

        Assert.IsType<Done>(eos.Do(new TopDirectoryOperation(eos.Head(), RecycleBin.Keeper, eos.Facts).RunAsync));

        var top = Assert.IsType<DirectoryInformation>(eos.Do(head => new Inform(head, "/eos/dev")));
        Assert.True(AttributeKeys.IsPosix(top.Directory.Attributes));
    }

    [Fact]
    public void An_existing_instance_keeps_its_rules()
    {
        Assert.IsType<Done>(Eos.Do(new TopDirectoryOperation(Eos.Head(), RecycleBin.Keeper, Eos.Facts).RunAsync));

        var top = Assert.IsType<DirectoryInformation>(Eos.Do(head => new Inform(head, "/eos/dev")));
        Assert.False(AttributeKeys.IsPosix(top.Directory.Attributes));
    }

    [Theory]
    [InlineData("644")]
    [InlineData("600")]
    public void A_chmod_to_600_closes_a_file_whatever_mode_it_had(string stored)
    {
        PutUnmarked(Paper, stored);
        Assert.Equal((true, true), AccessOf(Bob));

        Chmod("600");

        Assert.Equal((false, false), AccessOf(Bob));
        Assert.Equal((true, true), AccessOf(Ann));
    }

    [Theory]
    [InlineData("644", "755", 0)]
    [InlineData("600", "711", 0)]
    [InlineData("600", "700", SetIds.StaysOpen)]
    public void Making_a_file_executable_locks_nobody_out(string stored, string wanted, uint flags)
    {
        PutUnmarked(Paper, stored);

        Chmod(wanted, flags);

        Assert.Equal((true, true), AccessOf(Bob));
    }

    [Theory]
    [InlineData("777", true)]
    [InlineData("711", false)]
    public void A_file_that_is_opened_again_follows_its_directory(string directoryMode, bool isOpen)
    {
        _lab.Put(Ann, Paper, "600");
        _lab.Chmod(Older, directoryMode);

        Chmod("644");

        Assert.Equal((isOpen, isOpen), AccessOf(Bob));
    }

    [Fact]
    public void The_mark_opens_nothing_that_the_directory_closes()
    {
        _lab.Put(Ann, Paper);
        Eos.Must(head => new ChangeOwner(head, Paper, "", $"{Gid}", OfLink: false));
        Chmod("660");
        Assert.Equal((true, false), (_lab.Reads(Bob, Paper), _lab.Reads(Cem, Paper)));

        _lab.Chmod(Older, "711");

        Assert.Equal((false, false), AccessOf(Bob));
    }

    [Theory]
    [InlineData("640", true)]
    [InlineData("600", false)]
    public void The_ACL_of_the_directory_opens_a_marked_file_unless_only_its_owner_has_access(string mode, bool isOpen)
    {
        _lab.Put(Ann, Paper, mode);

        Set(Older, AttributeKeys.SysAcl, $"u:{Cem}:rwx");

        Assert.Equal((isOpen, isOpen), AccessOf(Cem));
    }

    [Theory]
    [InlineData("wx", false)]
    [InlineData("wo", false)]
    [InlineData("rx", true)]
    public void An_ACL_on_a_closed_directory_lets_a_user_read_only_if_it_has_the_flag_r(string flags, bool reads)
    {
        _lab.Put(Ann, Paper);
        _lab.Chmod(Older, "700");
        Set(Older, AttributeKeys.Permissions, AttributeKeys.Posix);

        Set(Older, AttributeKeys.SysAcl, $"u:{Bob}:{flags}");

        Assert.Equal(reads, _lab.Reads(Bob, Paper));
    }

    [Fact]
    public void A_mask_does_not_make_a_file_private()
    {
        _lab.Put(Ann, Paper);
        Set(Older, "sys.mask", "700");

        Chmod("644");

        Assert.True(_lab.Reads(Bob, Paper));
    }

    [Theory]
    [InlineData("600", false)]
    [InlineData("644", true)]
    public void Creation_with_a_private_mode_marks_a_file(string text, bool isOpen)
    {
        var mode = Modes.Parse(text);
        Eos.Must(head => new TouchFile(head, $"{Older}/touched", true, false) { NewMode = mode }, Ann);
        Upload($"{Older}/uploaded", open => open with { Intent = new() { Mode = mode } });
        Upload($"{Older}/copied", open => open with { Options = NoOptions.Add(CopyOptions.SourceMode, text) });
        _lab.Put(Ann, $"{Older}/replaced");
        Upload($"{Older}/replaced", open => open with { Intent = new() { Mode = mode } });

        Assert.All(["touched", "uploaded", "copied", "replaced"], name =>
            Assert.Equal((true, isOpen), (_lab.Reads(Ann, $"{Older}/{name}"), _lab.Reads(Bob, $"{Older}/{name}")))
        );
    }

    [Fact]
    public void A_marked_file_stays_private_when_it_is_overwritten_or_moved()
    {
        _lab.Mkdir(Ann, $"{Older}/sub");
        _lab.Put(Ann, Paper, "600");

        _lab.Put(Ann, Paper);
        Eos.Must(head => new Rename(head, Paper, $"{Older}/sub/paper", false), Ann);

        Assert.False(_lab.Reads(Bob, $"{Older}/sub/paper"));
    }

    [Fact]
    public void A_private_version_closes_the_older_ones()
    {
        Eos.Put(Paper, Ann, versions: 5);
        Eos.Put(Paper, Ann, versions: 5);
        Chmod("600");
        Eos.Now += TimeSpan.FromSeconds(5);
        Eos.Put(Paper, Ann, versions: 5);

        Chmod("644");

        var versions = $"{Older}/{HiddenNames.VersionsOf("paper")}";
        Assert.Equal([false, false], Eos.Ls(versions).Select(name => _lab.Reads(Bob, $"{versions}/{name}")));
    }

    [Theory]
    [InlineData("u::rwx,g::rwx,o::r-x", true)]
    [InlineData("u::rwx,g::rwx,o::---", false)]
    public void A_default_ACL_replaces_the_umask_for_every_way_to_create_a_file(string acl, bool isOpen)
    {
        Set(Older, PosixAcl.DefaultKey, acl);
        var masked = Modes.Parse("600") | (Modes.Parse("066") << SetIds.UmaskShift);
        var staged = $"{Older}/{HiddenNames.Atomic}published";

        Eos.Must(head => new TouchFile(head, $"{Older}/touched", true, false) { NewMode = masked }, Ann);
        _lab.Put(Ann, $"{Older}/uploaded");
        _lab.Put(Ann, staged);
        Eos.Must(head => new Rename(head, staged, $"{Older}/published", true), Ann);

        Assert.All(["touched", "uploaded", "published"], name =>
            Assert.Equal(isOpen, _lab.Reads(Bob, $"{Older}/{name}"))
        );
    }

    [Fact]
    public void A_file_in_an_older_tree_can_be_closed()
    {
        _lab.Put(Ann, Paper);

        _lab.Run(Ann, $"share close {Paper}");

        Assert.False(_lab.Reads(Bob, Paper));
    }

    [Fact]
    public void An_older_tree_keeps_its_rules_when_it_moves_into_a_POSIX_tree()
    {
        _lab.Put(Ann, $"{Older}/open");
        _lab.Chmod(Older, "711");
        _lab.Mkdir(Root, "/eos/dev/new");
        Set("/eos/dev/new", AttributeKeys.Permissions, AttributeKeys.Posix);

        Eos.Must(head => new Rename(head, Older, "/eos/dev/new/older", false));

        Assert.False(_lab.Reads(Bob, "/eos/dev/new/older/open"));
    }

    /// <summary>Stores a file as an earlier release or an import leaves it.</summary>
    private void PutUnmarked(string path, string mode)
    {
        _lab.Put(Ann, path);
        Chmod(mode, SetIds.KeepsMark);
    }

    private void Chmod(string mode, uint flags = 0) =>
        Eos.Must(head => new ChangeMode(head, Paper, Modes.Parse(mode)) { SetIds = flags }, Ann);

    private void Set(string path, string key, string value)
    {
        Eos.Must(head => new ChangeAttributes(head, path, NoOptions.Add(key, value), "", false));
        Eos.ClearPathCache();
    }

    private void Upload(string path, Func<OpenWrite, OpenWrite> change) =>
        Eos.Commit(Assert.IsType<Redirect>(Eos.Do(head => change(new OpenWrite(head, path, 3, true, null)), Ann)), 3);

    private (bool Reads, bool Writes) AccessOf(uint uid) =>
        (
            _lab.Reads(uid, Paper),
            Eos.Do(head => new OpenWrite(head, Paper, 3, true, null).AsTrial(), uid) is not Refused
        );
}
