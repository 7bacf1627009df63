using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests shares. Ann has <c>way/top/sub</c> in her home, with a file at each level.</summary>
public sealed class ShareTests
{
    private const string Home = $"{Homes}/ann",
        Way = $"{Home}/way",
        Top = $"{Way}/top",
        Sub = $"{Top}/sub";

    private readonly LabInMemory _lab = new();

    public ShareTests()
    {
        _lab.Mkdir(Ann, Way, "777");
        _lab.Mkdir(Ann, Top, "700");
        _lab.Mkdir(Ann, Sub);
        _lab.Mkdir(Ann, $"{Way}/beside", "755");
        foreach (var directory in new[] { Home, Way, Top, Sub, $"{Way}/beside" })
            _lab.Put(Ann, $"{directory}/f");
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Fact]
    public void A_share_opens_its_tree_and_the_way_to_it_and_nothing_beside()
    {
        _lab.Run(Ann, $"share add {Top} --with=cem --write");
        _lab.Mkdir(Ann, $"{Sub}/later");
        _lab.Put(Ann, $"{Sub}/later/f");

        Assert.Equal([$"{Top}/f", $"{Sub}/f", $"{Sub}/later/f"], Readable(Cem, $"{Sub}/later/f"));
        Assert.Empty(Readable(Bob));
        Assert.Equal(["f", "sub"], Eos.Ls(Top, Cem));
        Assert.All([Way, Top], path => Assert.IsType<Status>(Eos.Do(h => new Stat(h, path), Cem)));
        Assert.All([Home, Way, $"{Way}/beside"], path =>
            Assert.Equal(Errno.AccessDenied, Eos.Refusal(h => new List(h, path, "", true), Cem))
        );
        Assert.All([$"{Way}/f", $"{Way}/missing", $"{Way}/beside"], path =>
        {
            Assert.Equal(Errno.AccessDenied, Eos.Refusal(h => new Stat(h, path), Cem));
            Assert.Equal(Errno.NotPermitted, Eos.Refusal(h => new MakeDirectory(h, path, false, null), Cem));
        });
        Assert.IsType<Refused>(Eos.Do(h => new RemoveTree(h, Top), Cem));
        Assert.IsType<Refused>(Eos.Do(h => new Rename(h, Top, $"{Way}/renamed", false), Cem));
    }

    [Fact]
    public void A_read_only_share_allows_no_change_whatever_the_modes()
    {
        _lab.Chmod(Sub, "777");
        _lab.Chmod($"{Sub}/f", "666");
        _lab.Run(Ann, $"share add {Top} --with=cem");

        Assert.All(
            new Func<Head, IRequest>[]
            {
                h => new OpenWrite(h, $"{Sub}/f", 3, true, null),
                h => new OpenWrite(h, $"{Sub}/new", 3, true, null),
                h => new OpenUpdate(h, $"{Sub}/f"),
                h => new MakeDirectory(h, $"{Sub}/new", false, null),
                h => new RemoveFile(h, $"{Sub}/f"),
                h => new RemoveTree(h, Sub),
                h => new Rename(h, $"{Sub}/f", $"{Sub}/g", false),
                h => new Rename(h, $"{Sub}/f", $"{Homes}/cem/f", false),
                h => new MountProtocol.MakeHardLink(h, $"{Sub}/f", $"{Homes}/cem/link"),
            },
            request => Assert.IsType<Refused>(Eos.Do(request, Cem))
        );
    }

    [Fact]
    public void The_owner_keeps_access_to_what_a_recipient_has_created_or_moved_in()
    {
        _lab.Run(Ann, $"share add {Top} --with=cem --write");
        _lab.Mkdir(Cem, $"{Sub}/made");
        _lab.Put(Cem, $"{Sub}/made/f");
        _lab.Put(Cem, $"{Sub}/f");
        _lab.Mkdir(Cem, $"{Homes}/cem/moved");
        _lab.Put(Cem, $"{Homes}/cem/moved/f");
        Eos.Must(h => new Rename(h, $"{Homes}/cem/moved", $"{Top}/moved", false), Cem);

        _lab.Run(Ann, $"share rm {Top}");

        Assert.Empty(Readable(Cem, $"{Sub}/made/f", $"{Top}/moved/f"));
        Assert.All([$"{Sub}/made", $"{Top}/moved"], path =>
        {
            _lab.Put(Ann, $"{path}/f");
            _lab.Put(Ann, $"{path}/new");
            _lab.Remove(Ann, path);
        });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_recipient_removes_a_tree_with_or_without_a_recycle_bin(bool hasBin)
    {
        if (!hasBin)
            Eos.Do(h => new ChangeAttributes(h, Home, NoOptions, "sys.recycle", false) { Recursive = true });
        _lab.Mkdir(Ann, $"{Sub}/a");
        _lab.Mkdir(Ann, $"{Sub}/a/b");
        _lab.Put(Ann, $"{Sub}/a/b/f");
        _lab.Run(Ann, $"share add {Top} --with=cem --write");

        Assert.Equal(hasBin, _lab.Remove(Cem, Sub).Length > 0);

        Assert.Equal(["f"], Eos.Ls(Top));
    }

    [Theory]
    [InlineData(Bob, "user rm ann --to=bob", $"{Homes}/bob/from-ann/way/top/sub")]
    [InlineData(Bob, null, $"{Lab}/sub")]
    [InlineData(Ann, null, $"{Home}/sub")]
    public void What_a_recipient_has_created_stays_usable_after_a_move_or_handover(
        uint user,
        string? command,
        string path
    )
    {
        _lab.Run(Ann, $"share add {Top} --with=cem --write");
        _lab.Mkdir(Cem, $"{Sub}/made");
        _lab.Put(Cem, $"{Sub}/made/f");

        if (command is null)
            Eos.Must(h => new Rename(h, Sub, path, false), Ann);
        else
            _lab.Run(Root, command);

        _lab.Put(user, $"{path}/made/f");
        _lab.Run(user, $"share add {path}/made --with=cem");
    }

    [Fact]
    public void A_restored_version_keeps_the_share_and_a_recipient_can_neither_restore_nor_move_one()
    {
        _lab.Run(Ann, $"share add {Sub} --with=cem --write");
        _lab.Run(Ann, $"share add {Sub}/f --with=bob");
        Eos.Put($"{Sub}/f", Ann, versions: 3);
        var versions = $"{Sub}/{HiddenNames.VersionsOf("f")}";
        var version = Assert.Single(Eos.Ls(versions));

        Assert.IsType<Refused>(_lab.Try(Cem, $"file grab {Sub}/f {version}"));
        Assert.All([versions, $"{versions}/{version}"], path =>
            Assert.IsType<Refused>(Eos.Do(h => new Rename(h, path, $"{Sub}/old", false), Cem))
        );
        Assert.Equal(Errno.None, Assert.IsType<TreeDone>(Eos.Do(h => new Find(h, Sub, "", new()), Cem)).First);
        _lab.Run(Ann, $"file grab {Sub}/f {version}");

        Assert.True(_lab.Reads(Bob, $"{Sub}/f"));
    }

    [Fact]
    public void A_recipient_renames_within_a_share_but_cannot_move_an_entry_out()
    {
        _lab.Run(Ann, $"share add {Top} --with=cem --write");

        Eos.Must(h => new Rename(h, $"{Top}/f", $"{Sub}/g", false), Cem);

        Assert.Equal(Errno.CrossDevice, Eos.Refusal(h => new Rename(h, Sub, $"{Homes}/cem/sub", false), Cem));
    }

    [Theory]
    [InlineData("700")]
    [InlineData("750")]
    public void Private_entries_below_a_share_stay_closed_until_their_owner_opens_them(string mode)
    {
        _lab.Mkdir(Ann, $"{Sub}/inner");
        _lab.Put(Ann, $"{Sub}/inner/f");
        _lab.Chmod(Sub, mode);
        _lab.Chmod($"{Top}/f", mode);

        var added = _lab.Run(Ann, $"share add {Top} --with=cem --write");

        Assert.Contains($"'eos share open --all {Top}'", added.Lines[^1]);
        Assert.Empty(Readable(Cem, $"{Sub}/inner/f"));
        Assert.IsType<Refused>(Eos.Do(h => new OpenWrite(h, $"{Top}/f", 3, true, null), Cem));
        Assert.All([Sub, $"{Top}/f"], path => Assert.IsType<Refused>(Eos.Do(h => new RemoveTree(h, path), Cem)));
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Cem, $"share open {Top}/f"));

        _lab.Run(Ann, $"share open {Top} --all");
        Assert.Equal([$"{Top}/f", $"{Sub}/f", $"{Sub}/inner/f"], Readable(Cem, $"{Sub}/inner/f"));

        _lab.Chmod(Sub, mode);
        Assert.Equal([$"{Top}/f"], Readable(Cem, $"{Sub}/inner/f"));
    }

    [Fact]
    public void A_directory_share_follows_a_move_and_does_not_pass_to_its_old_name()
    {
        _lab.Run(Ann, $"share add {Top} --with=cem");

        Eos.Must(h => new Rename(h, Top, $"{Way}/beside/moved", false), Ann);
        _lab.Mkdir(Ann, Top);
        _lab.Put(Ann, $"{Top}/f");

        Assert.Equal([$"{Way}/beside/moved/f"], Readable(Cem, $"{Way}/beside/moved/f"));
        Assert.Equal($"{Way}/beside/moved", Assert.Single(_lab.Run(Cem, "share ls").Records)["path"]);
    }

    [Theory]
    [InlineData(0u)]
    [InlineData(3u)]
    public void A_file_share_follows_overwrites_and_moves_and_does_not_pass_to_another_file(uint versions)
    {
        _lab.Run(Ann, $"share add {Way}/f --with=cem --write");
        Eos.Put($"{Way}/f", Ann, versions: versions);
        Eos.Put($"{Way}/f", Cem, versions: versions);
        Assert.Equal([$"{Way}/f"], Readable(Cem));
        Assert.IsType<Refused>(Eos.Do(h => new OpenWrite(h, $"{Way}/new", 3, true, null), Cem));
        Assert.IsType<Refused>(Eos.Do(h => new RemoveFile(h, $"{Way}/f"), Cem));

        Eos.Must(h => new Rename(h, $"{Way}/f", $"{Sub}/g", false), Ann);
        _lab.Put(Ann, $"{Way}/f");
        Assert.Equal([$"{Sub}/g"], Readable(Cem, $"{Sub}/g"));

        Eos.Now += TimeSpan.FromSeconds(31);
        Eos.Must(h => new Rename(h, $"{Sub}/f", $"{Sub}/g", true), Ann);
        Assert.Empty(Readable(Cem, $"{Sub}/g"));
        Assert.Equal("deleted", Assert.Single(_lab.Run(Ann, "share ls").Records)["state"]);
    }

    [Fact]
    public void A_share_opens_no_version_and_nothing_in_the_bin_and_resumes_after_a_restore()
    {
        Eos.Put($"{Sub}/f", Ann, versions: 3);
        _lab.Chmod(Sub, "755");
        var versions = $"{Sub}/{HiddenNames.VersionsOf("f")}";
        _lab.Run(Ann, $"share add {Top} --with=cem");
        Assert.False(_lab.Reads(Cem, $"{versions}/{Assert.Single(Eos.Ls(versions))}"));
        var id = Assert.IsType<FileInformation>(Eos.Do(h => new Inform(h, $"{Top}/f"))).File.Id;
        Assert.True(_lab.Reads(Cem, $"fid:{id.Value}"));

        var key = _lab.Remove(Ann, Top);
        Assert.False(_lab.Reads(Cem, $"fid:{id.Value}"));
        Assert.Empty(_lab.Run(Cem, "share ls").Records);

        _lab.Run(Ann, $"recycle restore {key}");
        Assert.True(_lab.Reads(Cem, $"{Top}/f"));
    }

    [Theory]
    [InlineData("team leave lab ann")]
    [InlineData("user disable ann")]
    [InlineData("user rm ann")]
    [InlineData($"share rm {Lab}/d --with=cem")]
    public void A_share_ends_with_its_owners_access(string command)
    {
        _lab.Mkdir(Bob, $"{Lab}/d");
        _lab.Put(Bob, $"{Lab}/d/f");
        _lab.Run(Ann, $"share add {Lab}/d --with=cem");
        Assert.True(_lab.Reads(Cem, $"{Lab}/d/f"));

        _lab.Run(Root, command);

        Assert.False(_lab.Reads(Cem, $"{Lab}/d/f"));
        Assert.Empty(_lab.Run(Cem, "share ls").Records);
    }

    [Fact]
    public void A_share_with_a_team_is_for_its_current_members_until_it_expires()
    {
        _lab.Run(Cem, $"share add {Homes}/cem --with=lab --expires=1h");
        _lab.Put(Cem, $"{Homes}/cem/f");
        _lab.Run(Root, "team leave lab ann");
        Assert.Equal([false, true], new[] { Ann, Bob }.Select(user => _lab.Reads(user, $"{Homes}/cem/f")));

        Eos.Now += TimeSpan.FromHours(1);

        Assert.False(_lab.Reads(Bob, $"{Homes}/cem/f"));
    }

    [Theory]
    [InlineData("sys.acl", "u:70002:!r")]
    [InlineData(
        BucketPolicy.Key,
        """{"Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::sub/*"}]}"""
    )]
    public void A_deny_rule_wins_over_a_share(string key, string value)
    {
        _lab.Run(Ann, $"share add {Top} --with=cem");
        var id = Assert.IsType<DirectoryInformation>(Eos.Do(h => new Inform(h, Sub))).Directory.Id;

        Eos.Damage(id, s => s with { Self = s.Self! with { Attributes = s.Self.Attributes.Add(key, value) } });
        Eos.ClearPathCache();

        Assert.Equal([$"{Top}/f"], Readable(Cem));
    }

    [Fact]
    public void A_symbolic_link_in_a_share_leads_nowhere_else()
    {
        _lab.Run(Ann, $"share add {Top} --with=cem --write");
        Eos.Must(h => new MakeLink(h, $"{Top}/out", $"{Way}/beside", false), Cem);
        Eos.Must(h => new MakeLink(h, $"{Top}/in", Sub, false), Cem);

        Assert.Equal([false, true], new[] { "out", "in" }.Select(link => _lab.Reads(Cem, $"{Top}/{link}/f")));
    }

    [Fact]
    public void Sharing_again_changes_the_share_and_both_sides_list_it()
    {
        var id = _lab.Run(Ann, $"share add {Top} --with=cem --write").Records[0]["id"];

        _lab.Run(Ann, $"share add {Top} --with=cem");

        Assert.Equal([$"{id} {Top} read out"], Listed(Ann));
        Assert.Equal([$"{id} {Top} read in"], Listed(Cem));
        Assert.Empty(Listed(Bob));
        Assert.Equal(Errno.NoEntry, _lab.Fails(Cem, $"share rm {id}"));
        Assert.Contains(_lab.Run(Ann, $"permissions explain {Sub}/f --user=cem").Records, row =>
            (row["action"], row["access"], row["rule"]) == ("read", "allow", "share")
        );

        IEnumerable<string> Listed(uint uid) =>
            _lab.Run(uid, "share ls").Records.Select(r => $"{r["id"]} {r["path"]} {r["access"]} {r["direction"]}");
    }

    [Theory]
    [InlineData(Ann, $"share add {Top}", Errno.Invalid)]
    [InlineData(Ann, $"share add {Top} --with=bob --link", Errno.Invalid)]
    [InlineData(Ann, $"share add {Top} --with=ann", Errno.Invalid)]
    [InlineData(Ann, $"share add {Top} --with=nosuch", Errno.NoEntry)]
    [InlineData(Ann, $"share add {Top} --with=bob --expires=soon", Errno.Invalid)]
    [InlineData(Ann, $"share add {Top} --link --expires=91d", Errno.Invalid)]
    [InlineData(Root, $"share add {Top} --link --expires=91d", Errno.Invalid)]
    [InlineData(Ann, $"share add {Top} --link --write", Errno.Invalid)]
    [InlineData(Ann, $"share add {Homes} --with=bob", Errno.NotPermitted)]
    [InlineData(Cem, $"share add {Sub} --with=bob", Errno.NotPermitted)]
    [InlineData(Cem, $"share add {Top}/own --with=bob", Errno.NotPermitted)]
    [InlineData(Cem, "share ls --all", Errno.NotPermitted)]
    [InlineData(VirtualIdentity.NobodyId, $"share add {Top} --link", Errno.NotPermitted)]
    public void Invalid_requests_store_nothing(uint uid, string command, Errno error)
    {
        _lab.Run(Ann, $"share add {Top} --with=cem --write");
        _lab.Mkdir(Cem, $"{Top}/own");

        Assert.Equal(error, _lab.Fails(uid, command));

        Assert.Single(Eos.Instance.State.Section(ShareTable.Section));
    }

    [Theory]
    [InlineData($"share rm {Top} --link")]
    [InlineData("user revoke ann --all")]
    [InlineData("space config default space.token.generation=2")]
    public void A_link_only_reads_its_share_until_it_is_revoked(string command)
    {
        _lab.Run(Root, "space config default space.token.generation=1");
        _lab.Chmod(Sub, "777");
        Eos.Put("/eos/dev/public");
        var code = _lab.Run(Ann, $"share add {Top} --link").Records[0]["url"]!["/s/".Length..];
        var token = _lab.TokenOfLink(code);

        Assert.Equal(Top, _lab.Run(Root, $"share link --code={code}").Records[0]["path"]);
        Assert.True(Reads(token, $"{Sub}/f"));
        Assert.All([$"{Way}/f", "/eos/dev/public"], path => Assert.False(Reads(token, path)));
        Assert.False(Reads(token[..^1] + (token[^1] == 'A' ? 'B' : 'A'), $"{Sub}/f"));
        Assert.IsType<Refused>(Eos.Do(new OpenWrite(Bearing(token), $"{Sub}/new", 3, true, null)));

        _lab.Run(Root, command);

        Assert.False(Reads(token, $"{Sub}/f"));
        Assert.Equal(Errno.AccessDenied, _lab.Fails(Root, $"share link --code={code}"));
    }

    private Head Bearing(string code) => Eos.Head() with { Claim = Claim.Nobody with { Door = "https", Token = code } };

    private bool Reads(string code, string path) => Eos.Do(new OpenRead(Bearing(code), path)) is not Refused;

    private string[] Readable(uint uid, params string[] more) =>
        [
            .. new[] { Home, Way, $"{Way}/beside", Top, Sub }
                .Select(directory => $"{directory}/f")
                .Concat(more)
                .Where(path => _lab.Reads(uid, path)),
        ];
}
