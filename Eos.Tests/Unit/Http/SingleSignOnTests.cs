using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Web;
using Akka.Configuration;
using Eos.Admin;
using Eos.Client;
using Eos.Host.Http;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Unit.Http;

/// <summary>Tests single sign-on against a provider that answers as Google, Keycloak and Entra document it.</summary>
public sealed class SingleSignOnTests : IAsyncLifetime
{
    private readonly List<AccountLogins> _nodes = [];
    private readonly List<IFormCollection> _forms = [];
    private WebApplication _provider = null!;
    private string _urlName = "verification_uri";
    private bool _requiresPkce;
    private string _requiredHeader = "";
    private string[] _methods = [];
    private object _token = new { access_token = "token" };
    private object _claims = new
    {
        sub = "s1",
        email = "ann@example.org",
        email_verified = true,
    };

    private string Issuer => _provider.Urls.Single();

    public async Task InitializeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _provider = builder.Build();
        _provider.Run(async http =>
        {
            var answer = JsonSerializer.SerializeToNode(await AnswerAsync(http))!;
            http.Response.StatusCode = answer["error"] is null ? 200 : 400;
            await http.Response.WriteAsJsonAsync(answer);
        });
        await _provider.StartAsync();
    }

    public async Task DisposeAsync()
    {
        _nodes.ForEach(node => node.Dispose());
        await _provider.DisposeAsync();
    }

    [Fact]
    public async Task The_verification_url_of_Google_is_passed_on_under_the_standard_name()
    {
        _urlName = "verification_url";
        Assert.Equal($"{Issuer}/page", (string?)(await PostAsync(Node(), []))["verification_uri"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_device_login_uses_PKCE_if_required_and_finishes_at_another_node(bool requiresPkce)
    {
        _requiresPkce = requiresPkce;

        var identity = await LogInAsync(Node(), Node());

        Assert.Equal(new($"{Issuer}#s1", "ann@example.org") { GroupsClaim = "groups" }, identity);
        var verifier = $"{_forms[^1]["code_verifier"]}";
        var challenge = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(verifier)));
        Assert.Equal(requiresPkce, verifier.Length > 0);
        Assert.Equal(requiresPkce ? challenge : "", $"{_forms[^2]["code_challenge"]}");
    }

    [Fact]
    public async Task An_address_that_the_provider_does_not_mark_as_verified_is_ignored()
    {
        _claims = new { sub = "s1", email = "ann@example.org" };
        Assert.Equal(new($"{Issuer}#s1", "") { GroupsClaim = "groups" }, await LogInAsync(Node(), Node()));
    }

    [Theory]
    [InlineData("groups", """{"groups":["/a/b","c"]}""", "{}", "/a/b c")]
    [InlineData("groups", "{}", """{"groups":["guid"]}""", "guid")]
    [InlineData("groups", """{"groups":["a"]}""", """{"groups":["a",7,{}]}""", "a 7")]
    [InlineData("groups", """{"groups":"single"}""", "{}", "single")]
    [InlineData("groups", "{}", """{"groups":[]}""", "")]
    [InlineData("groups", """{"groups":null}""", """{"_claim_names":{"groups":"src1"}}""", null)]
    [InlineData("groups", "{}", """{"sub":"another","groups":["a"]}""", null)]
    [InlineData("wlcg.groups", """{"wlcg.groups":["/cms"],"groups":["a"]}""", "{}", "/cms")]
    [InlineData("realm_access.roles", "{}", """{"realm_access":{"roles":["r"]}}""", "r")]
    public async Task Groups_come_from_UserInfo_and_the_ID_token(string claim, string info, string id, string? groups)
    {
        var payload = WithSubject(id);
        payload["preferred_username"] = "ann";
        var encoded = Base64Url.EncodeToString(Encoding.UTF8.GetBytes(payload.ToJsonString()));
        _token = new { access_token = "token", id_token = $"header.{encoded}.signature" };
        _claims = WithSubject(info);
        var node = Node($"groups-claim = \"{claim}\"");

        var identity = (await LogInAsync(node, node))!;

        Assert.Equal(groups, identity.Groups is { } sent ? string.Join(' ', sent) : null);
        Assert.Equal(id.Contains("another", StringComparison.Ordinal) ? "" : "ann", identity.UserName);

        static JsonObject WithSubject(string json)
        {
            var claims = JsonNode.Parse(json)!.AsObject();
            claims["sub"] ??= "s1";
            return claims;
        }
    }

    [Fact]
    public async Task An_hour_is_counted_once_and_only_if_the_provider_answers()
    {
        var lab = new LabInMemory();
        var client = new EosClient(new LinkInMemory(lab.Eos), lab.Eos.Head().Claim);
        var watch = new ProviderWatch(Node(), () => client, NullLogger.Instance);
        await watch.PollAsync(default);
        Assert.Equal(0, Hours());

        lab.Run(LabInMemory.Root, "sso enable staff");
        await watch.PollAsync(default);
        Assert.Equal(1, Hours());

        await _provider.StopAsync();
        await watch.PollAsync(default); // This hour is counted already, so the provider is not asked.
        lab.Eos.Now += TimeSpan.FromHours(1);
        await Assert.ThrowsAsync<EosException>(() => watch.PollAsync(default));
        Assert.Equal(1, Hours());

        long Hours() => SignOnTable.Of(lab.Eos.Instance.State).Clock.Hours;
    }

    [Theory]
    [InlineData("", "web", "secret")]
    [InlineData("device-client-id = tv, device-client-secret = other", "tv", "other")]
    [InlineData("device-client-id = web", "web", "")]
    public async Task The_device_flow_uses_its_own_client_if_one_is_set(string more, string id, string secret)
    {
        await LogInAsync(Node(more), Node(more));
        Assert.Equal([(id, secret), (id, secret)], _forms.Select(f => ($"{f["client_id"]}", $"{f["client_secret"]}")));
    }

    [Theory]
    [InlineData("client_secret_basic", true, "header header")]
    [InlineData("client_secret_basic client_secret_post", true, "form header form header")]
    [InlineData("client_secret_basic client_secret_post", false, "form form")]
    [InlineData("", true, "form header form header")]
    public async Task The_secret_moves_to_a_header_only_if_needed(string offered, bool needsHeader, string attempts)
    {
        _methods = offered.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        _requiredHeader = needsHeader ? $"Basic {Convert.ToBase64String("tv:a%3Ab%2B%20c"u8)}" : "";
        var node = Node("device-client-id = tv, device-client-secret = \"a:b+ c\"");

        Assert.NotNull(await LogInAsync(node, node));

        var places = _forms.Select(form => form.ContainsKey("client_secret") ? "form" : "header");
        Assert.Equal(attempts, string.Join(' ', places));
    }

    [Fact]
    public async Task Waiting_users_behind_one_address_block_neither_each_other_nor_password_logins()
    {
        _token = new { error = "authorization_pending" };
        var node = Node();
        for (var user = 0; user < 40; user++)
        {
            var code = (string?)(await PostAsync(node, []))["device_code"];
            for (var poll = 0; poll < 4; poll++)
                Assert.Equal("""{"pending":true,"slowDown":false}""", await PollAsync(node, code));
        }

        Assert.True(await node.Throttle.RunAsync(NewContext(), "ann", () => Task.FromResult(true)));
    }

    [Fact]
    public async Task A_client_is_told_to_slow_down_if_the_provider_asks_or_if_it_polls_too_often()
    {
        var node = Node();
        var code = (string?)(await PostAsync(node, []))["device_code"];
        _token = new { error = "slow_down" };

        for (var poll = 0; poll < 100; poll++)
            Assert.Equal("""{"pending":true,"slowDown":true}""", await PollAsync(node, code));

        Assert.InRange(_forms.Count, 2, 50);
    }

    [Fact]
    public async Task A_login_keeps_waiting_while_the_provider_fails_or_is_offline()
    {
        const string pending = """{"pending":true,"slowDown":false}""";
        var node = Node();
        var code = (string?)(await PostAsync(node, []))["device_code"];

        _token = new { error = "temporarily_unavailable" };
        Assert.Equal(pending, await PollAsync(node, code));
        await _provider.StopAsync();
        Assert.Equal(pending, await PollAsync(node, code));
    }

    [Fact]
    public async Task A_device_code_that_no_node_has_issued_is_not_sent_to_the_provider()
    {
        var (status, text) = await SendAsync(Node(), new() { ["deviceCode"] = "forged" });

        Assert.Equal(403, status);
        Assert.Contains("log in again", text);
        Assert.Empty(_forms);
    }

    [Fact]
    public async Task The_error_description_of_the_provider_reaches_the_user()
    {
        _token = new { error = "invalid_client", error_description = "AADSTS7000218: a secret is\r\nmissing" };
        var failure = await Assert.ThrowsAsync<EosException>(() => LogInAsync(Node(), Node()));
        Assert.Contains("'invalid_client': AADSTS7000218: a secret is", failure.Message);
        Assert.DoesNotContain('\n', failure.Message);
    }

    [Theory]
    [InlineData(0, "", "'invalid_grant': the code was used")]
    [InlineData(0, "Basic d2ViOnNlY3JldA==", "'invalid_grant': the code was used")]
    [InlineData(1, "", "started in another browser")]
    public async Task A_browser_may_return_to_any_node_of_the_same_instance(byte key, string header, string error)
    {
        _requiredHeader = header;
        _token = new { error = "invalid_grant", error_description = "the code was used" };
        var start = NewContext();
        await Node().Provider.StartAsync(start, "");
        var state = HttpUtility.ParseQueryString(new Uri(start.Response.Headers.Location!).Query)["state"];
        var callback = NewContext();
        callback.Request.Path = SingleSignOn.CallbackPath;
        callback.Request.QueryString = new($"?code=code&state={state}");
        callback.Request.Headers.Cookie = string.Join(
            "; ",
            start.Response.Headers.SetCookie.Select(c => c!.Split(';')[0])
        );

        var failure = await Assert.ThrowsAsync<EosException>(() => Node(key: key).Provider.FinishAsync(callback));

        // Only a node that has accepted the state and the cookies redeems the code at the provider.
        Assert.Contains(error, failure.Message);
    }

    private static DefaultHttpContext NewContext() =>
        new()
        {
            Connection = { RemoteIpAddress = IPAddress.Loopback },
            Request =
            {
                Method = "GET",
                Scheme = "https",
                Host = new("files.example.org"),
            },
            Response = { Body = new MemoryStream() },
        };

    private static async Task<JsonNode> PostAsync(AccountLogins node, JsonObject request)
    {
        var (status, text) = await SendAsync(node, request);
        Assert.True(status == 200, text);
        return JsonNode.Parse(text)!;
    }

    private static async Task<(int Status, string Text)> SendAsync(AccountLogins node, JsonObject request)
    {
        var http = NewContext();
        var body = Encoding.UTF8.GetBytes(request.ToJsonString());
        http.Request.Method = "POST";
        http.Request.ContentLength = body.Length;
        http.Request.Body = new MemoryStream(body);
        await new LoginEndpoint(node, null).RunAsync(http);
        return (http.Response.StatusCode, Encoding.UTF8.GetString(((MemoryStream)http.Response.Body).ToArray()));
    }

    private static async Task<string> PollAsync(AccountLogins node, string? code) =>
        (await PostAsync(node, new() { ["deviceCode"] = code })).ToJsonString();

    private static async Task<SignOnClaims?> LogInAsync(AccountLogins first, AccountLogins second)
    {
        var code = (string)(await PostAsync(first, []))["device_code"]!;
        return (await second.Provider.PollDeviceAsync(second.Provider.OpenDeviceCode(code)!, default)).Identity;
    }

    private AccountLogins Node(string more = "", byte key = 0)
    {
        var config = ConfigurationFactory.ParseString(
            $"eos.oidc {{ issuer = \"{Issuer}\", client-id = web, client-secret = secret\n{more} }}"
        );
        var oidc = OidcSettings.From(new Settings(config, "eos.oidc"))! with
        {
            SharedKey = () => SHA256.HashData([key]),
        };
        _nodes.Add(new(DataPort.Settings with { Oidc = oidc }, () => null!, NullLogger.Instance));
        return _nodes[^1];
    }

    private async Task<object> AnswerAsync(HttpContext http)
    {
        if (http.Request.HasFormContentType)
            _forms.Add(await http.Request.ReadFormAsync());
        var hasHeader = http.Request.Headers.Authorization == _requiredHeader;
        return http.Request.Path.Value switch
        {
            "/keys" => new { keys = Array.Empty<string>() },
            "/user" => _claims,
            "/token" or "/device" when _requiredHeader.Length > 0 && !hasHeader => new { error = "invalid_client" },
            "/token" => _token,
            "/device" when _requiresPkce && _forms[^1]["code_challenge_method"] != "S256" => new
            {
                error = "invalid_request",
            },
            "/device" => new JsonObject { ["device_code"] = $"code {_forms.Count}", [_urlName] = $"{Issuer}/page" },
            _ => new
            {
                issuer = Issuer,
                jwks_uri = $"{Issuer}/keys",
                authorization_endpoint = $"{Issuer}/auth",
                token_endpoint = $"{Issuer}/token",
                userinfo_endpoint = $"{Issuer}/user",
                device_authorization_endpoint = $"{Issuer}/device",
                token_endpoint_auth_methods_supported = _methods,
            },
        };
    }
}
