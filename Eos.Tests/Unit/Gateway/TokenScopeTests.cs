using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests that no change that a token's bearer can make widens the token's scope.</summary>
public sealed class TokenScopeTests
{
    private const uint Bearer = 7;
    private const uint Victim = 8;
    private const string Home = "/eos/dev/home";
    private const string Out = Home + "/a/out";
    private const string Secret = "/eos/dev/shared/secret";

    private readonly NamespaceInMemory _eos = new();

    public TokenScopeTests()
    {
        _eos.Instance.Set("global", "/config/eosdev/space/default#token.generation", "1");
        _eos.Must(h => new MakeDirectory(h, Home, false, 0x1ed), Bearer);
        _eos.Must(h => new MakeDirectory(h, Out, true, null), Bearer);
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/shared", false, 0x1ff));
        _eos.Must(h => new MakeDirectory(h, Secret, false, 0x1c0), Victim);
        _eos.Must(h => new MakeDirectory(h, Secret + "/out", false, 0x1c0), Victim);
        _eos.Put(Secret + "/f", Victim);
        _eos.Put(Secret + "/out/f", Victim);
    }

    [Theory]
    [InlineData(Out + "/", Out)]
    [InlineData(Out + "/", Home + "/a")]
    [InlineData(Out + "/f", Out)]
    public void Replacing_a_directory_on_the_token_path_with_a_symlink_grants_no_access(string path, string replaced)
    {
        var token = Token(path);
        _eos.Must(h => new Rename(h, replaced, Home + "/aside", false), Bearer);
        _eos.Must(h => new MakeLink(h, replaced, Secret, false), Bearer);

        AssertInaccessible(token, Out + "/f");
        Assert.Equal(Errno.NotPermitted, Assert.IsType<Refused>(Issue(path, "7")).Why);
    }

    [Fact]
    public void A_symlink_to_a_directory_that_the_token_owner_can_access_does_not_move_the_scope()
    {
        _eos.Put(Home + "/f", Bearer);
        var token = Token(Out + "/");
        _eos.Must(h => new RemoveDirectory(h, Out), Bearer);
        _eos.Must(h => new MakeLink(h, Out, Home, false), Bearer);

        AssertInaccessible(token, Out + "/f");
    }

    [Fact]
    public void A_symlink_on_the_token_path_is_resolved_when_the_token_is_issued()
    {
        _eos.Put(Out + "/f", Bearer);
        _eos.Put(Home + "/f", Bearer);
        _eos.Must(h => new MakeLink(h, Home + "/way", "a/out", false), Bearer);
        var token = Token(Home + "/way/");
        Assert.IsType<Redirect>(As(token, h => new OpenRead(h, Home + "/way/f")));

        _eos.Must(h => new RemoveFile(h, Home + "/way"), Bearer);
        _eos.Must(h => new MakeLink(h, Home + "/way", Home, false), Bearer);
        AssertInaccessible(token, Home + "/way/f");
    }

    [Theory]
    [InlineData(Out, "7")]
    [InlineData(Out + "/below", "7")]
    [InlineData(Out + "/below", "")]
    public void Another_users_directory_stays_inaccessible_when_moved_into_the_scope(string to, string owner)
    {
        var token = Token(Out + "/", owner);
        if (to == Out)
            _eos.Must(h => new RemoveDirectory(h, Out), Bearer);
        _eos.Must(h => new Rename(h, Secret, to, false), Bearer);

        AssertInaccessible(token, to + "/f");
        Assert.IsType<Refused>(As(token, h => new List(h, to + "/", "", false)));
        As(token, h => new RemoveTree(h, to));
        Assert.Equal(["f", "out"], _eos.Ls(to));
    }

    [Fact]
    public void A_hard_link_in_the_scope_grants_no_access_to_a_file_outside_it()
    {
        _eos.Put(Home + "/f", Bearer);
        var token = Token(Home + "/g");
        _eos.Must(h => new MountProtocol.MakeHardLink(h, Home + "/f", Home + "/g"), Bearer);

        Assert.IsType<Refused>(As(token, h => new OpenRead(h, Home + "/g")));
    }

    [Fact]
    public void A_token_in_the_older_format_follows_only_symlinks_owned_by_root()
    {
        _eos.Put(Out + "/f", Bearer);
        _eos.Must(h => new MakeLink(h, "/eos/dev/way", Out, false));
        _eos.Must(h => new MakeLink(h, Home + "/way", Secret, false), Bearer);
        var issued = SignedToken.Peek(Token(Out + "/"))!;
        var older = issued with { Paths = ["/eos/dev/way/", Home + "/way/"], RealPaths = [], DirectoryOwner = null };
        var token = SignedToken.Sign(older, _eos.Facts.TokenKey());

        Assert.IsType<Redirect>(As(token, h => new OpenRead(h, "/eos/dev/way/f")));
        AssertInaccessible(token, Home + "/way/f");
    }

    [Theory]
    [InlineData("/d/secret", "/d/public/x", true)]
    [InlineData("/d/secret", "/d/deep", true)]
    [InlineData("/d/upload.tmp", "/d/upload", false)]
    [InlineData("/d/public/x", "/d/public/y", false)]
    [InlineData("/d/public/x", "/d/x", false)]
    public void A_rename_between_scopes_must_not_make_anything_readable(string from, string to, bool gains)
    {
        var scopes = new Scopes([
            new Scope(Activities.Upload | Activities.Manage, "/d"),
            new Scope(Activities.Download, "/d/public"),
            new Scope(Activities.Download, "/d/deep/er"),
        ]);
        Assert.Equal(gains, scopes.GainsByMove(from, to));
    }

    private void AssertInaccessible(string token, string file)
    {
        Assert.IsType<Refused>(As(token, h => new OpenRead(h, file)));
        Assert.IsType<Refused>(As(token, h => new OpenWrite(h, file, 1, true, null)));
        Assert.IsType<Refused>(As(token, h => new RemoveFile(h, file)));
        Assert.IsType<Refused>(As(token, h => new ChangeMode(h, file, 0x1ff)));
        Assert.IsType<Status>(_eos.Do(h => new Stat(h, file)));
    }

    private IFinal Issue(string path, string owner)
    {
        var options = NoOptions
            .Add("path", path)
            .Add("permission", "rwxm")
            .Add("tree", "")
            .Add("owner", owner)
            .Add("expires", $"{(_eos.Now + TimeSpan.FromHours(1)).Seconds}");
        return _eos.Do(h => new Administer(h, "token", "", [], options));
    }

    private string Token(string path, string owner = "7") => Assert.IsType<Report>(Issue(path, owner)).Lines[0];

    private IFinal As(string token, Func<Head, IRequest> request)
    {
        var head = _eos.Head(99);
        return _eos.Do(request(head with { Claim = head.Claim with { Token = token } }));
    }
}
