using Eos.Api;
using Eos.Fst;
using Eos.Host;
using Eos.Host.Http;
using Eos.Identity;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests links with a password or for uploads, the other options of a share, and long lists.</summary>
public sealed class ShareLinkTests
{
    private const string Home = $"{Homes}/ann",
        Top = $"{Home}/top",
        Old = $"{Top}/old.tar.gz";

    private static readonly string Hash = LinkPassword.Hash("a long password");

    private readonly LabInMemory _lab = new();

    public ShareLinkTests()
    {
        _lab.Run(Root, "space config default space.token.generation=1");
        _lab.Mkdir(Ann, Top);
        _lab.Put(Ann, Old);
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Fact]
    public void A_password_is_salted_and_matches_only_itself()
    {
        Assert.True(LinkPassword.Matches(Hash, "a long password"));
        Assert.False(LinkPassword.Matches(Hash, "a long Password"));
        Assert.NotEqual(Hash, LinkPassword.Hash("a long password"));
        Assert.Equal(Errno.Invalid, Assert.Throws<EosException>(() => LinkPassword.Hash("short")).Why);
    }

    [Fact]
    public void The_code_of_a_link_is_refused_by_every_request()
    {
        _lab.Put(Ann, $"{Top}/closed", "600");
        var code = Add($"{Top} --link");

        Func<Head, IRequest>[] requests =
        [
            h => new List(h, Top, "", true),
            h => new Stat(h, $"{Top}/closed"),
            h => new Stat(h, $"{Top}/missing"),
            h => new Inform(h, Top),
            h => new OpenRead(h, Old),
        ];
        Assert.All(requests, request => Assert.IsType<Refused>(Eos.Do(request(Bearing(code)))));
        var bearer = new Credentials(Proof.None, 0, 0, "", "host", "") { Token = code };
        Assert.Equal("a link works only at its own URL", ShareLinks.Identify(bearer, Eos.Facts).Refusal?.Text);
        Assert.True(Reads(_lab.TokenOfLink(code), Old));
    }

    [Fact]
    public void A_link_with_a_password_reads_only_by_the_token_that_the_endpoint_gets()
    {
        var code = Add($"{Top} --password={Hash}");
        var token = Resolve(code)["token"]!;

        Assert.Equal((false, true), (Reads(code, Old), Reads(token, Old)));
        Assert.Equal(Hash, Resolve(code)["hash"]);
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Ann, $"share link --code={code}"));
        Assert.Equal(Errno.AccessDenied, _lab.Fails(Root, $"share link --code={code} --name=new"));
        var listed = Assert.Single(_lab.Run(Ann, "share ls").Records);
        Assert.Equal("yes", listed["password"]);
        Assert.DoesNotContain(listed.Pairs, pair => pair.Value == Hash || pair.Value == token);

        _lab.Run(Ann, $"share rm {Top} --link");
        Assert.False(Reads(token, Old));
    }

    [Theory]
    [InlineData(Ann)]
    [InlineData(Root)]
    public void The_token_of_an_upload_creates_one_file_and_allows_nothing_else(uint owner)
    {
        const string path = $"{Top}/new";
        var code = Add($"{Top} --upload=1M", owner);
        var token = Resolve($"{code} --name=new")["token"]!;
        var forged = $"{token.Split('.')[0]}.{Resolve($"{code} --name=other")["token"]!.Split('.')[1]}";

        var opened = Assert.IsType<Redirect>(Eos.Do(new OpenWrite(Bearing(token), path, 3, false, null)));
        Assert.IsType<FstProtocol.Committed>(Eos.Commit(opened, 3));

        Assert.Equal(owner, _lab.OwnerOf(path).Uid);
        Func<Head, IRequest>[] requests =
        [
            h => new List(h, Top, "", true),
            h => new Stat(h, Old),
            h => new OpenRead(h, Old),
            h => new OpenRead(h, path),
            h => new OpenWrite(h, path, 3, true, null),
            h => new OpenWrite(h, $"{Top}/other", 3, false, null),
            h => new OpenUpdate(h, path),
            h => new RemoveFile(h, path),
            h => new Rename(h, path, Old, true),
            h => Request(h, $"share add {Top} --link"),
        ];
        foreach (var bearer in new[] { code, Resolve(code)["token"]!, token, forged })
            Assert.All(requests, request => Assert.IsType<Refused>(Eos.Do(request(Bearing(bearer)))));
    }

    [Theory]
    [InlineData($"share rm {Lab}/inbox --link")]
    [InlineData("team leave lab ann")]
    [InlineData("user disable ann")]
    [InlineData("user revoke ann --all")]
    public void An_upload_link_ends_like_any_other(string command)
    {
        _lab.Mkdir(Bob, $"{Lab}/inbox");
        var code = Add($"{Lab}/inbox --upload=1M");
        var plan = Resolve($"{code} --name=new");

        _lab.Run(Root, command);

        Assert.Equal(Errno.AccessDenied, _lab.Fails(Root, $"share link --code={code} --name=new"));
        Assert.IsType<Refused>(Eos.Do(new OpenWrite(Bearing(plan["token"]!), plan["path"]!, 3, false, null)));
    }

    [Fact]
    public void An_upload_gets_an_unused_name_and_the_room_that_the_directory_has_not_grown_by()
    {
        var upload = $"{Add($"{Top} --upload=9k")} --name=old.tar.gz";
        Assert.Matches($@"^{Top}/old-\w+\.tar\.gz$", Resolve(upload)["path"]);
        Assert.Equal("9000", Resolve(upload)["left"]);

        Eos.Put($"{Top}/a", Ann, size: 600);
        Assert.Equal("4400", Resolve(upload)["left"]);
        Eos.Put($"{Top}/b", Ann, size: 600);
        Assert.Equal("0", Resolve(upload)["left"]);

        foreach (var name in Eos.Ls(Top))
            _lab.Remove(Ann, $"{Top}/{name}");
        Assert.Equal("9000", Resolve(upload)["left"]);
        Eos.Put($"{Top}/a", Ann, size: 600);
        Assert.Equal("4400", Resolve(upload)["left"]);
    }

    [Fact]
    public void A_sent_folder_goes_below_the_directory_of_its_link_and_its_token_creates_only_that_way()
    {
        _lab.Mkdir(Ann, $"{Top}/photos");
        var code = Add($"{Top} --upload=1M");
        var folder = $"{Top}/folders-{ShareLink.IdOf(code)}/photos/day";

        var plan = Resolve($"{code} --name=f --folder=photos/day");

        Assert.Equal(($"{folder}/f", "2"), (plan["path"], plan["folders"]));
        Assert.IsType<Done>(Eos.Do(new MakeDirectory(Bearing(plan["token"]!), folder, true, null)));
        Assert.IsType<Refused>(Eos.Do(new MakeDirectory(Bearing(plan["token"]!), $"{Top}/photos/day", true, null)));
        Assert.Equal("1", Resolve($"{code} --name=f --folder=photos/night")["folders"]);
    }

    [Fact]
    public void A_sent_folder_does_not_fail_on_the_name_of_a_file()
    {
        var code = Add($"{Top} --upload=1M");
        var name = $"folders-{ShareLink.IdOf(code)}";
        Assert.Matches($@"^{Top}/{name}-\w{{8}}$", Resolve($"{code} --name={name}")["path"]);
        _lab.Mkdir(Ann, $"{Top}/{name}");
        _lab.Put(Ann, $"{Top}/{name}/cv");

        var path = Resolve($"{code} --name=f --folder=cv/day")["path"];

        Assert.Matches($@"^{Top}/{name}/cv-\w{{8}}/day/f$", path);
        Assert.Equal(path, Resolve($"{code} --name=f --folder=cv/day")["path"]);
    }

    [Fact]
    public void A_backup_on_the_data_disks_has_no_link_with_a_password()
    {
        Add($"{Top} --password={Hash}");
        var plain = ShareLink.IdOf(Add($"{Top} --link"));

        var kept = Eos
            .Instance.State.Section(ShareTable.Section)
            .Where(row => SecretRows.Redact($"instance/v/{ShareTable.Section}:{row.Key}", row.Value) is not null);

        Assert.Equal(plain, Assert.Single(kept).Key);
    }

    [Fact]
    public void Hidden_reserved_and_overlong_names_cannot_be_uploaded()
    {
        string[] invalid = ["", ".bashrc", ".sys.v#.f", "a\nb", new('\u00e4', 121)];

        Assert.All(invalid, name => Assert.False(LinkUploads.IsValidName(name)));
        Assert.True(LinkUploads.IsValidName(new('\u00e4', 120)));
    }

    [Theory]
    [InlineData("--upload=1M", false)]
    [InlineData("--link", true)]
    public void Sharing_a_private_directory_does_not_open_it_to_a_share_above(string option, bool reads)
    {
        _lab.Run(Ann, $"share add {Home} --with=cem");
        _lab.Chmod(Top, "700");

        var code = Add($"{Top} {option}");

        Assert.Equal((reads, false), (Reads(_lab.TokenOfLink(code), Old), _lab.Reads(Cem, Old)));
    }

    [Theory]
    [InlineData(Home, true)]
    [InlineData(Home, false)]
    [InlineData("/eos/dev", true)]
    [InlineData("/eos/dev", false)]
    public void A_shared_private_directory_stays_closed_to_a_share_above_in_either_order(string place, bool isFirst)
    {
        var (outer, inner) = ($"{place}/outer", $"{place}/outer/inner");
        _lab.Mkdir(Ann, outer, "700");
        _lab.Mkdir(Ann, inner, "700");
        string[] shares = [$"{inner} --with=bob", $"{outer} --with=cem"];

        foreach (var share in isFirst ? shares : [shares[1], shares[0]])
            _lab.Run(Ann, $"share add {share}");
        _lab.Mkdir(Ann, $"{inner}/later");
        _lab.Mkdir(Ann, $"{inner}/later/deeper");

        Assert.All([$"{inner}/f", $"{inner}/later/deeper/f"], path =>
        {
            _lab.Put(Ann, path);
            Assert.Equal((true, false), (_lab.Reads(Bob, path), _lab.Reads(Cem, path)));
        });
    }

    [Theory]
    [InlineData($"{Top} --upload=0", Errno.Invalid)]
    [InlineData($"{Top} --upload=much", Errno.Invalid)]
    [InlineData($"{Top} --upload=1M --write", Errno.Invalid)]
    [InlineData($"{Top} --upload=1M --with=bob", Errno.Invalid)]
    [InlineData($"{Old} --upload=1M", Errno.NotADirectory)]
    [InlineData($"{Top} --password=not-a-hash", Errno.Invalid)]
    [InlineData($"{Top} --link --expires=2023-11-13", Errno.Invalid)]
    [InlineData($"{Top} --link --expires=9999-12-31", Errno.Invalid)]
    public void Invalid_options_store_nothing(string arguments, Errno error)
    {
        Assert.Equal(error, _lab.Fails(Ann, $"share add {arguments}"));
        Assert.Empty(Eos.Instance.State.Section(ShareTable.Section));
    }

    [Fact]
    public void A_plain_link_is_stored_without_the_fields_of_its_options()
    {
        var code = Add($"{Top} --link");

        Assert.True(Reads(Resolve(code)["token"]!, Old));
        Assert.Equal(9, Assert.Single(Eos.Instance.State.Section(ShareTable.Section)).Value.Split(' ').Length);
    }

    [Theory]
    [InlineData("2023-12-24", "until 2023-12-24 23:59 UTC")]
    [InlineData("30", "means 30 seconds")]
    public void The_response_says_how_the_expiry_was_understood(string expiry, string text) =>
        Assert.Contains(text, _lab.Run(Ann, $"share add {Top} --with=cem --expires={expiry}").Lines[^1]);

    [Fact]
    public void Sharing_a_bucket_says_that_S3_is_not_covered()
    {
        Eos.Must(h => new MakeDirectory(h, "/eos/dev/s3/data", true, null));

        Assert.Contains("not apply to S3", _lab.Run(Root, "share add /eos/dev/s3/data --with=cem").Lines[^1]);
    }

    [Fact]
    public void A_listing_in_parts_finds_each_entry_once_even_if_the_owners_have_received_shares()
    {
        const int count = 300;
        for (var i = 0; i < count; i++)
        {
            var (owner, home) = i % 2 == 0 ? (Ann, Home) : (Bob, $"{Homes}/bob");
            var path = $"{home}/{i}{new string('x', 200)}";
            _lab.Put(owner, path);
            _lab.Run(owner, $"share add {path} --with=lab");
        }
        Eos.Now += TimeSpan.FromMinutes(1);
        var before = Eos.Rows.Scans;

        List<Report> parts = [_lab.Run(Bob, "share ls")];
        while (parts[^1].Next is > 0 and var next)
            parts.Add(Assert.IsType<Report>(Eos.Do(h => Request(h, "share ls") with { From = next }, Bob)));

        var records = parts.SelectMany(part => part.Records).ToList();
        Assert.True(parts.Count > 2);
        Assert.Equal((count, count), (records.Count, records.DistinctBy(share => share["id"]).Count()));
        Assert.All(records, share => Assert.Equal("active", share["state"]));
        Assert.InRange(Eos.Rows.Scans - before, count, count + (10 * parts.Count));
    }

    /// <summary>Creates a link, and returns its code.</summary>
    private string Add(string arguments, uint owner = Ann) =>
        _lab.Run(owner, $"share add {arguments}").Records[0]["url"]!.Split('/')[^1];

    private AdminRecord Resolve(string arguments) => _lab.Run(Root, $"share link --code={arguments}").Records[0];

    private Head Bearing(string code) => Eos.Head() with { Claim = Claim.Nobody with { Door = "https", Token = code } };

    private bool Reads(string token, string path) => Eos.Do(new OpenRead(Bearing(token), path)) is not Refused;
}
