using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>A stored access key, or the temporary one of a session.</summary>
/// <param name="User">The owner of the key.</param>
/// <param name="Uid">The uid to which the <c>vid</c> rules map the owner.</param>
internal sealed record AccessKey(string Secret, Owner User, uint Uid)
{
    private volatile Derived? _last;

    /// <summary>The limits of the stored key or trust rule.</summary>
    public KeyScope Scope { get; init; } = KeyScope.Unlimited;

    /// <summary>The policies of the scope and of the session, all of which must allow a request.</summary>
    public ImmutableArray<CredentialPolicy> Policies { get; init; } = [];

    /// <summary>The stored key or trust rule that this credential is, or comes from.</summary>
    public SessionOrigin Origin { get; init; } = new("", null, "");

    /// <summary>The name of the session, or null for a stored key.</summary>
    public string? SessionName { get; init; }

    /// <summary>Returns the signing key for a day and region. These seldom change, so the last key is cached.</summary>
    public byte[] GetSigningKey(SignatureV4 signature) =>
        (
            _last is { } last && last.Scope == signature.Scope
                ? last
                : _last = new(signature.Scope, signature.KeyOf(Secret))
        ).Key;

    private sealed record Derived(string Scope, byte[] Key);
}

/// <summary>
/// Looks up and caches access keys and sessions. A deleted key, and each of its sessions, works for up to one more
/// second.
/// </summary>
internal sealed class AccessKeys(S3Dependencies dependencies)
{
    private const int MaxCached = 4096,
        MaxIdLength = 128;

    private static readonly TimeSpan CacheLifetime = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<(string Id, string Token), Cached> _cache = new();

    private sealed record Cached(AccessKey Key, Instant Until);

    /// <param name="headers">The request's headers or form fields, which may have a session token.</param>
    /// <exception cref="S3Error">The key or session does not exist, or has ended.</exception>
    public async ValueTask<AccessKey> FindAsync(
        HttpContext http,
        string id,
        IReadOnlyDictionary<string, string> headers
    )
    {
        // Clients send an empty token when AWS_SESSION_TOKEN is set but empty.
        var token = headers.GetValueOrDefault(SessionToken.Header, "");
        return (await FindCachedAsync(http, id, token))?.Key
            ?? throw new S3Error(403, "InvalidAccessKeyId", "there is no such access key; see 'eos s3 key ls'");
    }

    /// <summary>Returns the owner and limits in a record of <c>s3 trust match</c>, as a key without a secret.</summary>
    public async Task<AccessKey> OfRuleAsync(HttpContext http, AdminRecord rule, string subject)
    {
        var origin = new SessionOrigin(rule["name"]!, subject, SignatureV4.Hash(rule["fingerprint"]!));
        return await CreateAsync(http, rule, origin, $"the trust rule {origin.Name}");
    }

    private static uint Number(AdminRecord record, string key) =>
        uint.Parse(record[key]!, CultureInfo.InvariantCulture);

    /// <summary>Returns null if there is no token, and no stored key has the id.</summary>
    private async ValueTask<Cached?> FindCachedAsync(HttpContext http, string id, string token)
    {
        if (_cache.TryGetValue((id, token), out var known) && dependencies.Clock.Now < known.Until)
            return known;

        var found = await (token.Length == 0 ? ReadKeyAsync(http, id) : ReadSessionAsync(http, id, token));
        if (found is null)
            return null;
        if (_cache.Count >= MaxCached)
            _cache.Clear();
        return _cache[(id, token)] = found;
    }

    private async Task<Cached?> ReadKeyAsync(HttpContext http, string id)
    {
        var until = dependencies.Clock.Now + CacheLifetime;
        if (id.Length is 0 or > MaxIdLength || await ReadAsync(http, "key", ["show", id], []) is not { } stored)
            return null;

        var origin = new SessionOrigin(
            id,
            null,
            SignatureV4.Hash($"{stored["uid"]} {stored["made"]} {stored["secret"]}")
        );
        return new(await CreateAsync(http, stored, origin, "the access key"), until);
    }

    private async Task<Cached?> ReadRuleAsync(HttpContext http, string name, string subject)
    {
        var until = dependencies.Clock.Now + CacheLifetime;
        return await ReadAsync(http, "trust", ["resolve", name], [new("subject", subject)]) is { } rule
            ? new(await OfRuleAsync(http, rule, subject), until)
            : null;
    }

    private async Task<Cached?> ReadSessionAsync(HttpContext http, string id, string token)
    {
        var session = SessionToken.Open(token, dependencies.Settings.SharedKeys());
        if (session is null || session.KeyId != id)
            throw new S3Error(400, "InvalidToken", "the session token is not valid for this access key");
        if (session.Expires <= dependencies.Clock.Now.Seconds)
            throw new S3Error(400, "ExpiredToken", "the session has expired");

        var origin = session.Origin;
        var parent = origin.Subject is { } subject
            ? await ReadRuleAsync(http, origin.Name, subject)
            : await FindCachedAsync(http, origin.Name, "");
        if (parent is null || parent.Key.Origin != origin)
            throw new S3Error(403, "InvalidAccessKeyId", "the session has ended with its key, rule or user");

        var (source, policy) = (parent.Key, session.Policy);
        var key = new AccessKey(session.Secret, source.User, source.Uid)
        {
            Scope = source.Scope,
            Policies =
                policy.Length > 0
                    ? source.Policies.Add(CredentialPolicy.Parse("the session policy", policy))
                    : source.Policies,
            Origin = origin,
            SessionName = session.Name,
        };
        return parent with { Key = key };
    }

    /// <summary>Asks the gateway as the owner, which fails if the owner may not use the instance now.</summary>
    private async Task<AccessKey> CreateAsync(HttpContext http, AdminRecord stored, SessionOrigin origin, string name)
    {
        var user = new Owner(Number(stored, "uid"), Number(stored, "gid"));
        var who = await dependencies
            .ClientFor(http, user)
            .AdministerAsync("whoami", "", [], cancel: http.RequestAborted);
        var scope = KeyScope.Parse((stored["scope"] ?? "").Split(' '));
        if (scope.Expires > 0 && scope.Expires <= dependencies.Clock.Now.Seconds)
            throw new S3Error(403, "InvalidAccessKeyId", $"{name} has expired");
        return new(stored["secret"] ?? "", user, Number(who.Records[0], "uid"))
        {
            Scope = scope,
            Policies = scope.ToPolicies(name),
            Origin = origin,
        };
    }

    private async Task<AdminRecord?> ReadAsync(
        HttpContext http,
        string verb,
        string[] arguments,
        KeyValuePair<string, string>[] options
    )
    {
        try
        {
            var report = await dependencies.RootClient.AdministerAsync(
                "s3",
                verb,
                arguments,
                options,
                http.RequestAborted
            );
            return report.Records.FirstOrDefault();
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            return null;
        }
    }
}
