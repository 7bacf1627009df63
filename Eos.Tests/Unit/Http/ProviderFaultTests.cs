using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using System.Web;
using Eos.Admin;
using Eos.Host.Http;
using Eos.Identity;
using Eos.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Eos.Tests.Unit.Http;

/// <summary>Tests both flows of single sign-on with a provider that signs, changes its key, and fails.</summary>
public sealed class ProviderFaultTests : IAsyncLifetime
{
    private readonly Dictionary<string, object> _idClaims = [];
    private WebApplication _provider = null!;
    private SingleSignOn _node = null!;
    private ECDsaSecurityKey _publishedKey = NewKey();
    private ECDsaSecurityKey? _forgedKey;
    private int _userInfoStatus = 200;
    private bool _signsUserInfo;

    private string Issuer => _provider.Urls.Single();

    public async Task InitializeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _provider = builder.Build();
        _provider.Run(AnswerAsync);
        await _provider.StartAsync();
        var config = Akka.Configuration.ConfigurationFactory.ParseString(
            $"eos.oidc {{ issuer = \"{Issuer}\", client-id = web }}"
        );
        var oidc = OidcSettings.From(new Kernel.Settings(config, "eos.oidc"))! with { SharedKey = () => new byte[32] };
        _node = new(DataPort.Settings with { Oidc = oidc }, NullLogger.Instance);
    }

    public async Task DisposeAsync()
    {
        _node.Dispose();
        await _provider.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Signed_UserInfo_is_read(bool inBrowser)
    {
        _signsUserInfo = true;
        Assert.Equal("Ann Lee", (await SignOnAsync(inBrowser)).FullName);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_failed_UserInfo_request_leaves_the_groups_unknown(bool inBrowser)
    {
        _userInfoStatus = 503;
        _idClaims["groups"] = new[] { "some" };

        var identity = await SignOnAsync(inBrowser);

        Assert.Equal(($"{Issuer}#s1", GroupsProblem.UserInfoFailed), (identity.Subject, identity.Problem));
        Assert.Null(identity.Groups);
    }

    [Theory]
    [InlineData("_claim_names", """{"groups":"src1"}""", nameof(GroupsProblem.Omitted))]
    [InlineData("_claim_names", """{"address":"src1"}""", nameof(GroupsProblem.None))]
    [InlineData("hasgroups", "true", nameof(GroupsProblem.Omitted))]
    public async Task A_list_that_is_left_out_is_not_a_missing_claim(string claim, string json, string problem)
    {
        _idClaims[claim] = JsonElement.Parse(json);
        Assert.Equal(problem, $"{(await SignOnAsync(inBrowser: false)).Problem}");
    }

    [Fact]
    public async Task An_overlong_list_is_not_a_missing_claim()
    {
        _idClaims["groups"] = Enumerable.Range(0, 2500).Select(_ => $"{Guid.NewGuid()}").ToArray();

        var identity = await SignOnAsync(inBrowser: true);

        Assert.Equal(GroupsProblem.TooLong, identity.Problem);
        Assert.Null(identity.Groups);
    }

    [Fact]
    public async Task The_first_sign_on_after_a_change_of_the_key_succeeds_and_the_old_key_fails()
    {
        await SignOnAsync(inBrowser: true);
        var old = _publishedKey;
        _publishedKey = NewKey();

        Assert.Equal($"{Issuer}#s1", (await SignOnAsync(inBrowser: true)).Subject);

        _forgedKey = old;
        var failure = await Assert.ThrowsAsync<Kernel.EosException>(() => SignOnAsync(inBrowser: true));
        Assert.Contains("not signed by a key of the provider", failure.Message);
    }

    private static ECDsaSecurityKey NewKey() =>
        new(ECDsa.Create(ECCurve.NamedCurves.nistP256)) { KeyId = $"{Guid.NewGuid()}" };

    private static DefaultHttpContext NewContext() =>
        new()
        {
            Request =
            {
                Method = "GET",
                Scheme = "https",
                Host = new("files.example.org"),
            },
        };

    private async Task<SignOnClaims> SignOnAsync(bool inBrowser)
    {
        if (!inBrowser)
        {
            var code = (string)(await _node.StartDeviceAsync(default))["device_code"]!;
            return (await _node.PollDeviceAsync(_node.OpenDeviceCode(code)!, default)).Identity!;
        }

        var (start, callback) = (NewContext(), NewContext());
        await _node.StartAsync(start, "");
        var query = HttpUtility.ParseQueryString(new Uri(start.Response.Headers.Location!).Query);
        _idClaims["nonce"] = query["nonce"]!;
        callback.Request.Path = SingleSignOn.CallbackPath;
        callback.Request.QueryString = new($"?code=code&state={query["state"]}");
        var cookies = start.Response.Headers.SetCookie.Select(cookie => cookie!.Split(';')[0]);
        callback.Request.Headers.Cookie = string.Join("; ", cookies);
        return (await _node.FinishAsync(callback)).Identity;
    }

    private string Sign(Dictionary<string, object> claims) =>
        new JsonWebTokenHandler().CreateToken(
            new SecurityTokenDescriptor
            {
                Issuer = Issuer,
                Audience = "web",
                Claims = new Dictionary<string, object>(claims) { ["sub"] = "s1" },
                SigningCredentials = new(_forgedKey ?? _publishedKey, SecurityAlgorithms.EcdsaSha256),
            }
        );

    private Task AnswerAsync(HttpContext http)
    {
        var path = http.Request.Path.Value;
        http.Response.StatusCode = path == "/user" ? _userInfoStatus : 200;
        if (path == "/user" && _signsUserInfo)
        {
            http.Response.ContentType = "application/jwt";
            return http.Response.WriteAsync(Sign(new() { ["name"] = "Ann Lee" }));
        }

        var key = JsonWebKeyConverter.ConvertFromECDsaSecurityKey(_publishedKey);
        return http.Response.WriteAsJsonAsync<object>(
            path switch
            {
                "/keys" => new
                {
                    keys = new[]
                    {
                        new
                        {
                            key.Kty,
                            key.Crv,
                            key.Kid,
                            key.X,
                            key.Y,
                        },
                    },
                },
                "/user" => new { sub = "s1" },
                "/token" => new
                {
                    access_token = "token",
                    token_type = "Bearer",
                    id_token = Sign(_idClaims),
                },
                "/device" => new { device_code = "code" },
                _ => new
                {
                    issuer = Issuer,
                    jwks_uri = $"{Issuer}/keys",
                    authorization_endpoint = $"{Issuer}/auth",
                    token_endpoint = $"{Issuer}/token",
                    userinfo_endpoint = $"{Issuer}/user",
                    device_authorization_endpoint = $"{Issuer}/device",
                },
            }
        );
    }
}
