using System.Net.Http.Json;
using System.Security.Claims;
using System.Text.Json;
using System.Text.Json.Nodes;
using Eos.Host.Authentication;
using Eos.Host.XRootD;
using Eos.Kernel;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;

namespace Eos.Host.Http;

/// <summary>A user authenticated by the identity provider.</summary>
/// <param name="Subject"><c>ISSUER#SUBJECT</c>.</param>
/// <param name="VerifiedEmail">Empty if the provider has not verified an address.</param>
internal sealed record ExternalIdentity(string Subject, string VerifiedEmail);

/// <summary>
/// Implements OpenID Connect. Browsers use ASP.NET Core's handler with the authorization code flow. For <c>eos
/// login</c> the node runs the device flow, so the CLI needs no client secret and never holds a provider token.
/// </summary>
internal sealed class SingleSignOn : IDisposable
{
    public const string StartPath = $"{ConsoleEndpoint.Path}/sso",
        CallbackPath = $"{StartPath}/callback";

    private const string Scheme = "oidc",
        InvitationItem = "invitation";

    private const int MaxResponseBytes = 1 << 20;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    private readonly OidcSettings _settings;
    private readonly ILogger _log;
    private readonly HttpClient _http;
    private readonly ServiceProvider _services;

    public SingleSignOn(HttpSettings settings, ILogger log)
    {
        (_settings, _log) = (settings.Oidc!, log);
        var authorities = new SourceAuthorities(settings.Tls?.TrustedForServers ?? "");
        var handler = DirectHttp.Handler(Timeout);
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, sent, errors) =>
            authorities.IsTrusted(shown, sent, errors);
        _http = new HttpClient(handler) { Timeout = Timeout, MaxResponseContentBufferSize = MaxResponseBytes };
        var services = new ServiceCollection()
            .AddLogging()
            .AddSingleton<Microsoft.Extensions.Configuration.IConfiguration>(
                new Microsoft.Extensions.Configuration.ConfigurationManager()
            );
        services.AddAuthentication().AddOpenIdConnect(Scheme, Configure);
        _services = services.BuildServiceProvider();
    }

    /// <summary>
    /// Redirects a browser to the provider. It must return to this node; no other can decrypt its state.
    /// </summary>
    public Task StartAsync(HttpContext http, string invitation) =>
        RunHandlerAsync(http, handler =>
            handler.ChallengeAsync(new AuthenticationProperties { Items = { [InvitationItem] = invitation } })
        );

    /// <summary>Handles the provider's callback. Fails with EACCES if the sign-on failed.</summary>
    public async Task<(ExternalIdentity Identity, string Invitation)> FinishAsync(HttpContext http)
    {
        await RunHandlerAsync(http, handler => handler.HandleRequestAsync());
        return http.Items[Scheme] is TicketReceivedContext { Principal: { } user } ticket
            ? (IdentityOf(user.FindFirstValue), ticket.Properties!.Items[InvitationItem] ?? "")
            : throw Failed("the provider's response is not valid");
    }

    /// <summary>Starts the device flow and returns the provider's response, with the codes and URL.</summary>
    public Task<JsonObject> StartDeviceAsync(CancellationToken cancel) =>
        CallProviderAsync(async () =>
        {
            var endpoint = (await DiscoverAsync(cancel)).DeviceAuthorizationEndpoint
                ?? throw Failed("the provider does not support the device flow");
            var answer = await PostAsync(endpoint, [new("scope", string.Join(' ', _settings.Scopes))], cancel);
            return answer["device_code"] is null ? throw Failed($"{answer["error"]}") : answer;
        });

    /// <summary>Polls the device flow. Returns null if the user has not approved the login yet.</summary>
    public Task<ExternalIdentity?> PollDeviceAsync(string code, CancellationToken cancel) =>
        CallProviderAsync(async () =>
        {
            var provider = await DiscoverAsync(cancel);
            var answer = await PostAsync(
                provider.TokenEndpoint,
                [new("grant_type", "urn:ietf:params:oauth:grant-type:device_code"), new("device_code", code)],
                cancel
            );
            if ($"{answer["error"]}" is "authorization_pending" or "slow_down")
                return null;
            using var request = new HttpRequestMessage(HttpMethod.Get, provider.UserInfoEndpoint);
            request.Headers.Authorization = new(
                "Bearer",
                (string?)answer["access_token"] ?? throw Failed($"{answer["error"]}")
            );
            using var response = await _http.SendAsync(request, cancel);
            var claims = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonObject>(cancel);
            return IdentityOf(name => claims?[name]?.ToString());
        });

    public void Dispose()
    {
        _services.Dispose();
        _http.Dispose();
    }

    /// <summary>Words a failure of the handler for users. Its own text is for developers, and is only logged.</summary>
    internal static string Describe(Exception? failure) =>
        failure switch
        {
            EosException => failure.Message,
            _ when failure?.Data["error"] is string { Length: > 0 } code => $"the provider answered with '{code}'",
            SecurityTokenExpiredException
            or SecurityTokenNotYetValidException
            or SecurityTokenInvalidLifetimeException =>
                "the provider's token has expired or is not valid yet; check the node's clock",
            SecurityTokenInvalidAudienceException => "the provider's token was issued for another client",
            SecurityTokenInvalidIssuerException => "the token was not issued by the configured provider",
            SecurityTokenInvalidSignatureException => "the token is not signed by a key of the provider",
            AuthenticationFailureException or OpenIdConnectProtocolInvalidNonceException =>
                "the login was denied, has expired, or was started in another browser or on another node; try again",
            _ => "the identity provider is unreachable or sent an invalid response: see the node's log",
        };

    private static EosException Failed(string why) =>
        new(Errno.AccessDenied, $"single sign-on failed: {PlainText.OneLine(why)}");

    private ExternalIdentity IdentityOf(Func<string, string?> claim) =>
        claim("sub") is { Length: > 0 and <= 255 } subject
            ? new(
                $"{_settings.Issuer}#{subject}",
                bool.TryParse(claim("email_verified"), out var isVerified) && isVerified ? claim("email") ?? "" : ""
            )
            : throw Failed("the provider did not return a valid subject");

    private void Configure(OpenIdConnectOptions options)
    {
        (options.Authority, options.ClientId) = (_settings.Issuer, _settings.ClientId);
        options.ClientSecret = _settings.ClientSecret.Length > 0 ? _settings.ClientSecret : null;
        options.RequireHttpsMetadata = !new Uri(_settings.Issuer).IsLoopback;
        options.Backchannel = _http;
        options.DataProtectionProvider = new EphemeralDataProtectionProvider();
        (options.CallbackPath, options.SignInScheme) = (CallbackPath, ConsoleLogins.App);
        (options.ResponseType, options.ResponseMode) = (
            OpenIdConnectResponseType.Code,
            OpenIdConnectResponseMode.Query
        );
        (options.GetClaimsFromUserInfoEndpoint, options.MapInboundClaims) = (true, false);
        options.ClaimActions.MapUniqueJsonKey("email_verified", "email_verified");
        options.Scope.Clear();
        foreach (var scope in _settings.Scopes)
            options.Scope.Add(scope);
        foreach (var cookie in new[] { options.CorrelationCookie, options.NonceCookie })
            (cookie.SameSite, cookie.SecurePolicy) = (SameSiteMode.Lax, CookieSecurePolicy.SameAsRequest);
        options.Events.OnRemoteFailure = context =>
        {
            _log.LogWarning("single sign-on failed: {Text}", PlainText.OneLine(context.Failure?.Message ?? ""));
            throw Failed(Describe(context.Failure));
        };
        options.Events.OnTicketReceived = context =>
        {
            context.HttpContext.Items[Scheme] = context;
            context.HandleResponse();
            return Task.CompletedTask;
        };
    }

    private Task<bool> RunHandlerAsync(HttpContext http, Func<IAuthenticationRequestHandler, Task> run) =>
        CallProviderAsync(async () =>
        {
            await using var scope = _services.CreateAsyncScope();
            http.RequestServices = scope.ServiceProvider;
            var handlers = scope.ServiceProvider.GetRequiredService<IAuthenticationHandlerProvider>();
            await run((IAuthenticationRequestHandler)(await handlers.GetHandlerAsync(http, Scheme))!);
            return true;
        });

    private Task<OpenIdConnectConfiguration> DiscoverAsync(CancellationToken cancel) =>
        _services
            .GetRequiredService<IOptionsMonitor<OpenIdConnectOptions>>()
            .Get(Scheme)
            .ConfigurationManager!.GetConfigurationAsync(cancel);

    private async Task<JsonObject> PostAsync(
        string endpoint,
        List<KeyValuePair<string, string>> form,
        CancellationToken cancel
    )
    {
        form.Add(new("client_id", _settings.ClientId));
        if (_settings.ClientSecret.Length > 0)
            form.Add(new("client_secret", _settings.ClientSecret));
        using var body = new FormUrlEncodedContent(form);
        using var response = await _http.PostAsync(new Uri(endpoint), body, cancel);
        return await response.Content.ReadFromJsonAsync<JsonObject>(cancel) ?? [];
    }

    private async Task<T> CallProviderAsync<T>(Func<Task<T>> ask)
    {
        try
        {
            return await ask();
        }
        catch (Exception e)
            when (e
                    is HttpRequestException
                        or JsonException
                        or InvalidOperationException
                        or OpenIdConnectProtocolException
                        or TaskCanceledException { InnerException: TimeoutException }
            )
        {
            _log.LogWarning(
                "a request to the identity provider {Issuer} failed: {Text}",
                _settings.Issuer,
                e.GetBaseException().Message
            );
            throw new EosException(
                Errno.NoNetwork,
                "the identity provider is unreachable or sent an invalid response: see the node's log"
            );
        }
    }
}
