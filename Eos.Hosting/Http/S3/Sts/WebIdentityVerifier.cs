using System.Collections.Concurrent;
using Eos.Host.Authentication;
using Eos.Host.XRootD;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Eos.Host.Http;

/// <summary>
/// Verifies the signature and lifetime of web identity tokens. Its caller has matched the issuer, audience and subject
/// with a trust rule, so keys are fetched only from issuers that an administrator has named. Safe for concurrent use.
/// </summary>
internal sealed class WebIdentityVerifier(HttpSettings settings, IClock clock, ILogger log) : IDisposable
{
    private const int MaxTokenLength = 20_000,
        MaxSubjectLength = 1024,
        MaxResponseBytes = 1 << 20;

    private static readonly TimeSpan FetchTimeout = TimeSpan.FromSeconds(10),
        ClockSkew = TimeSpan.FromMinutes(1);

    private static readonly string[] Algorithms = "RS256 RS384 RS512 PS256 PS384 PS512 ES256 ES384 ES512".Split(' ');

    private readonly ConcurrentDictionary<string, Lazy<(HttpClient Http, IssuerKeys Keys)>> _issuers = new();

    /// <summary>Decodes a token without verifying it.</summary>
    /// <exception cref="S3Error">The text is not a token with an issuer and a subject.</exception>
    public static JsonWebToken Parse(string text)
    {
        try
        {
            if (
                text.Length <= MaxTokenLength
                && new JsonWebToken(text)
                    is { IsEncrypted: false, Issuer.Length: > 0, Subject.Length: > 0 and <= MaxSubjectLength } token
            )
                return token;
        }
        catch (Exception error) when (error is ArgumentException or FormatException or SecurityTokenException)
        {
            throw Invalid("the token cannot be decoded");
        }

        throw Invalid($"the token must be a signed JWT of up to {MaxTokenLength} characters, with iss and sub");
    }

    /// <summary>The error is the same for a wrong signature, so that a forged token reveals no rule.</summary>
    public static S3Error Untrusted(JsonWebToken token)
    {
        // A rule for Keycloak's common audience would trust every client, so the error does not suggest it.
        var hasClient = !string.IsNullOrEmpty(token.Azp);
        var audiences = token.Audiences.Where(name => !hasClient || name != TrustRule.KeycloakAudience);
        return Invalid(
            $"no trust rule accepts this token, or its signature is wrong: issuer '{token.Issuer}', audience "
                + $"'{string.Join("', '", audiences)}', {(hasClient ? $"client '{token.Azp}', " : "")}"
                + $"subject '{token.Subject}'; "
                + "a RoleArn with the name of a rule selects only that rule; see 'eos s3 trust ls'"
        );
    }

    /// <param name="keySet">The issuer's keys as JSON, or empty to fetch them.</param>
    /// <exception cref="S3Error">The token is not valid, or the keys cannot be fetched.</exception>
    public async Task VerifyAsync(JsonWebToken token, string keySet, CancellationToken cancel)
    {
#pragma warning disable CA5404 // The trust rule has checked the audience, and the lifetime is checked below.
        var signed = new TokenValidationParameters
        {
            ValidIssuer = token.Issuer,
            ValidAlgorithms = Algorithms,
            IssuerSigningKeys =
                keySet.Length > 0 ? new JsonWebKeySet(keySet).GetSigningKeys() : await FetchKeysAsync(token, cancel),
            ValidateAudience = false,
            ValidateLifetime = false,
        };
#pragma warning restore CA5404
        if (!(await new JsonWebTokenHandler().ValidateTokenAsync(token, signed)).IsValid)
            throw Untrusted(token);

        // A token without an expiry time counts as expired.
        var now = clock.Now.ToDateTimeOffset().UtcDateTime;
        if (token.ValidTo <= now)
            throw new S3Error(400, "ExpiredTokenException", "the web identity token has expired");
        if (token.ValidFrom > now + ClockSkew)
            throw Invalid("the token is not valid yet; check the clocks");
    }

    public void Dispose()
    {
        foreach (var issuer in _issuers.Values)
            issuer.Value.Http.Dispose();
    }

    private static S3Error Invalid(string why) => new(400, "InvalidIdentityToken", why);

    private async Task<IList<SecurityKey>> FetchKeysAsync(JsonWebToken token, CancellationToken cancel)
    {
        try
        {
            var issuer = _issuers.GetOrAdd(token.Issuer, url => new(() => Connect(url)));
            return await issuer.Value.Keys.GetAsync(token.Kid, cancel);
        }
        catch (EosException unreachable) when (unreachable.Why == Errno.TryAgain)
        {
            throw new S3Error(400, "IDPCommunicationError", $"{unreachable.Message}: see the node's log");
        }
    }

    private (HttpClient, IssuerKeys) Connect(string issuer)
    {
        var authorities = new SourceAuthorities(settings.Tls?.TrustedForServers ?? "");
        var handler = DirectHttp.Handler(FetchTimeout);
        handler.UseProxy = !new Uri(issuer).IsLoopback; // As for single sign-on, the issuer may be outside the site.
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, sent, errors) =>
            authorities.IsTrusted(shown, sent, errors);
        var http = new HttpClient(handler) { Timeout = FetchTimeout, MaxResponseContentBufferSize = MaxResponseBytes };
        var lifetimes = settings.Grid ?? GridSettings.From(new Settings(Settings.Reference, "eos.grid"));
        return (http, new IssuerKeys(issuer, lifetimes, http, clock, log));
    }
}
