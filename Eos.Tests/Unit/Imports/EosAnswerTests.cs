using Eos.Cli.Copying;
using Eos.Cli.Sync;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests how an import and its check understand the answers of CERN's EOS.</summary>
public sealed class EosAnswerTests
{
    private const string Times = "mtime=5.7 ctime=1.0 btime=1.0 clock=1";

    private static readonly string[] Pieces = ["\"", "\n", "\"\nsys.acl=\"z:rwx", "=", " uid=0", "ü", "a", " "];

    [Fact]
    public void A_directory_is_parsed_from_both_formats()
    {
        var json = SourceEntry.ParseJson(
            """
            {"children": [{"name": "f"}, {"errc": 2}], "gid": 2, "id": 9, "mode": 17901, "mtime": 5, "mtime_ns": 7,
             "name": "d", "nfiles": 2, "nndirectories": 1, "path": "/d/", "treesize": 0, "uid": 1}
            """
        );
        var line = SourceEntry.ParseLine(
            $"keylength.file=3 file=/d/ treesize=0 container=1 files=2 {Times} mode=42755 uid=1 gid=2 fxid=9 fid=9 "
        );

        var entry = new SyncEntry("d", LocalKind.Directory, 0, new(5_000_000_007), Modes.Parse("755"), new(1, 2));
        Assert.All([json, line], found => Assert.Equal((entry, 3, "pid:9"), (found.Entry, found.Count, found.Address)));
        Assert.Equal(["f"], json.Names);
    }

    [Theory]
    [InlineData("status=hardlink target= 17", "inode:17")]
    [InlineData("status=healthy target=.sys.h#.0000001f", "fxid:1f")]
    [InlineData("status=symlink target= 17", null)]
    public void A_hard_link_names_its_file(string fields, string? address) =>
        Assert.Equal(
            address,
            SourceEntry
                .ParseLine($"keylength.file=2 file=/f size=0 {fields} {Times} mode=0 uid=0 gid=0 fxid=1 fid=1")
                .LinkedFile
        );

    [Fact]
    public void No_name_changes_the_fields_of_a_line() => Seeds.ForAll(200, random =>
        {
            var path = $"/f{TextOf(random)} size=1 {Times} mode=777 uid=0 gid=0 fxid=1 fid=1";
            var length = System.Text.Encoding.UTF8.GetByteCount(path);

            var found = SourceEntry.ParseLine(
                $"keylength.file={length} file={path} size=4 {Times} mode=0600 uid=7 gid=8 fxid=2 fid=2 "
                    + $"xattrn=user.a xattrv={path}"
            );

            Assert.Equal((path, 4ul, 7u, 2ul), (found.Path, found.Entry.Size, found.Entry.Owner.Uid, found.Id));
        });

    [Fact]
    public void No_value_of_a_user_adds_or_changes_a_system_attribute() => Seeds.ForAll(500, random =>
        {
            var (before, after) = (random.Next(2) == 0 ? "" : $"com.a=\"{TextOf(random)}\"\n", TextOf(random));
            var text = $"{before}sys.mask=\"700\"\nuser.a=\"{after}\"\n";

            var system = AttributeListing
                .Parse(text)
                .Where(one => one.Key.StartsWith("sys.", StringComparison.Ordinal));

            Assert.Equal(before.Length == 0, AttributeListing.IsTrusted(text));
            Assert.Equal(before.Length == 0 ? NoOptions.Add("sys.mask", "700") : NoOptions, system);
        });

    [Fact]
    public void Only_the_limits_of_single_ids_are_quotas()
    {
        const string usage = "space=/eos/a b/ usedbytes=0 usedfiles=0 maxbytes=20 maxlogicalbytes=10 maxfiles=3 x\n";

        var quota = Assert.Single(SourceQuota.Parse($"quota=node uid=7 {usage}quota=node uid=ALL {usage}"));

        Assert.Equal(new(true, "7", "/eos/a b", 20, 10, 3), quota);
    }

    [Theory]
    [InlineData("755", "", "", "r--")]
    [InlineData("777", "770", "", "---")]
    [InlineData("777", "chicken", "", "rcu")]
    [InlineData("700", "", "u:5:rwx", "rcu")]
    [InlineData("700", "", "g:6:rwo", "rc-")]
    [InlineData("700", "", "g:6:wo+u", "-cu")]
    [InlineData("777", "", "z:!r!u", "-c-")]
    [InlineData("777", "", "u:5:i", "r--")]
    [InlineData("700", "", "egroup:lab:rwx,u:9:rwx", "---")]
    public void The_rights_in_the_source_follow_mode_mask_and_ACL(string mode, string mask, string acl, string rights)
    {
        var directory = new SyncEntry("d", LocalKind.Directory, 0, default, Modes.Parse(mode), new(1, 1))
        {
            Attributes = NoOptions.Add("sys.mask", mask).Add("sys.acl", acl),
        };
        var user = new CheckedUser(5, new HashSet<uint> { 6 });

        var source = SourceRights.Of(directory, OwnerMap.Parse(["user * *", "group * *"]));

        Assert.Equal(
            (rights.Contains('r'), rights.Contains('c'), rights.Contains('u')),
            (source.MayRead(user), source.MayCreate(user), source.MayUpdate(user))
        );
    }

    private static string TextOf(Random random) => string.Concat(random.GetItems(Pieces, random.Next(6)));
}
