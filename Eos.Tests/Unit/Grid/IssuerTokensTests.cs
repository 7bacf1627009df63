using System.Buffers.Text;
using System.Text;
using Eos.Host.Authentication;
using Eos.Host.XRootD;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace Eos.Tests.Unit.Grid;

/// <summary>Tests the verification of tokens from a mock issuer on a local web server.</summary>
public sealed class IssuerTokensTests : IAsyncLifetime, IClock
{
    private readonly TemporaryFolder _folder = new();
    private WebServer _server = null!;
    private MockIssuer _issuer = null!;
    private IssuerTokens _tokens = null!;

    public Instant Now { get; private set; } = SystemClock.Instance.Now;

    public async Task InitializeAsync()
    {
        _server = await WebServer.StartAsync(new GridAuthority(_folder.Path).Sign("localhost"));
        _issuer = new MockIssuer(_server, "/known");
        _tokens = TokensTrusting(_folder.Path);
    }

    public async Task DisposeAsync()
    {
        _tokens.Dispose();
        await _server.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_token_is_accepted_only_if_all_its_claims_are_valid()
    {
        var token = _issuer.Sign("storage.read:/", ("wlcg.groups", new List<string> { "/a", "/b" }));
        var parts = token.Split('.');
        var wider = _issuer.Sign("storage.modify:/").Split('.')[1];

        var identity = await _tokens.VerifyAsync(token, default);

        var expected = new Endorsement("/a\n/b")
        {
            Issuer = _issuer.Url,
            Directory = "/eos/d",
            Scope = "storage.read:/",
        };
        Assert.Equal((Proof.Issuer, "ann", expected), (identity.Credentials, identity.Name, identity.Endorsement));
        await RefusedAsync(Errno.AccessDenied, $"{parts[0]}.{wider}.{parts[2]}");
        await RefusedAsync(Errno.AccessDenied, $"{MockIssuer.Part(new { alg = "none" })}.{parts[1]}.");
        await RefusedAsync(Errno.AccessDenied, _issuer.Sign("", ("aud", "another site")));
        await RefusedAsync(Errno.AccessDenied, _issuer.Sign("", ("aud", null)));
        await RefusedAsync(Errno.AccessDenied, _issuer.Sign("", ("wlcg.ver", "2.0")));
        await RefusedAsync(Errno.AccessDenied, new MockIssuer(_server, "/other").Sign(""));
        await RefusedAsync(Errno.AccessDenied, _issuer.Sign("storage.read storage.modify:/"));
        await RefusedAsync(Errno.AccessDenied, _issuer.Sign("storage.read:"));
        await RefusedAsync(Errno.KeyExpired, _issuer.Sign("", ("exp", Now.Seconds)));
        await RefusedAsync(Errno.KeyExpired, _issuer.Sign("", ("exp", null)));
        await RefusedAsync(Errno.KeyExpired, _issuer.Sign("", ("nbf", Now.Seconds + 600)));
        await RefusedAsync(Errno.Invalid, _issuer.Sign(new string('x', 8192)));
        Assert.Equal(
            ["/known/.well-known/openid-configuration", "/known/keys"],
            _server.Requests.Select(one => one.Path)
        );
    }

    [Fact]
    public async Task A_new_key_is_fetched_and_cached_keys_survive_an_outage_until_they_expire()
    {
        var year = ("exp", (object?)(Now.Seconds + 365 * 86_400));
        var old = _issuer.Sign("", year);
        await _tokens.VerifyAsync(old, default);
        _issuer.ChangeKey();
        var fresh = _issuer.Sign("", year);

        await RefusedAsync(Errno.AccessDenied, fresh);
        Now += TimeSpan.FromSeconds(10);
        await _tokens.VerifyAsync(fresh, default);
        await RefusedAsync(Errno.AccessDenied, old);

        _server.Files["/known/keys"] = "<html>down</html>"u8.ToArray();
        Now += TimeSpan.FromDays(3);
        await _tokens.VerifyAsync(fresh, default);
        Now += TimeSpan.FromDays(1);
        await RefusedAsync(Errno.TryAgain, fresh);
    }

    [Fact]
    public async Task The_well_known_path_may_precede_the_path_of_the_issuer()
    {
        Assert.True(_server.Files.TryRemove("/known/.well-known/openid-configuration", out var page));
        _server.Files["/.well-known/openid-configuration/known"] = page;

        Assert.Equal("ann", (await _tokens.VerifyAsync(_issuer.Sign(""), default)).Name);
    }

    [Fact]
    public async Task An_empty_key_set_does_not_replace_the_known_keys()
    {
        var token = _issuer.Sign("");
        await _tokens.VerifyAsync(token, default);
        _issuer.ChangeKey();
        _server.Files["/known/keys"] = """{"keys":[]}"""u8.ToArray();
        Now += TimeSpan.FromSeconds(10);

        await RefusedAsync(Errno.AccessDenied, _issuer.Sign(""));

        Assert.Equal(2, _server.Requests.Count(request => request.Path == "/known/keys"));
        Assert.Equal("ann", (await _tokens.VerifyAsync(token, default)).Name);
    }

    [Fact]
    public async Task Keys_are_not_fetched_from_a_server_with_an_untrusted_certificate()
    {
        _tokens.Dispose();
        _tokens = TokensTrusting("");

        await RefusedAsync(Errno.TryAgain, _issuer.Sign(""));
    }

    [Fact]
    public async Task Damaged_tokens_are_rejected()
    {
        var token = _issuer.Sign("storage.read:/", ("nbf", 1), ("wlcg.groups", new List<string> { "/a" }));
        var parts = token.Split('.');
        var chance = new Random(1);
        for (var round = 0; round < 2000; round++)
        {
            var at = chance.Next(2);
            var json = Encoding.UTF8.GetString(Base64Url.DecodeFromChars(parts[at]));
            var damaged = parts.ToArray();
            damaged[at] =
                round % 4 == 0
                    ? Fuzz.Damage(parts[at], chance)
                    : Base64Url.EncodeToString(Encoding.UTF8.GetBytes(Fuzz.Damage(json, chance)));
            if (damaged[at] != parts[at])
                await Assert.ThrowsAsync<EosException>(() => _tokens.VerifyAsync(string.Join('.', damaged), default));
        }
    }

    [Fact]
    public async Task A_damaged_key_set_either_works_or_causes_an_EosException()
    {
        var token = _issuer.Sign("", ("exp", Now.Seconds + 10_000 * 86_400));
        var chance = new Random(1);
        var keys = Encoding.UTF8.GetString(_server.Files["/known/keys"]);
        for (var round = 0; round < 300; round++)
        {
            _server.Files["/known/keys"] = Encoding.UTF8.GetBytes(Fuzz.Damage(keys, chance));
            Now += TimeSpan.FromDays(5);

            var failure = await Record.ExceptionAsync(() => _tokens.VerifyAsync(token, default));

            Assert.True(failure is null or EosException, $"{failure}");
        }
    }

    [Theory]
    [InlineData("null")]
    [InlineData("[]")]
    [InlineData("""{"issuer":"another","jwks_uri":"URL/keys"}""")]
    [InlineData("""{"issuer":"URL","jwks_uri":7}""")]
    public async Task An_invalid_or_foreign_OpenID_configuration_yields_no_keys(string page)
    {
        _server.Files["/known/.well-known/openid-configuration"] = Encoding.UTF8.GetBytes(
            page.Replace("URL", _issuer.Url)
        );

        await RefusedAsync(Errno.TryAgain, _issuer.Sign(""));
    }

    private IssuerTokens TokensTrusting(string authorities)
    {
        var defaults = GridSettings.From(new Settings(Settings.Reference, "eos.grid"));
        return new IssuerTokens(
            defaults with
            {
                Issuers = [new(_issuer.Url, "/eos/d")],
            },
            (_, shown, sent, errors) => new SourceAuthorities(authorities).IsTrusted(shown, sent, errors),
            this,
            NullLogger.Instance
        );
    }

    private async Task RefusedAsync(Errno why, string token) =>
        Assert.Equal(why, (await Assert.ThrowsAsync<EosException>(() => _tokens.VerifyAsync(token, default))).Why);
}
