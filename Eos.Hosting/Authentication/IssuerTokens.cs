using System.Net.Security;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Eos.Host.Authentication;

/// <summary>
/// Verifies WLCG tokens and SciTokens. Keys are fetched only from configured issuers. The gateway decides what the
/// claims allow.
/// </summary>
internal sealed class IssuerTokens : IDisposable
{
    private const int MaxTokenLength = 8192;
    private const int MaxResponseSize = 1 << 20;

    private static readonly TimeSpan FetchTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(1);
    private static readonly string[] Algorithms = ["RS256", "RS384", "RS512", "ES256", "ES384", "ES512"];

    private readonly JsonWebTokenHandler _handler = new();
    private readonly Dictionary<string, (string Directory, IssuerKeys Keys)> _issuers;
    private readonly IReadOnlyList<string> _audiences;
    private readonly HttpClient _http;
    private readonly IClock _clock;

    /// <param name="trust">Validates the TLS certificates of the issuers' servers.</param>
    public IssuerTokens(GridSettings settings, RemoteCertificateValidationCallback trust, IClock clock, ILogger log)
    {
        var handler = DirectHttp.Handler(FetchTimeout);
        handler.SslOptions.RemoteCertificateValidationCallback = trust;
        _http = new HttpClient(handler) { Timeout = FetchTimeout, MaxResponseContentBufferSize = MaxResponseSize };
        _clock = clock;
        _audiences = settings.Audiences;
        _issuers = settings.Issuers.ToDictionary(
            issuer => issuer.Url,
            issuer => (issuer.Directory, new IssuerKeys(issuer.Url, settings, _http, clock, log))
        );
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Checks whether a token names a configured issuer, without verifying the token.</summary>
    public bool HasKnownIssuer(string text) => Parse(text) is { } token && _issuers.ContainsKey(token.Issuer);

    /// <exception cref="EosException">EINVAL, EACCES, EKEYEXPIRED; EAGAIN if keys are unavailable.</exception>
    public async Task<ClientIdentity> VerifyAsync(string text, CancellationToken cancel)
    {
        var token = Parse(text) ?? throw Rejected(Errno.Invalid, "the token can't be decoded");
        if (!_issuers.TryGetValue(token.Issuer, out var issuer))
            throw Denied("its issuer is not in eos.grid.issuers");
        var signed = new TokenValidationParameters
        {
            ValidIssuer = token.Issuer,
            ValidAudiences = _audiences,
            ValidAlgorithms = Algorithms,
            IssuerSigningKeys = await issuer.Keys.GetAsync(token.Kid, cancel),
            LifetimeValidator = (start, end, _, _) => IsValidNow(start, end),
        };
        var result = await _handler.ValidateTokenAsync(token, signed);
        if (!result.IsValid)
            throw ToEosException(result.Exception);
        if (!IsKnownVersion(token))
            throw Denied("its version is not supported");

        var groups = token.Claims.Where(claim => claim.Type == "wlcg.groups").Select(claim => claim.Value);
        var scopes = token.Claims.Where(claim => claim.Type == "scope").Select(claim => claim.Value);
        var endorsement = new Endorsement(string.Join('\n', groups.Where(group => !group.Contains('\n'))))
        {
            Issuer = token.Issuer,
            Directory = issuer.Directory,
            Scope = string.Join(' ', scopes),
        };
        return endorsement.HasScopeWithoutPath
            ? throw Denied("one of its storage scopes has no path")
            : new ClientIdentity(Proof.Issuer, token.Subject) { Endorsement = endorsement, ExpiresAt = token.ValidTo };
    }

    private bool IsValidNow(DateTime? start, DateTime? end)
    {
        var now = _clock.Now.ToDateTimeOffset().UtcDateTime;
        return now < end && !(now + ClockSkew < start);
    }

    private static bool IsKnownVersion(JsonWebToken token) =>
        token.TryGetClaim("wlcg.ver", out var version)
            ? version.Value.StartsWith("1.", StringComparison.Ordinal)
            : !token.TryGetClaim("ver", out version) || version.Value is "scitoken:2.0" or "scitokens:2.0";

    private static JsonWebToken? Parse(string text)
    {
        try
        {
            return text.Length <= MaxTokenLength && new JsonWebToken(text) is { IsEncrypted: false } token
                ? token
                : null;
        }
        catch (Exception e) when (e is ArgumentException or FormatException or SecurityTokenException)
        {
            return null;
        }
    }

    private static EosException ToEosException(Exception failure) =>
        failure switch
        {
            SecurityTokenInvalidLifetimeException => Rejected(
                Errno.KeyExpired,
                "the token has expired, or is not valid yet"
            ),
            SecurityTokenInvalidAudienceException => Denied("its audience is not in eos.grid.audiences"),
            _ => Denied("it is not signed by a key of its issuer"),
        };

    private static EosException Denied(string why) => Rejected(Errno.AccessDenied, $"the token was rejected: {why}");

    private static EosException Rejected(Errno why, string text) => new(why, text) { RejectsCredentials = true };
}
