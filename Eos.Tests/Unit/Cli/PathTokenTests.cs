using Eos.Api;
using Eos.Cli.Shell;
using Eos.Kernel;

namespace Eos.Tests.Unit.Cli;

/// <summary>Tests tokens that are embedded in path arguments.</summary>
public sealed class PathTokenTests
{
    private static readonly string Token = SignedToken.Sign(
        new EosToken(
            "rwx",
            new Instant(2_000_000_000_000_000_000),
            "",
            "",
            1,
            ["/eos/dev/d/f", "/eos/dev/e/"],
            false,
            [],
            "v",
            "ann"
        ),
        new byte[32]
    );

    private static readonly string Other = SignedToken.Sign(
        new EosToken("rx", new Instant(2_000_000_000_000_000_000), "", "", 1, ["/eos/dev/g"], false, [], "w", "ann"),
        new byte[32]
    );

    [Theory]
    [InlineData("/eos/dev/x?authz=T", "/eos/dev/x")]
    [InlineData("d/x?authz=T", "d/x")]
    [InlineData("/eos/dev/x?authz=T&eos.space=s", "/eos/dev/x?eos.space=s")]
    [InlineData("/eos/dev/x?eos.space=s&authz=T", "/eos/dev/x?eos.space=s")]
    [InlineData("/eos/dev/x?eos.a=1&authz=T&eos.b=2", "/eos/dev/x?eos.a=1&eos.b=2")]
    [InlineData("root://host//eos/dev/x?authz=T", "root://host//eos/dev/x")]
    [InlineData("T", "/eos/dev/d/f")]
    [InlineData("/T", "/eos/dev/d/f")]
    [InlineData("root://host//T", "/eos/dev/d/f")]
    public void A_token_is_extracted_from_a_path(string typed, string path)
    {
        var (args, token) = PathToken.Extract(["cp", typed.Replace("T", Token), "/tmp/x"]);
        Assert.Equal(["cp", path, "/tmp/x"], args);
        Assert.Equal(Token, token);
    }

    [Theory]
    [InlineData("/eos/dev/x?authz=word")]
    [InlineData("/eos/dev/T")]
    [InlineData("/eos/dev/authz=T")]
    [InlineData("xT")]
    public void Names_that_only_resemble_a_token_are_left_unchanged(string typed)
    {
        var (args, token) = PathToken.Extract([typed.Replace("T", Token)]);
        Assert.Equal([typed.Replace("T", Token)], args);
        Assert.Null(token);
    }

    [Fact]
    public void Arguments_of_the_token_command_are_not_extracted()
    {
        Assert.Null(PathToken.Extract(["-b", "token", "--token", Token]).Token);
        Assert.Null(
            PathToken.Extract(["--mgm", "host:2552", "-r", "0", "0", "--key", "file", "token", "--token", Token]).Token
        );
    }

    [Fact]
    public void The_token_of_a_sync_source_stays_with_its_server()
    {
        var source = $"roots://old.example.org//eos/lab?authz={Other}";

        var (args, token) = PathToken.Extract(["sync", source, $"/eos/dev/lab?authz={Token}"]);

        Assert.Equal(["sync", source, "/eos/dev/lab"], args);
        Assert.Equal(Token, token);
    }

    [Fact]
    public void Conflicting_and_malformed_tokens_are_rejected()
    {
        Assert.Equal(Token, PathToken.Extract(["cp", $"/eos/a?authz={Token}", $"/eos/b?authz={Token}"]).Token);
        Assert.Equal(
            Errno.Invalid,
            Assert.Throws<EosException>(() => PathToken.Extract(["cp", Token, $"/eos/b?authz={Other}"])).Why
        );
        Assert.Equal(
            Errno.Invalid,
            Assert.Throws<EosException>(() => PathToken.Extract(["cat", "zteos64:nonsense"])).Why
        );
    }

    [Fact]
    public async Task A_command_sends_the_token_from_its_path()
    {
        var gateway = new FakeGateway().Directory("/eos/dev/a");
        Assert.Equal(0, await new Run(gateway).Line("ls", $"/eos/dev/a?authz={Token}"));
        Assert.Equal(Token, Assert.Single(gateway.Requests.Select(r => r.Head.Claim.Token).Distinct()));
    }

    [Theory]
    [InlineData("--socket", "/run/eos/socket", "whoami")]
    [InlineData("--key", "file", "--socket", "/run/eos/socket", "ls", "--", "-x")]
    public void Options_before_the_command_keep_their_values(params string[] args) =>
        Assert.Equal(args, EosSyntax.Translate(args));
}
