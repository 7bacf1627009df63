using Eos.Api;
using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Unit.Rights.RightsWorld;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests <c>permissions explain</c>.</summary>
public sealed class ExplainTests
{
    private const uint User = RightsWorld.Owner;

    [Theory]
    [InlineData("", 0x1ed, "read allow directory-mode", "write deny directory-mode", "chmod deny owner")]
    [InlineData("rwx!d", 0x1c0, "read allow acl", "write allow acl", "delete deny acl")]
    [InlineData("rwo", 0x1c0, "write deny write-once", "rename deny write-once")]
    [InlineData("im", 0x1ff, "read allow directory-mode", "write deny immutable", "chmod allow acl")]
    [InlineData("", 0x3ff, "delete deny sticky")]
    public void Each_action_on_a_file_is_shown_with_the_deciding_rule(string acl, uint mode, params string[] rows) =>
        Assert.Subset(
            Explain(new RightsWorld(acl, mode: mode).Eos, $"{D}/two", Stranger).ToHashSet(),
            rows.ToHashSet()
        );

    [Fact]
    public void A_closed_ancestor_is_named()
    {
        var eos = new RightsWorld().Eos;

        var report = Assert.IsType<Report>(eos.Do(h => Request(h, $"{D}/sub/g", Stranger)));

        Assert.All(report.Records, record => Assert.Equal($"{D}: no permission to enter", record.Pairs[3].Value));
    }

    [Theory]
    [InlineData(0u, true)]
    [InlineData(Sudoer, true)]
    [InlineData(RightsWorld.Admin, true)]
    [InlineData(User, true)]
    [InlineData(Stranger, false)]
    [InlineData(VirtualIdentity.NobodyId, false)]
    public void Only_administrators_and_the_owner_get_an_explanation(uint uid, bool isAllowed)
    {
        var eos = new RightsWorld(mode: isAllowed ? 0x1c0u : 0x1ff).Eos;

        var answer = eos.Do(h => Request(h, $"{D}/two", Stranger), uid);

        Assert.Equal(isAllowed ? null : Errno.NotPermitted, (answer as Refused)?.Why);
    }

    [Fact]
    public void An_unknown_user_is_rejected_and_a_banned_one_is_denied_everything()
    {
        var eos = new RightsWorld(mode: 0x1ff).Eos;
        var unknown = Request(eos.Head(), D, Stranger) with { Options = NoOptions.Add("user", "nosuch") };
        var facts = eos.Facts with { Access = new() { Banned = [("user", $"{Stranger}")] } };

        var banned = eos.Do(Routes.FindOperation(Request(eos.Head(), D, Stranger), RecycleBin.Keeper, facts)!.RunAsync);

        Assert.Equal(Errno.Invalid, Assert.IsType<Refused>(eos.Do(unknown)).Why);
        Assert.All(RowsOf(banned), row => Assert.EndsWith("deny account", row));
    }

    [Fact]
    public void Bucket_policies_and_grants_are_shown()
    {
        var bucket = new BucketInMemory();
        bucket.Put("k");
        bucket.Configure(GrantRules.BucketKey, $"{Stranger}:WRITE");
        bucket.Configure(
            BucketPolicy.Key,
            """{"Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::b/k"}]}"""
        );

        Assert.Subset(
            Explain(bucket.Eos, $"{BucketInMemory.Path}/k", Stranger).ToHashSet(),
            new HashSet<string>
            {
                "read deny bucket-policy",
                "write deny directory-mode",
                "s3-write allow bucket-grant",
            }
        );
    }

    [Fact]
    public void A_Deny_on_the_keys_in_a_folder_is_shown_for_the_folder_and_for_S3()
    {
        var bucket = new BucketInMemory();
        bucket.Put("keep/k");
        bucket.Configure(
            BucketPolicy.Key,
            """{"Statement":[{"Effect":"Deny","Principal":"*","Action":["s3:PutObject","s3:DeleteObject"],"Resource":"arn:aws:s3:::b/keep/*"}]}"""
        );

        Assert.Subset(
            Explain(bucket.Eos, $"{BucketInMemory.Path}/keep", BucketInMemory.Owner).ToHashSet(),
            new HashSet<string>
            {
                "create deny bucket-policy",
                "s3-create deny bucket-policy",
                "delete deny bucket-policy",
            }
        );
    }

    [Fact]
    public void A_symbolic_link_is_explained_as_a_name_and_root_may_share()
    {
        var eos = new RightsWorld("rwx").Eos;
        eos.Must(h => new MakeLink(h, $"{D}/link", "/nowhere", false));

        Assert.Equal(["delete allow acl", "rename allow acl"], Explain(eos, $"{D}/link", Stranger));
        Assert.Contains("share allow root", Explain(eos, $"{D}/two", 0));
    }

    [Fact]
    public void A_hard_link_is_read_by_its_home_and_deleted_by_its_own_directory()
    {
        var eos = new RightsWorld("rx", "rwx").Eos;
        eos.Must(h => new MountProtocol.MakeHardLink(h, $"{D}/two", $"{T}/link"));

        Assert.Subset(
            Explain(eos, $"{T}/link", Stranger).ToHashSet(),
            new HashSet<string> { "read allow acl", "write deny directory-mode", "delete allow acl" }
        );
    }

    [Fact]
    public void The_explanation_agrees_with_real_requests_for_random_modes_and_ACLs()
    {
        var random = new Random(1);
        string[] flags = ["r", "w", "x", "wo", "!r", "!w", "!x", "!d", "!u", "i", "m"];
        (string Action, Func<Head, IRequest> Create)[] requests =
        [
            ("read", h => new OpenRead(h, $"{D}/two")),
            ("write", h => new OpenWrite(h, $"{D}/two", 1, true, null) { Intent = new() { IsTrial = true } }),
            ("chmod", h => new ChangeMode(h, $"{D}/two", 0x1a4)),
            ("delete", h => new RemoveFile(h, $"{D}/two")),
        ];
        for (var round = 0; round < 60; round++)
        {
            var (acl, mode) = (string.Concat(random.GetItems(flags, random.Next(2))), (uint)random.Next(0x400) | 0x1c0);
            var eos = new RightsWorld(acl, mode: mode).Eos;
            var rows = Explain(eos, $"{D}/two", Stranger);

            foreach (var (action, create) in requests)
            {
                var expected = $"{action} {(eos.Do(create, Stranger) is Refused ? "deny" : "allow")}";
                Assert.True(
                    rows.Any(row => row.StartsWith(expected, StringComparison.Ordinal)),
                    $"{acl} {mode}: {expected}"
                );
            }
        }
    }

    private static Administer Request(Head head, string path, uint user) =>
        new(head, "permissions", "explain", [path], NoOptions.Add("user", $"{user}"));

    private static List<string> Explain(NamespaceInMemory eos, string path, uint user) =>
        RowsOf(eos.Do(h => Request(h, path, user)));

    private static List<string> RowsOf(IFinal answer) =>
        [
            .. Assert
                .IsType<Report>(answer)
                .Records.Select(row => string.Join(' ', row.Pairs.Take(3).Select(p => p.Value))),
        ];
}
