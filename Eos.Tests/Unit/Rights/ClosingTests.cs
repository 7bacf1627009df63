using Eos.Admin;
using Eos.Api;
using Eos.Gateway;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests the mark "private", and the tokens and ACLs that <c>share close</c> ends.</summary>
public sealed class ClosingTests
{
    private const string Home = $"{Homes}/ann",
        Top = $"{Home}/top",
        Paper = $"{Top}/paper",
        Notes = $"{Top}/paper-notes";

    private readonly LabInMemory _lab = new();

    public ClosingTests()
    {
        _lab.Run(Root, "space config default space.token.generation=1");
        _lab.Mkdir(Ann, Top);
        _lab.Put(Ann, Paper);
        _lab.Put(Ann, Notes);
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Fact]
    public void Only_what_stays_closed_under_a_link_is_marked_private()
    {
        string[] paths = [Paper, Notes, $"{Top}/closed/f", $"{Top}/open/f"];
        _lab.Mkdir(Ann, $"{Top}/closed", "700");
        _lab.Mkdir(Ann, $"{Top}/open");
        _lab.Put(Ann, paths[2]);
        _lab.Put(Ann, paths[3]);
        _lab.Run(Ann, $"share close {Paper}");
        string[] marked = [Paper, Notes, $"{Top}/closed", $"{Top}/open"];
        Assert.Equal(["private no", "unshared yes", "private no", "unshared yes"], marked.Select(SummaryOf));

        var token = _lab.TokenOfLink(_lab.Run(Ann, $"share add {Top} --link").Records[0]["url"]!);

        Assert.Equal(["private no", "public yes", "private no", "public yes"], marked.Select(SummaryOf));
        Assert.Equal(
            [false, true, false, true],
            paths.Select(path => Eos.Do(new OpenRead(Eos.Head() with { Claim = ClaimOf(token) }, path)) is not Refused)
        );
    }

    [Theory]
    [InlineData(Paper)]
    [InlineData($"{Lab}/f")]
    public void An_ACL_for_one_user_does_not_open_a_private_file_to_a_link_above(string path)
    {
        _lab.Put(Ann, $"{Lab}/f");
        _lab.Run(Ann, $"share close {path}");
        var link = _lab.Run(Ann, $"share add {path[..path.LastIndexOf('/')]} --link");
        var token = _lab.TokenOfLink(link.Records[0]["url"]!);
        var acl = NoOptions.Add(PosixAcl.AccessKey, $"u::rw-,u:{Bob}:rw-,g::---,m::rw-,o::---");

        Eos.Must(head => new ChangeAttributes(head, path, acl, "", false), Ann);

        Assert.False(_lab.Reads(token, path));
        Assert.True(Assert.IsType<Status>(Eos.Do(head => new Stat(head, path), Ann)).Entry.HasPrivateAcl);
        _lab.Run(Ann, $"share open {path}");
        Assert.True(_lab.Reads(token, path));
    }

    [Theory]
    [InlineData($"share add {Top} --upload=1M")]
    [InlineData($"share add {Paper} --with=bob")]
    public void Closing_is_offered_for_a_private_directory_until_its_shares_have_ended(string command)
    {
        _lab.Run(Ann, $"share close {Top}");
        _lab.Run(Ann, command);
        Assert.Equal("private yes", SummaryOf(Top));

        _lab.Run(Ann, $"share close {Top}");
        Assert.Equal("private no", SummaryOf(Top));
    }

    [Fact]
    public void Closing_is_not_offered_for_a_teammates_file()
    {
        _lab.Put(Bob, $"{Lab}/f");

        Assert.Equal("shared no", SummaryOf($"{Lab}/f"));
    }

    [Fact]
    public void A_file_with_a_direct_link_is_not_marked_private()
    {
        _lab.Chmod(Paper, "600");
        Issue(Paper);
        Assert.Equal("unknown yes", SummaryOf(Paper));

        _lab.Run(Ann, $"share close {Paper}");
        Assert.Equal("private no", SummaryOf(Paper));
    }

    [Theory]
    [InlineData(Paper, 7)]
    [InlineData(Paper, 8)]
    [InlineData(Top, 7)]
    [InlineData(Top, 8)]
    public void Closing_revokes_the_tokens_within_and_names_those_that_cover_more(string path, int format)
    {
        string[] tokens =
        [
            Issue(Paper),
            Issue($"{Home}/", isTree: true),
            Issue($"{Paper}://:{Home}/other"),
            Issue($"{Top}2"),
        ];
        if (format == 7)
            RemoveScopes();

        var lines = _lab.Run(Ann, $"share close {path}").Lines;

        Assert.Equal([false, true, true, true], tokens.Select(IsAccepted));
        Assert.Equal($"note: revoked {IdOf(tokens[0])}", lines[1]);
        Assert.Equal([false, true, true, false], tokens.Select(token => lines[2].Contains(IdOf(token))));
        Assert.Equal([lines[0], lines[2]], _lab.Run(Ann, $"share close {path}").Lines.ToArray());
    }

    [Theory]
    [InlineData(7, true)]
    [InlineData(8, false)]
    public void A_token_for_a_long_path_is_revoked_or_else_named(int format, bool stays)
    {
        var path = $"{Top}/a {new string('x', 200)}";
        _lab.Put(Ann, path);
        var token = Issue(path);
        if (format == 7)
            RemoveScopes();

        var closed = Eos.Do(head => new Administer(head, "share", "close", [path], NoOptions), Ann);

        var note = Assert.IsType<Report>(closed).Lines[^1];
        Assert.Contains(IdOf(token), note);
        Assert.Equal((stays, stays), (IsAccepted(token), note.Contains("still")));
    }

    [Fact]
    public void Closing_revokes_the_token_for_another_hard_link()
    {
        Eos.Must(head => new MountProtocol.MakeHardLink(head, Paper, $"{Home}/second"), Ann);
        var token = Issue($"{Home}/second");

        _lab.Run(Ann, $"share close {Paper}");

        Assert.False(IsAccepted(token));
    }

    [Fact]
    public void Closing_revokes_a_token_however_many_others_its_owner_has()
    {
        var first = Issue(Paper);
        Eos.Now += TimeSpan.FromSeconds(1);
        var others = Enumerable.Range(0, 1010).Select(_ => Issue(Notes)).ToList();

        _lab.Run(Ann, $"share close {Paper}");

        Assert.False(IsAccepted(first));
        Assert.True(IsAccepted(others[0]));
    }

    [Fact]
    public void Closing_revokes_more_tokens_than_a_user_can_revoke_one_by_one()
    {
        var tokens = Enumerable.Range(0, CredentialVerbs.MaxRevoked + 10).Select(_ => Issue(Paper)).ToList();

        _lab.Run(Ann, $"share close {Paper}");

        Assert.DoesNotContain(tokens, IsAccepted);
    }

    [Fact]
    public void Closing_fails_if_a_token_cannot_be_revoked()
    {
        var token = Issue(Paper);
        var full = Enumerable
            .Range(0, CloseToSharesOperation.MaxRevoked)
            .Aggregate(Revision.None, (all, n) => all.And(Lineage.RevokedSection, $"token:{n}", $"{Ann}"));
        Eos.Instance.Answer(new InstanceProtocol.Change(Eos.Head().Op, _ => full), Eos.Now);

        Assert.Equal(Errno.QuotaExceeded, _lab.Fails(Ann, $"share close {Paper}"));
        Assert.True(IsAccepted(token));
    }

    [Fact]
    public void The_records_of_expired_tokens_are_removed()
    {
        var expired = IssuedToken.RowsOf(Ann) + IdOf(Issue(Paper));
        Eos.Now += TimeSpan.FromDays(2);

        for (var i = 0; i < 300; i++)
            Issue(Notes);

        var reply = Eos.Instance.Answer(new InstanceProtocol.ReadRows(IssuedToken.RowsOf(Ann)), Eos.Now);
        var rows = Assert.IsType<InstanceProtocol.Rows>(reply).Values;
        Assert.Equal((300, false), (rows.Count, rows.ContainsKey(expired)));
    }

    [Fact]
    public void A_user_with_too_many_valid_tokens_gets_no_further_one()
    {
        var record = $"0\n{Eos.Now.Seconds + 60}\n\nrx {Paper}";
        var full = Enumerable
            .Range(0, 16 * IssuedToken.MaxPerShard)
            .Aggregate(Revision.None, (all, n) => all.AndRow($"{IssuedToken.RowsOf(Ann)}token:{n:x4}", record));
        Eos.Instance.Answer(new InstanceProtocol.WriteRows(full.Rows), Eos.Now);
        var options = NoOptions.Add("path", Paper).Add("expires", $"{Eos.Now.Seconds + 3600}");

        Assert.Equal(Errno.QuotaExceeded, Eos.Refusal(head => new Administer(head, "token", "", [], options), Ann));

        Eos.Now += TimeSpan.FromMinutes(2);
        Assert.True(IsAccepted(Issue(Paper)));
    }

    [Fact]
    public void A_token_of_root_stays_and_is_mentioned_without_its_id()
    {
        var token = Issue($"{Top}/", issuer: Root);

        var note = _lab.Run(Ann, $"share close {Top}").Lines[^1];

        Assert.True(IsAccepted(token));
        Assert.StartsWith("note: a token that root has issued may still", note);
    }

    [Theory]
    [InlineData(Top)]
    [InlineData(Paper)]
    public void Closing_ends_what_the_owners_ACL_grants_and_keeps_what_it_denies(string path)
    {
        SetAttribute(Home, AttributeKeys.SysAcl, $"u:{Bob}:rx");
        _lab.Chmod(Top, "755");
        SetAttribute(path, AttributeKeys.OwnerAcl, $"u:{Bob}:rx,u:{Cem}:r!w");
        Assert.True(_lab.Reads(Bob, Paper));

        var lines = _lab.Run(Ann, $"share close {path}").Lines;

        Assert.False(_lab.Reads(Bob, Paper));
        Assert.Equal("note: ended what its owner's ACL granted to others", lines[^1]);
        var listed = Assert.IsType<AttributeList>(Eos.Do(head => new ReadAttributes(head, path)));
        Assert.Equal($"u:{Cem}:!w", listed.Attributes[AttributeKeys.OwnerAcl]);
    }

    private static Claim ClaimOf(string token) => Claim.Nobody with { Door = "https", Token = token };

    private static string IdOf(string token) => IssuedToken.IdOf(SignedToken.Peek(token)!);

    private void SetAttribute(string path, string key, string value) =>
        Eos.Must(head => new ChangeAttributes(head, path, NoOptions.Add(key, value), "", false));

    private string SummaryOf(string path)
    {
        var summary = _lab.Run(Ann, $"permissions who {path} --summary");
        return $"{summary.Lines[0]} {summary.Records[0]["closable"]}";
    }

    private string Issue(string paths, bool isTree = false, uint issuer = Ann)
    {
        var options = NoOptions.Add("path", paths).Add("expires", $"{(Eos.Now + TimeSpan.FromDays(1)).Seconds}");
        options = isTree ? options.Add("tree", "") : options;
        return Assert.IsType<Report>(Eos.Do(head => new Administer(head, "token", "", [], options), issuer)).Lines[0];
    }

    private bool IsAccepted(string token)
    {
        var (facts, book) = (Eos.Facts, VidBook.Parse(Eos.Instance.State.Section(VidBook.Section)));
        return ClaimRules.Identify(ClaimOf(token), book, facts.Users(), facts.SigningKeys()!, facts).Refusal is null;
    }

    /// <summary>Shortens the records of tokens to those of format 7, which lack the last line.</summary>
    private void RemoveScopes()
    {
        var reply = Eos.Instance.Answer(new InstanceProtocol.ReadRows(IssuedToken.RowsOf(Ann)), Eos.Now);
        foreach (var (key, text) in Assert.IsType<InstanceProtocol.Rows>(reply).Values)
            Eos.Instance.Answer(new InstanceProtocol.WriteRows(key, text[..text.LastIndexOf('\n')]), Eos.Now);
    }
}
