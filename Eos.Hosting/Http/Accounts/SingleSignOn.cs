using System.Net.Http.Json;
using System.Security.Claims;
using System.Text.Json;
using System.Text.Json.Nodes;
using Eos.Admin;
using Eos.Host.XRootD;
using Eos.Kernel;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;

namespace Eos.Host.Http;

/// <summary>
/// Implements OpenID Connect. Browsers use ASP.NET Core's handler with the authorization code flow, and <c>eos
/// login</c> uses <see cref="DeviceLogins"/>.
/// </summary>
internal sealed class SingleSignOn : IDisposable
{
    public const string StartPath = $"{ConsoleEndpoint.Path}/sso",
        CallbackPath = $"{StartPath}/callback";

    public const int MaxResponseBytes = 1 << 20;

    private const string Scheme = "oidc",
        InvitationItem = "invitation",
        IdTokenItem = "oidc-id-token",
        UserInfoItem = "oidc-user-info",
        UserInfoFailureItem = "oidc-user-info-failure";

    private const int MaxDescriptionLength = 300;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    private readonly OidcSettings _settings;
    private readonly ILogger _log;
    private readonly HttpClient _http;
    private readonly ServiceProvider _services;
    private readonly DeviceLogins _devices;
    private volatile IList<SecurityKey> _signingKeys = [];

    public SingleSignOn(HttpSettings settings, ILogger log)
    {
        (_settings, _log) = (settings.Oidc!, log);
        var authorities = new SourceAuthorities(settings.Tls?.TrustedForServers ?? "");
        var sockets = DirectHttp.Handler(Timeout);
        sockets.UseProxy = !new Uri(_settings.Issuer).IsLoopback; // The provider is usually outside the site.
        sockets.SslOptions.RemoteCertificateValidationCallback = (_, shown, sent, errors) =>
            authorities.IsTrusted(shown, sent, errors);

        // A POST is not retried if the provider has just closed a reused connection, so each request gets its own.
        sockets.PooledConnectionLifetime = TimeSpan.Zero;
        var handler = new ClientSecretHandler(sockets, DiscoverAsync);
        _http = new HttpClient(handler) { Timeout = Timeout, MaxResponseContentBufferSize = MaxResponseBytes };
        _devices = new DeviceLogins(_settings, _http, LogUserInfoFailure);
        var services = new ServiceCollection()
            .AddLogging()
            .AddSingleton<Microsoft.Extensions.Configuration.IConfiguration>(
                new Microsoft.Extensions.Configuration.ConfigurationManager()
            );
        services.AddAuthentication().AddOpenIdConnect(Scheme, Configure);
        _services = services.BuildServiceProvider();
    }

    /// <summary>Redirects a browser to the provider. It may return to any node.</summary>
    public Task StartAsync(HttpContext http, string invitation) =>
        RunHandlerAsync(http, handler =>
            handler.ChallengeAsync(new AuthenticationProperties { Items = { [InvitationItem] = invitation } })
        );

    /// <summary>Handles the provider's callback. Fails with EACCES if the sign-on failed.</summary>
    public async Task<(SignOnClaims Identity, string Invitation)> FinishAsync(HttpContext http)
    {
        await RunHandlerAsync(http, handler => handler.HandleRequestAsync());
        if (http.Items[UserInfoFailureItem] is SignOnClaims failed)
            return (failed, "");
        if (http.Items[Scheme] is not TicketReceivedContext { Principal: { } user } ticket)
            throw Failed("the provider's response is not valid");

        var identity = ProviderClaims.IdentityOf(_settings.Issuer, user.FindFirstValue);
        JsonElement[] documents =
        [
            .. new[] { http.Items[UserInfoItem], http.Items[IdTokenItem] }.OfType<JsonElement>(),
        ];
        return (
            ProviderClaims.WithProfile(identity, _settings, documents),
            ticket.Properties!.Items[InvitationItem] ?? ""
        );
    }

    /// <summary>Checks that the provider answers now, which its cached description does not show.</summary>
    /// <exception cref="EosException">ENONET: it does not.</exception>
    public Task ProbeAsync(CancellationToken cancel) =>
        CallProviderAsync(async () =>
        {
            var url = new Uri($"{_settings.Issuer.TrimEnd('/')}/.well-known/openid-configuration");
            var description = await _http.GetFromJsonAsync<JsonElement>(url, cancel);
            return ProviderClaims.TextOf(description, "token_endpoint")
                ?? throw new JsonException("its description has no token endpoint");
        });

    /// <inheritdoc cref="DeviceLogins.StartAsync"/>
    public Task<JsonObject> StartDeviceAsync(CancellationToken cancel) =>
        CallProviderAsync(async () => await _devices.StartAsync(await DiscoverAsync(cancel), cancel));

    /// <inheritdoc cref="DeviceLogins.Open"/>
    public DeviceGrant? OpenDeviceCode(string code) => _devices.Open(code);

    public Task<DevicePoll> PollDeviceAsync(DeviceGrant grant, CancellationToken cancel) =>
        CallProviderAsync(async () => await _devices.PollAsync(await DiscoverAsync(cancel), grant, cancel));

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
            _ when failure?.Data["error"] is string { Length: > 0 } code => DescribeError(
                code,
                $"{failure.Data["error_description"]}"
            ),
            SecurityTokenExpiredException
            or SecurityTokenNotYetValidException
            or SecurityTokenInvalidLifetimeException =>
                "the provider's token has expired or is not valid yet; check the node's clock",
            SecurityTokenInvalidAudienceException => "the provider's token was issued for another client",
            SecurityTokenInvalidIssuerException => "the token was not issued by the configured provider",
            SecurityTokenInvalidSignatureException => "the token is not signed by a key of the provider",
            AuthenticationFailureException or OpenIdConnectProtocolInvalidNonceException =>
                "the login was denied, has expired, or was started in another browser; try again",
            _ => "the identity provider is unreachable or sent an invalid response: see the node's log",
        };

    /// <summary>Words an OAuth error. ASP.NET Core passes a placeholder if the provider sent no description.</summary>
    internal static string DescribeError(string code, string description) =>
        description is "" or "error_description is null"
            ? $"the provider answered with '{code}'"
            : $"the provider answered with '{code}': {string.Concat(description.Take(MaxDescriptionLength))}";

    internal static EosException Failed(string why) =>
        new(Errno.AccessDenied, $"single sign-on failed: {PlainText.OneLine(why)}");

    internal static bool IsRequestFailure(Exception? failure) =>
        failure is HttpRequestException or JsonException or TaskCanceledException { InnerException: TimeoutException };

    private void LogUserInfoFailure(Exception failure) =>
        _log.LogWarning(
            "the UserInfo request to {Issuer} failed, so the person's groups are unknown: {Text}",
            _settings.Issuer,
            failure.GetBaseException().Message
        );

    /// <summary>A failure after the ID token was validated is that of the UserInfo request.</summary>
    private Task HandleFailureAsync(RemoteFailureContext context)
    {
        var items = context.HttpContext.Items;
        if (items[IdTokenItem] is not JsonElement idToken || !IsRequestFailure(context.Failure))
        {
            _log.LogWarning("single sign-on failed: {Text}", PlainText.OneLine(context.Failure?.Message ?? ""));
            throw Failed(Describe(context.Failure));
        }

        LogUserInfoFailure(context.Failure!);
        items[UserInfoFailureItem] = ProviderClaims.WithoutUserInfo(_settings.Issuer, idToken);
        context.HandleResponse();
        return Task.CompletedTask;
    }

    /// <summary>Fetches the keys for each sign-on. The handler's cache is refreshed only by a failure.</summary>
    private async Task FetchSigningKeysAsync(TokenResponseReceivedContext context)
    {
        var cancel = context.HttpContext.RequestAborted;
        var url = new Uri((await DiscoverAsync(cancel)).JwksUri);
        _signingKeys = new JsonWebKeySet(await _http.GetStringAsync(url, cancel)).GetSigningKeys();
    }

    private void Configure(OpenIdConnectOptions options)
    {
        (options.Authority, options.ClientId) = (_settings.Issuer, _settings.ClientId);
        options.ClientSecret = _settings.ClientSecret.Length > 0 ? _settings.ClientSecret : null;
        options.RequireHttpsMetadata = !new Uri(_settings.Issuer).IsLoopback;
        options.Backchannel = _http;
        options.DataProtectionProvider = new InstanceProtector(_settings.SharedKey);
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
        options.TokenValidationParameters.IssuerSigningKeyResolver = (_, _, _, _) => _signingKeys;
        options.Events.OnTokenResponseReceived = FetchSigningKeysAsync;
        options.Events.OnRemoteFailure = HandleFailureAsync;
        options.Events.OnTokenValidated = context =>
        {
            context.HttpContext.Items[IdTokenItem] = ProviderClaims.PayloadOf(context.TokenEndpointResponse?.IdToken);
            return Task.CompletedTask;
        };
        options.Events.OnUserInformationReceived = context =>
        {
            context.HttpContext.Items[UserInfoItem] = context.User.RootElement.Clone();
            return Task.CompletedTask;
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

    private async Task<T> CallProviderAsync<T>(Func<Task<T>> ask)
    {
        try
        {
            return await ask();
        }
        catch (Exception e)
            when (IsRequestFailure(e) || e is InvalidOperationException or OpenIdConnectProtocolException)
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
