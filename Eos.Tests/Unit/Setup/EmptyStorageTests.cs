using Eos.Api;
using Eos.Fst;
using Eos.Host;
using Eos.Kernel;
using Eos.Raft;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Setup;

/// <summary>Tests how an empty disk and an empty member get their places in an instance.</summary>
public sealed class EmptyStorageTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly NamespaceInMemory _eos = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_disk_whose_registration_is_repeated_is_still_new_and_gets_the_same_id()
    {
        var first = Register(StoreCheck.ReserveUuid(_folder.Path), "node2", "/disk");

        DiskPaths.Check(_folder.Path, []);

        Assert.Null(StoreCheck.LabelOf(_folder.Path));
        Assert.Equal(first, Register(StoreCheck.ReserveUuid(_folder.Path), "node2", "/disk"));
    }

    [Theory]
    [InlineData("node2", "/disk", true, true)]
    [InlineData("node2", "/disk", false, false)]
    [InlineData("node2", "/other", true, false)]
    [InlineData("node3", "/disk", true, false)]
    public void A_new_disk_replaces_only_the_one_at_its_place(string node, string path, bool replaces, bool isReplaced)
    {
        var old = Register("old", "node2", "/disk", group: "default.7");

        var added = Register("new", node, path, replaces);

        Assert.Equal(added, Register("new", node, path, replaces));
        Assert.Equal(isReplaced ? "draindead" : "", KeysOf(old)[FsConfiguration.StatusKey]);
        Assert.Equal("", KeysOf(added)[FsConfiguration.StatusKey]);
        Assert.Equal(isReplaced ? "default.7" : "default.0", KeysOf(added)[FsConfiguration.GroupKey]);
    }

    [Fact]
    public void A_sole_founder_ignores_the_listed_members_and_founds_nothing_after_it_has_rejoined()
    {
        var files = new MemberFolder(_folder.Of("qdb/main"));
        var self = new MemberId("a:1");
        var other = new MemberId("b:1");

        files.MarkSoleFounder();
        Assert.Equal(self, Assert.Single(files.Founders(self, [self, other]).Voters));

        Directory.Delete(_folder.Of("qdb/main"), recursive: true);
        Assert.Equal(2, files.Founders(self, [self, other]).Voters.Count);

        files.MarkSoleFounder();
        files.MarkRejoined();
        Assert.Empty(files.Founders(self, [self, other]).Voters);
        Assert.True(files.IsEmpty);
    }

    private FsConfiguration KeysOf(FsId id) => ConfiguredFilesystems.Find(_eos.Instance.State, id);

    private FsId Register(string uuid, string node, string path, bool replaces = false, string group = "default.0")
    {
        var options = replaces ? NoOptions.Add("replace", "") : NoOptions;
        var reply = _eos.Do(new Administer(_eos.Head(), "fs", "number", [uuid, $"{node}:8001", path, group], options));
        return new FsId(uint.Parse(Assert.IsType<Report>(reply).Records[0].Pairs[0].Value));
    }
}
