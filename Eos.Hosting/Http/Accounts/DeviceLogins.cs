using System.Buffers.Text;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Eos.Admin;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Eos.Host.Http;

/// <summary>The provider's code for a login that waits for the user's confirmation.</summary>
/// <param name="Verifier">The PKCE code verifier, or empty if the login does not use PKCE.</param>
internal sealed record DeviceGrant(string Code, string Verifier);

/// <summary>The result of one poll.</summary>
/// <param name="Identity">Null while the user has not confirmed the login.</param>
/// <param name="SlowDown">Whether the client must poll less often.</param>
internal sealed record DevicePoll(SignOnClaims? Identity, bool SlowDown);

/// <summary>
/// Runs the OAuth device flow (RFC 8628) for <c>eos login</c>, so that the CLI needs no client secret and never holds
/// a provider token. The CLI gets the <see cref="DeviceGrant"/> encrypted, and may present it to any node.
/// </summary>
internal sealed class DeviceLogins(OidcSettings settings, HttpClient http, Action<Exception> logUserInfoFailure)
{
    private const string GrantType = "urn:ietf:params:oauth:grant-type:device_code";

    /// <summary>How long polls of a grant are free of the limit per address. Providers allow up to 30 min.</summary>
    private static readonly TimeSpan GrantLifetime = TimeSpan.FromMinutes(30);

    private readonly ITimeLimitedDataProtector _protector = new InstanceProtector(settings.SharedKey)
        .CreateProtector("device")
        .ToTimeLimitedDataProtector();

    /// <summary>Starts a login and returns the provider's response, with the codes and the URL.</summary>
    public async Task<JsonObject> StartAsync(OpenIdConnectConfiguration provider, CancellationToken cancel)
    {
        var endpoint = provider.DeviceAuthorizationEndpoint
            ?? throw SingleSignOn.Failed("the provider does not support the device flow");
        var form = new Dictionary<string, string> { ["scope"] = string.Join(' ', settings.Scopes) };
        var answer = await PostAsync(endpoint, form, cancel);

        // RFC 8628 has no PKCE, so it is used only with a provider that rejects the plain request, as Keycloak can.
        var verifier = "";
        if ($"{answer["error"]}" == "invalid_request")
        {
            verifier = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(32));
            form["code_challenge"] = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(verifier)));
            form["code_challenge_method"] = "S256";
            answer = await PostAsync(endpoint, form, cancel);
        }

        var code = (string?)answer["device_code"] ?? throw ErrorOf(answer);
        answer["device_code"] = _protector.Protect($"{verifier} {code}", GrantLifetime);
        answer["verification_uri"] ??= (string?)answer["verification_url"]; // Google uses the name from a draft.
        return answer;
    }

    /// <summary>Decrypts a device code. Returns null unless <see cref="StartAsync"/> has recently issued it.</summary>
    public DeviceGrant? Open(string deviceCode)
    {
        try
        {
            var parts = _protector.Unprotect(deviceCode).Split(' ', 2);
            return new(parts[1], parts[0]);
        }
        catch (Exception e) when (e is CryptographicException or FormatException)
        {
            return null;
        }
    }

    public async Task<DevicePoll> PollAsync(
        OpenIdConnectConfiguration provider,
        DeviceGrant grant,
        CancellationToken cancel
    )
    {
        var form = new Dictionary<string, string> { ["grant_type"] = GrantType, ["device_code"] = grant.Code };
        if (grant.Verifier.Length > 0)
            form["code_verifier"] = grant.Verifier;
        JsonObject answer;
        try
        {
            answer = await PostAsync(provider.TokenEndpoint, form, cancel);
        }
        catch (Exception e) when (SingleSignOn.IsRequestFailure(e))
        {
            return new(null, SlowDown: false); // The code is still valid, so the next poll may succeed.
        }

        var error = $"{answer["error"]}";
        if (error is "authorization_pending" or "slow_down" or "temporarily_unavailable" or "server_error")
            return new(null, error == "slow_down");

        var accessToken = (string?)answer["access_token"] ?? throw ErrorOf(answer);
        var idToken = ProviderClaims.PayloadOf(answer["id_token"]?.ToString());
        JsonElement claims;
        try
        {
            claims = await ReadUserInfoAsync(provider, accessToken, cancel);
        }
        catch (Exception e) when (SingleSignOn.IsRequestFailure(e))
        {
            logUserInfoFailure(e);
            return ProviderClaims.TextOf(idToken, "sub") is null
                ? throw SignOnRules.UserInfoFailed.ToException()
                : new(ProviderClaims.WithoutUserInfo(settings.Issuer, idToken), SlowDown: false);
        }

        var identity = ProviderClaims.IdentityOf(settings.Issuer, name => ProviderClaims.TextOf(claims, name));
        return new(ProviderClaims.WithProfile(identity, settings, claims, idToken), SlowDown: false);
    }

    /// <summary>A provider that signs its UserInfo responses sends them as a token instead of JSON.</summary>
    private async Task<JsonElement> ReadUserInfoAsync(
        OpenIdConnectConfiguration provider,
        string accessToken,
        CancellationToken cancel
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, provider.UserInfoEndpoint);
        request.Headers.Authorization = new("Bearer", accessToken);
        using var response = await http.SendAsync(request, cancel);
        var content = response.EnsureSuccessStatusCode().Content;
        return "application/jwt".Equals(content.Headers.ContentType?.MediaType, StringComparison.OrdinalIgnoreCase)
            ? ProviderClaims.PayloadOf((await content.ReadAsStringAsync(cancel)).Trim())
            : await content.ReadFromJsonAsync<JsonElement>(cancel);
    }

    private static Kernel.EosException ErrorOf(JsonObject answer) =>
        SingleSignOn.Failed(
            SingleSignOn.DescribeError($"{answer["error"] ?? answer["error_code"]}", $"{answer["error_description"]}")
        );

    private async Task<JsonObject> PostAsync(string endpoint, Dictionary<string, string> form, CancellationToken cancel)
    {
        form["client_id"] = settings.DeviceClientId;
        if (settings.DeviceClientSecret.Length > 0)
            form["client_secret"] = settings.DeviceClientSecret;
        using var body = new FormUrlEncodedContent(form);
        using var response = await http.PostAsync(new Uri(endpoint), body, cancel);
        return await response.Content.ReadFromJsonAsync<JsonObject>(cancel) ?? [];
    }
}
