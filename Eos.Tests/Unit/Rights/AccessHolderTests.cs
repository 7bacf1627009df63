using Eos.Api;
using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests <c>permissions who</c>, and the other commands that report or end access.</summary>
public sealed class AccessHolderTests
{
    private const string Data = $"{Lab}/data",
        Top = $"{Homes}/ann/top",
        Sub = $"{Top}/sub";

    private readonly LabInMemory _lab = new();

    public AccessHolderTests()
    {
        _lab.Run(Root, "space config default space.token.generation=1");
        foreach (var directory in new[] { Data, Top, Sub })
        {
            _lab.Mkdir(Ann, directory);
            _lab.Put(Ann, $"{directory}/f");
        }
    }

    [Theory]
    [InlineData("who")]
    [InlineData("explain")]
    public void A_teammates_link_above_a_file_is_named_without_its_code(string verb)
    {
        var signature = SignatureOf(_lab.Run(Bob, $"share add {Data} --link"));

        Assert.All([Ann, Bob, Root], uid =>
        {
            var rows = _lab.Run(uid, $"permissions {verb} {Data}/f").Records;
            var link = Assert.Single(rows, row => row["kind"] == "link");
            Assert.Equal($"read {Data} bob active", $"{link["access"]} {link["path"]} {link["owner"]} {link["state"]}");
            Assert.All(rows.SelectMany(row => row.Pairs), pair => Assert.DoesNotContain(signature, pair.Value));
        });
    }

    [Fact]
    public void Every_holder_has_a_reason_and_a_denied_member_is_an_exception()
    {
        _lab.Run(Ann, $"share add {Data} --with=cem");
        Assert.Equal(["user ann write owner", "user cem read share", "team lab write team"], Holders($"{Data}/f"));

        _lab.Eos.Must(h => new ChangeAttributes(h, $"{Data}/f", NoOptions.Add("sys.acl", $"u:{Bob}:!w"), "", false));

        Assert.Equal("user bob read acl", Holders($"{Data}/f")[^1]);
    }

    [Fact]
    public void Inactive_shares_and_those_above_a_private_entry_are_listed_without_access()
    {
        _lab.Run(Bob, $"share add {Data} --link");
        _lab.Run(Root, "user disable bob");
        _lab.Run(Ann, $"share add {Top} --with=cem");
        _lab.Chmod($"{Top}/f", "600");

        Assert.Contains(_lab.Run(Ann, $"permissions who {Data}/f").Records, row =>
            (row["kind"], row["access"], row["state"]) == ("link", "none", "inactive")
        );
        Assert.Equal(["user ann write owner", "user cem none share"], Holders($"{Top}/f"));
    }

    [Theory]
    [InlineData(null, "unshared")]
    [InlineData("--upload=1M", "unshared")]
    [InlineData("--with=cem", "shared")]
    [InlineData("--with=lab", "shared")]
    [InlineData("--link", "public")]
    public void The_summary_tells_private_from_shared_and_public(string? option, string visibility)
    {
        _lab.Mkdir(Ann, $"{Top}/closed", "700");
        if (option is not null)
            _lab.Run(Ann, $"share add {Top} {option}");

        Assert.Equal([visibility, visibility, "private"], new[] { Top, Sub, $"{Top}/closed" }.Select(VisibilityOf));
    }

    [Fact]
    public void A_member_who_has_left_a_teams_share_is_an_exception_to_it()
    {
        var id = _lab.Run(Ann, $"share add {Top} --with=lab").Records[0]["id"];

        _lab.Run(Bob, $"share leave {id}");

        Assert.Equal(["user ann write owner", "team lab read share", "user bob none left"], Holders($"{Top}/f"));
    }

    [Theory]
    [InlineData($"{Data}/link", "team lab read hard-link", true)]
    [InlineData($"{Homes}/bob/link", "user bob read hard-link", false)]
    public void Another_hard_link_counts_and_is_named_if_the_caller_can_reach_it(string link, string row, bool isNamed)
    {
        _lab.Eos.Must(h => new MountProtocol.MakeHardLink(h, $"{Top}/f", link));

        Assert.True(_lab.Reads(Bob, link));
        Assert.Equal(["user ann write owner", row], Holders($"{Top}/f"));
        Assert.Equal(isNamed ? link : "", _lab.Run(Ann, $"permissions who {Top}/f").Records[^1]["path"]);
        Assert.Equal("shared", VisibilityOf($"{Top}/f"));

        Assert.Single(_lab.Run(Ann, $"share close {Top}/f").Lines);
        Assert.Equal((false, "private"), (_lab.Reads(Bob, link), VisibilityOf($"{Top}/f")));
    }

    [Theory]
    [InlineData(1, "public")]
    [InlineData(8, "unknown")]
    public void A_file_with_a_name_below_a_link_is_never_marked_private(int links, string visibility)
    {
        _lab.Run(Ann, $"share add {Sub} --link");
        foreach (var number in Enumerable.Range(0, links))
            _lab.Eos.Must(h => new MountProtocol.MakeHardLink(h, $"{Sub}/f", $"{Top}/{number}"), Ann);

        Assert.Equal(visibility, VisibilityOf($"{Top}/0"));
        Assert.Equal(["user ann write owner", "link  read hard-link"], Holders($"{Top}/0"));
    }

    [Fact]
    public void A_policy_for_other_hosts_or_only_for_objects_is_not_reported_as_private()
    {
        _lab.Eos.Instance.AllowAnonymous();
        const string allow =
            """ "Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::top/*" """;
        const string condition = """ "Condition":{"IpAddress":{"aws:SourceIp":"192.0.2.0/24"}} """;

        _lab.SetPolicy(Top, $"{allow},{condition}");
        Assert.Equal(["user ann write owner", "others  unknown policy"], Holders($"{Top}/f"));
        Assert.Equal("unknown", VisibilityOf($"{Top}/f"));

        _lab.SetPolicy(Top, allow);
        Assert.Equal(("public", "public"), (VisibilityOf(Top), VisibilityOf($"{Top}/f")));
    }

    [Fact]
    public void Bucket_policies_and_grants_are_listed()
    {
        var bucket = new BucketInMemory();
        bucket.Eos.Instance.AllowAnonymous();
        bucket.Put("k");
        bucket.Eos.Must(h => new ChangeMode(h, BucketInMemory.Path, 0x1c0));
        bucket.Configure(GrantRules.BucketKey, "4712:WRITE");
        bucket.Configure(
            BucketPolicy.Key,
            """{"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::b/k"}]}"""
        );

        var rows = RowsOf(bucket.Eos.Do(h => Request(h, $"permissions who {BucketInMemory.Path}/k")));

        Assert.Equal(["anonymous  read policy", "users  read policy", "user 4712 write grant"], rows[1..]);
    }

    [Theory]
    [InlineData("permissions who")]
    [InlineData("permissions explain")]
    [InlineData("share close")]
    public void A_recipient_is_refused_even_for_his_own_entry(string command)
    {
        _lab.Run(Ann, $"share add {Top} --with=cem --write");
        _lab.Mkdir(Cem, $"{Top}/own");
        _lab.Put(Cem, $"{Top}/own/f");

        Assert.All([Top, $"{Top}/f", $"{Top}/own", $"{Top}/own/f"], path =>
            Assert.Equal(Errno.NotPermitted, _lab.Fails(Cem, $"{command} {path}"))
        );
    }

    [Fact]
    public void An_administrator_sees_everything_but_changes_nothing_as_root()
    {
        _lab.Run(Ann, $"share add {Top} --link");
        _lab.Chmod(Sub, "700");
        _lab.Eos.Instance.AddAdministrator();

        Assert.Equal("", Assert.Single(_lab.Run(Caller.AdminUser, "share ls --all").Records)["url"]);
        Assert.Equal(Holders(Top), RowsOf(_lab.Try(Caller.AdminUser, $"permissions who {Top}")));
        Assert.Equal(Errno.AccessDenied, _lab.Fails(Caller.AdminUser, $"share close {Top}"));
        Assert.Equal(Errno.AccessDenied, _lab.Fails(Caller.AdminUser, $"share open {Sub}"));
    }

    [Fact]
    public void Opening_names_the_shares_above_and_the_links_below()
    {
        _lab.Chmod($"{Sub}/f", "600");
        _lab.Run(Ann, $"share add {Homes}/ann --with=cem");
        _lab.Run(Ann, $"share add {Sub} --link");

        Assert.Equal("note: open to cem", _lab.Run(Ann, $"share open {Top}").Lines[1]);
        Assert.Equal("note: open to anyone with a link, cem", _lab.Run(Ann, $"share open {Top} --all").Lines[1]);
    }

    [Fact]
    public void Closing_ends_the_shares_on_and_below_an_entry_and_keeps_those_above()
    {
        _lab.Run(Ann, $"share add {Top} --with=cem");
        _lab.Run(Ann, $"share add {Sub} --link");
        _lab.Run(Ann, $"share add {Sub}/f --with=bob");

        Assert.Equal(
            $"success: closed {Sub}\nnote: ended the shares with anyone with a link, bob",
            string.Join('\n', _lab.Run(Ann, $"share close {Sub}").Lines)
        );

        Assert.Equal("private", VisibilityOf(Sub));
        Assert.Equal([true, false, false], new[] { Ann, Bob, Cem }.Select(uid => _lab.Reads(uid, $"{Sub}/f")));
        Assert.Equal(Top, Assert.Single(_lab.Run(Ann, "share ls").Records)["path"]);
    }

    [Fact]
    public void Closing_names_a_share_below_that_stays_and_opening_a_link_that_resumes()
    {
        _lab.Run(Root, $"share add {Data}/f --with=cem");
        _lab.Run(Bob, $"share add {Data}/f --link");

        Assert.StartsWith("note: still open to cem;", _lab.Run(Ann, $"share close {Data}").Lines[^1]);
        Assert.Equal("note: open to anyone with a link, team lab, cem", _lab.Run(Ann, $"share open {Data}").Lines[1]);
    }

    [Theory]
    [InlineData("644")]
    [InlineData("600")]
    public void Closing_what_a_recipient_has_created_closes_it_to_him(string mode)
    {
        _lab.Run(Ann, $"share add {Top} --with=cem --write");
        _lab.Put(Cem, $"{Top}/his", mode);

        Assert.Single(_lab.Run(Ann, $"share close {Top}/his").Lines);

        Assert.False(_lab.Reads(Cem, $"{Top}/his"));
    }

    [Fact]
    public void The_list_of_all_links_has_not_even_the_callers_own_code()
    {
        var signature = SignatureOf(_lab.Run(Root, $"share add {Top} --link"));

        Assert.Equal("", Assert.Single(_lab.Run(Root, "share ls --all").Records)["url"]);
        Assert.Equal(signature, SignatureOf(_lab.Run(Root, "share ls")));
    }

    [Fact]
    public void Only_the_owner_closes_a_teams_entry_and_learns_whom_an_ACL_still_admits()
    {
        _lab.Eos.Must(h => new ChangeAttributes(h, $"{Data}/f", NoOptions.Add("sys.acl", $"u:{Bob}:r"), "", false));

        Assert.Equal(Errno.NotPermitted, _lab.Fails(Bob, $"share close {Data}/f"));
        Assert.StartsWith("note: still open to bob;", _lab.Run(Ann, $"share close {Data}/f").Lines[^1]);
    }

    [Fact]
    public void The_change_log_has_who_shared_what_with_whom_but_no_code()
    {
        var id = _lab.Run(Ann, $"share add {Top} --with=lab --write").Records[0]["id"];
        var signature = SignatureOf(_lab.Run(Bob, $"share add {Data} --link"));
        _lab.Run(Root, $"share rm {id}");

        var log = string.Join('\n', _lab.Run(Root, "config changelog").Lines);

        Assert.Contains($"share add {id} by ann: {Top} with team lab (write)", log);
        Assert.Contains($"by bob: {Data} with anyone with a link (read)", log);
        Assert.Matches($"share rm {id} by .*: {Top} with team lab", log);
        Assert.DoesNotContain(signature, log);
    }

    [Theory]
    [InlineData("share add /eos/a --with=bob", "SHARE /eos/a [with, bob]")]
    [InlineData("share add /eos/a --password=secret", "SHARE /eos/a [password, ]")]
    [InlineData("share rm /eos/a --link", "UNSHARE /eos/a [link, ]")]
    [InlineData("share link --code=secret", null)]
    public void The_audit_log_has_shares_but_no_secret(string command, string? expected)
    {
        var record = AuditTrail.RecordOf(Request(_lab.Eos.Head(), command), RecycleBin.Keeper);

        Assert.Equal(expected, record is null ? null : $"{record.Operation} {record.Path} {record.After[^1]}");
    }

    [Fact]
    public void The_owner_of_a_share_is_listed_as_such_for_what_is_created_or_moved_in()
    {
        _lab.Run(Ann, $"share add {Top} --with=cem --write");
        _lab.Put(Cem, $"{Top}/made");
        _lab.Put(Cem, $"{Homes}/cem/f");
        _lab.Eos.Must(h => new Rename(h, $"{Homes}/cem/f", $"{Top}/moved", false), Cem);

        Assert.All(["made", "moved"], name => Assert.Contains("user ann write share-owner", Holders($"{Top}/{name}")));
    }

    [Theory]
    [InlineData(Cem, $"permissions who {Top}/his", "ask the owner of the share")]
    [InlineData(Ann, $"permissions who {Top}/.snap/s/f", "is in a snapshot")]
    [InlineData(Bob, $"share close {Data}/f", "only its owner (ann) or root")]
    public void An_error_says_what_to_do_instead(uint uid, string command, string advice)
    {
        _lab.Run(Ann, $"share add {Top} --with=cem --write");
        _lab.Put(Cem, $"{Top}/his");
        new SnapshotsInMemory(_lab.Eos, $"{Homes}/ann").Enable().Create("s");

        Assert.Contains(advice, $"{Assert.IsType<Refused>(_lab.Try(uid, command))}");
    }

    [Fact]
    public void Sharing_a_private_file_names_the_mode_that_survives_a_save()
    {
        _lab.Run(Ann, $"share close {Top}/f");
        Assert.Contains($"'eos chmod 644 {Top}/f'", _lab.Run(Ann, $"share add {Top}/f --with=bob").Lines[^1]);

        _lab.Chmod($"{Top}/f", "644");
        Assert.Single(_lab.Run(Ann, $"share add {Top}/f --with=bob").Lines);
    }

    private static string SignatureOf(Report added) => added.Records[0]["url"]![^10..];

    private static List<string> RowsOf(IFinal answer) =>
        [
            .. Assert
                .IsType<Report>(answer)
                .Records.Select(row => $"{row["kind"]} {row["with"]} {row["access"]} {row["reason"]}"),
        ];

    private List<string> Holders(string path) => RowsOf(_lab.Try(Ann, $"permissions who {path}"));

    private string VisibilityOf(string path) => Assert.Single(_lab.Run(Ann, $"permissions who {path} --summary").Lines);
}
