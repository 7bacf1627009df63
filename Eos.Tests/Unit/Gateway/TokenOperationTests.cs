using System.Collections.Immutable;
using System.Globalization;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests the <c>token</c> command: which users may issue which tokens, and what a token grants.</summary>
public sealed class TokenOperationTests
{
    private readonly NamespaceInMemory _eos = new();

    public TokenOperationTests()
    {
        _eos.Instance.Set("global", "/config/eosdev/space/default#token.generation", "1");
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/own", false, 0x1c0), 7);
        _eos.Put("/eos/dev/own/f", 7);
    }

    private IFinal Ask(uint uid, params (string Key, string Value)[] options) =>
        _eos.Do(
            h => new Administer(
                h,
                "token",
                "",
                [],
                options.ToImmutableSortedDictionary(o => o.Key, o => o.Value, StringComparer.Ordinal)
            ),
            uid
        );

    private IFinal Issue(
        uint uid,
        string path,
        string permission = "rx",
        TimeSpan? life = null,
        params (string, string)[] more
    ) =>
        Ask(
            uid,
            [
                ("path", path),
                ("permission", permission),
                (
                    "expires",
                    (_eos.Now + (life ?? TimeSpan.FromHours(1))).Seconds.ToString(CultureInfo.InvariantCulture)
                ),
                .. more,
            ]
        );

    private string Token(uint uid, string path, string permission = "rx", params (string, string)[] more) =>
        Assert.Single(Assert.IsType<Report>(Issue(uid, path, permission, null, more)).Lines);

    private Errno ErrnoOf(IFinal answer) => Assert.IsType<Refused>(answer).Why;

    private IFinal As(string token, Func<Head, IRequest> request) =>
        _eos.Do(request(_eos.Head(99) is var h ? h with { Claim = h.Claim with { Token = token } } : h));

    [Fact]
    public void Root_can_issue_any_token_and_other_users_only_within_their_own_rights()
    {
        Assert.StartsWith("zteos64:", Token(0, "/eos/dev/own/", "rwxm!d"));
        Assert.StartsWith("zteos64:", Token(7, "/eos/dev/own/", "rwx"));
        Assert.Equal(Errno.NotPermitted, ErrnoOf(Issue(8, "/eos/dev/own/")));
        Assert.Equal(Errno.NotPermitted, ErrnoOf(Issue(7, "/eos/dev/own/", "rwxm")));
        Assert.Equal(Errno.NoEntry, ErrnoOf(Issue(7, "/eos/dev/none/")));

        _eos.Must(h => new ChangeAttributes(
            h,
            "/eos/dev/own",
            ImmutableSortedDictionary<string, string>.Empty.Add("sys.acl", "u:8:trx"),
            "",
            false
        ));
        Assert.StartsWith("zteos64:", Token(8, "/eos/dev/own/", "rx"));
        Assert.Equal(Errno.NotPermitted, ErrnoOf(Issue(8, "/eos/dev/own/", "rwx")));
    }

    [Fact]
    public void Invalid_token_requests_are_rejected()
    {
        Assert.Equal(Errno.Invalid, ErrnoOf(Issue(0, "/eos/dev/own/", "rx", TimeSpan.FromSeconds(-1))));
        Assert.Equal(Errno.Invalid, ErrnoOf(Issue(0, "own", "rx")));
        Assert.Equal(Errno.Invalid, ErrnoOf(Issue(0, "/eos/dev/own/", "nonsense")));
        Assert.Equal(Errno.Invalid, ErrnoOf(Issue(0, "/eos/dev/own/", "rx", null, ("origin", "a#b"))));
        Assert.Equal(Errno.Invalid, ErrnoOf(Ask(0, ("path", "/eos"), ("expires", "tomorrow"))));
        Assert.Equal(Errno.Invalid, ErrnoOf(Ask(0, ("token", "zteos64:nonsense"))));
        _eos.Instance.Set("global", "/config/eosdev/space/default#token.generation", null);
        Assert.Equal(Errno.AccessDenied, ErrnoOf(Issue(0, "/eos/dev/own/")));
    }

    [Fact]
    public void The_token_command_prints_the_claims_of_a_token()
    {
        var lines = string.Concat(
            Assert.IsType<Report>(Ask(0, ("token", Token(7, "/eos/dev/own/", "rx", ("tree", ""))))).Lines
        );
        Assert.Contains("\"path\": \"/eos/dev/own/\"", lines);
        Assert.Contains("\"allowtree\": true", lines);
        Assert.Contains("\"requester\"", lines);
    }

    [Fact]
    public void A_token_grants_access_only_to_its_own_paths()
    {
        var token = Token(7, "/eos/dev/own/f");
        Assert.IsType<Status>(As(token, h => new Stat(h, "/eos/dev/own/f")));
        Assert.Equal(Errno.AccessDenied, ErrnoOf(As(token, h => new Stat(h, "/eos/dev/own"))));
        Assert.Equal(Errno.AccessDenied, ErrnoOf(As(token, h => new Stat(h, "/eos/dev/own/g"))));
    }

    [Fact]
    public void A_directory_token_cannot_remove_or_rename_the_directory_or_change_its_parent()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/own/share/sub", true, null), 7);
        foreach (
            var token in new[]
            {
                Token(7, "/eos/dev/own/share/", "rwx"),
                Token(7, "/eos/dev/own/share/", "rwx", ("tree", "")),
                Token(0, "/eos/dev/own/share", "rwx", ("tree", "")),
            }
        )
        {
            foreach (
                var request in new Func<Head, IRequest>[]
                {
                    h => new RemoveTree(h, "/eos/dev/own/share"),
                    h => new RemoveDirectory(h, "/eos/dev/own/share"),
                    h => new Rename(h, "/eos/dev/own/share", "/eos/dev/own/share/sub/x", true),
                    h => new MakeDirectory(h, "/eos/dev/own/other", false, null),
                    h => new RemoveFile(h, "/eos/dev/own/f"),
                }
            )
                Assert.Equal(Errno.AccessDenied, ErrnoOf(As(token, request)));
        }
        Assert.Equal(["f", "share"], _eos.Ls("/eos/dev/own"));
        Assert.Equal(["sub"], _eos.Ls("/eos/dev/own/share"));
    }

    [Fact]
    public void A_symlink_that_the_bearer_could_have_created_is_followed_only_within_the_token_scope()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/own/share/sub", true, null), 7);
        _eos.Put("/eos/dev/own/share/g", 7);
        var token = Token(0, "/eos/dev/own/share/", "rwx", ("tree", ""), ("owner", "7"));
        Assert.IsType<Done>(As(token, h => new MakeLink(h, "/eos/dev/own/share/out", "/eos/dev/own", false)));
        Assert.IsType<Done>(As(token, h => new MakeLink(h, "/eos/dev/own/share/file", "/eos/dev/own/f", false)));
        Assert.IsType<Done>(As(token, h => new MakeLink(h, "/eos/dev/own/share/in", "sub", false)));
        foreach (
            var request in new Func<Head, IRequest>[]
            {
                h => new OpenRead(h, "/eos/dev/own/share/file"),
                h => new OpenWrite(h, "/eos/dev/own/share/file", 1, true, null),
                h => new Stat(h, "/eos/dev/own/share/file"),
                h => new TouchFile(h, "/eos/dev/own/share/file", false, true),
                h => new OpenRead(h, "/eos/dev/own/share/out/f"),
                h => new List(h, "/eos/dev/own/share/out/", "", false),
                h => new RemoveFile(h, "/eos/dev/own/share/out/f"),
                h => new RemoveTree(h, "/eos/dev/own/share/out/share"),
                h => new Rename(h, "/eos/dev/own/share/out/f", "/eos/dev/own/share/x", true),
                h => new Rename(h, "/eos/dev/own/share/g", "/eos/dev/own/share/out", true),
                h => new Find(h, "/eos/dev/own/share/out/", "", FindQuery.Everything),
                h => new ChangeMode(h, "/eos/dev/own/share/out/f", 0x1ff),
            }
        )
            Assert.Equal(Errno.AccessDenied, ErrnoOf(As(token, request)));
        Assert.IsType<Done>(As(token, h => new Rename(h, "/eos/dev/own/share/g", "/eos/dev/own/share/in", true)));
        Assert.Equal(["g"], _eos.Ls("/eos/dev/own/share/sub"));
        Assert.Equal(["f", "share"], _eos.Ls("/eos/dev/own"));
    }

    [Fact]
    public void A_token_issued_for_a_path_through_a_symlink_grants_access_to_the_target()
    {
        _eos.Must(h => new MakeLink(h, "/eos/dev/way", "/eos/dev/own", false));
        var flat = Token(0, "/eos/dev/way/", "rwx", ("owner", "7"));
        var file = Token(0, "/eos/dev/way/f", "rwx", ("owner", "7"));
        Assert.IsType<Redirect>(As(flat, h => new OpenRead(h, "/eos/dev/way/f")));
        Assert.IsType<Listing>(As(flat, h => new List(h, "/eos/dev/way/", "", false)));
        Assert.IsType<Redirect>(As(file, h => new OpenWrite(h, "/eos/dev/way/f", 1, true, null)));
        Assert.Equal(Errno.AccessDenied, ErrnoOf(As(file, h => new OpenWrite(h, "/eos/dev/way/g", 1, true, null))));
        Assert.IsType<Done>(As(file, h => new RemoveFile(h, "/eos/dev/way/f")));
    }

    [Fact]
    public void A_file_addressed_by_id_is_checked_against_the_token_by_its_path()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/own/share", false, null), 7);
        _eos.Put("/eos/dev/own/share/g", 7);
        var token = Token(0, "/eos/dev/own/share/", "rwx", ("owner", "7"));
        Assert.IsType<Redirect>(As(token, h => new OpenRead(h, Number("/eos/dev/own/share/g"))));
        Assert.Equal(Errno.AccessDenied, ErrnoOf(As(token, h => new OpenRead(h, Number("/eos/dev/own/f")))));
        Assert.Equal(Errno.AccessDenied, ErrnoOf(As(token, h => new RemoveFile(h, Number("/eos/dev/own/f")))));
        Assert.Equal(
            Errno.AccessDenied,
            ErrnoOf(As(token, h => new MakeLink(h, "/eos/dev/own/share/l", Number("/eos/dev/own/f"), false)))
        );

        string Number(string path) =>
            $"fid:{Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, path))).File.Id.Value}";
    }

    [Fact]
    public void A_token_grants_no_more_than_its_issuer_may_do_even_in_subdirectories()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/own/closed", false, 0x1c0));
        _eos.Put("/eos/dev/own/closed/f");
        var his = Token(7, "/eos/dev/own/", "rwx", ("tree", ""));
        var roots = Token(0, "/eos/dev/own/", "rwx", ("tree", ""));
        Assert.IsType<Redirect>(As(his, h => new OpenRead(h, "/eos/dev/own/f")));
        Assert.Equal(Errno.AccessDenied, ErrnoOf(As(his, h => new OpenRead(h, "/eos/dev/own/closed/f"))));
        Assert.Equal(Errno.NotPermitted, ErrnoOf(As(his, h => new RemoveFile(h, "/eos/dev/own/closed/f"))));
        Assert.IsType<Redirect>(As(roots, h => new OpenRead(h, "/eos/dev/own/closed/f")));
    }

    [Fact]
    public void A_token_grants_no_admin_rights_and_cannot_issue_other_tokens()
    {
        var token = Token(0, "/eos/dev/own/", "rx", ("tree", ""), ("owner", "0"));
        Assert.Equal(Errno.NotPermitted, ErrnoOf(As(token, h => new Administer(h, "config", "dump", [], NoOptions))));
        Assert.Equal(Errno.NotPermitted, ErrnoOf(As(token, h => new RemoveFile(h, "/eos/dev/own/f"))));
        Assert.Equal(
            Errno.NotPermitted,
            ErrnoOf(As(token, h => new ChangeOwner(h, "/eos/dev/own/f", "9", "9", false)))
        );
        Assert.Equal(Errno.AccessDenied, ErrnoOf(As(token, h => new List(h, "/eos/dev", "", false))));
        var mine = Token(7, "/eos/dev/own/", "rx");
        var options = NoOptions
            .Add("path", "/eos/dev/own/")
            .Add("tree", "")
            .Add("expires", (_eos.Now + TimeSpan.FromDays(999)).Seconds.ToString(CultureInfo.InvariantCulture));
        Assert.Equal(Errno.NotPermitted, ErrnoOf(As(mine, h => new Administer(h, "token", "", [], options))));
        foreach (var verb in new[] { "ls", "purge", "restore" })
            Assert.Equal(
                Errno.AccessDenied,
                ErrnoOf(As(mine, h => new Administer(h, "recycle", verb, ["fxid:0000000000000001"], NoOptions)))
            );
    }

    /// <summary>The client chooses the path at which an interrupted <c>find</c> resumes.</summary>
    [Fact]
    public void Find_does_not_resume_in_a_directory_that_the_caller_cannot_reach()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/own/deep/er", true, 0x1ff), 7);
        _eos.Put("/eos/dev/own/deep/er/f", 7);
        Assert.IsType<TreeDone>(_eos.Do(h => new Find(h, "/eos/dev", "/eos/dev/own/deep/er", FindQuery.Everything), 8));
        Assert.DoesNotContain(_eos.Parts.SelectMany(p => p.Rows), r =>
            r.Path.StartsWith("/eos/dev/own/deep", StringComparison.Ordinal)
        );
        Assert.IsType<TreeDone>(_eos.Do(h => new Find(h, "/eos/dev", "/eos/dev/own/deep/er", FindQuery.Everything), 7));
        Assert.Contains(_eos.Parts.SelectMany(p => p.Rows), r => r.Path == "/eos/dev/own/deep/er/f");
    }

    [Fact]
    public void Anonymous_access_is_limited_to_the_configured_directory_depth()
    {
        Assert.IsType<Listing>(_eos.Do(h => new List(h, "/eos/dev", "", false), 99));
        _eos.Instance.Set(VidBook.Section, "publicaccesslevel", "2");
        Assert.Equal(Errno.AccessDenied, _eos.Refusal(h => new List(h, "/eos/dev", "", false), 99));
        Assert.IsType<Listing>(_eos.Do(h => new List(h, "/eos", "", false), 99));
        var file = Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, "/eos/dev/own/f"))).File.Id.Value;
        Assert.Equal(Errno.AccessDenied, _eos.Refusal(h => new Inform(h, $"fid:{file}"), 99));
        Assert.IsType<Listing>(_eos.Do(h => new List(h, "/eos/dev", "", false), 98));
        _eos.Must(h => new MakeLink(h, "/eos/short", "/eos/dev", false));
        Assert.Equal(Errno.AccessDenied, _eos.Refusal(h => new List(h, "/eos/short/", "", false), 99));
        Assert.Equal(
            Errno.AccessDenied,
            Assert.IsType<TreeDone>(_eos.Do(h => new Find(h, "/eos", "", FindQuery.Everything), 99)).First
        );
        Assert.DoesNotContain(_eos.Parts.SelectMany(p => p.Rows), r =>
            r.Path.StartsWith("/eos/dev/", StringComparison.Ordinal)
        );
    }
}
