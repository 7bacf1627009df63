using System.Collections.Concurrent;
using System.Globalization;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <param name="User">The owner of the key.</param>
/// <param name="Uid">The uid to which the <c>vid</c> rules map the owner.</param>
internal sealed record AccessKey(string Secret, Owner User, uint Uid)
{
    private volatile Derived? _last;

    public KeyScope Scope { get; init; } = KeyScope.Unlimited;

    /// <summary>Returns the signing key for a day and region. These seldom change, so the last key is cached.</summary>
    public byte[] GetSigningKey(SignatureV4 signature) =>
        (
            _last is { } last && last.Scope == signature.Scope
                ? last
                : _last = new(signature.Scope, signature.KeyOf(Secret))
        ).Key;

    private sealed record Derived(string Scope, byte[] Key);
}

/// <summary>Looks up and caches access keys. A deleted key works for up to one more second.</summary>
internal sealed class AccessKeys(S3Dependencies dependencies)
{
    private const int MaxCached = 4096,
        MaxIdLength = 128;

    private static readonly TimeSpan CacheLifetime = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, (AccessKey Key, Instant Until)> _cache = new();

    /// <exception cref="S3Error">The key does not exist or has expired.</exception>
    public async ValueTask<AccessKey> FindAsync(HttpContext http, string id)
    {
        var now = dependencies.Clock.Now;
        if (_cache.TryGetValue(id, out var known) && now < known.Until)
            return known.Key;
        var stored = (id.Length is > 0 and <= MaxIdLength ? await ReadAsync(id, http.RequestAborted) : null)
            ?? throw new S3Error(403, "InvalidAccessKeyId", "there is no such access key; see 'eos s3 key ls'");
        var user = new Owner(Number(stored, "uid"), Number(stored, "gid"));
        var who = await dependencies
            .ClientFor(http, user)
            .AdministerAsync("whoami", "", [], cancel: http.RequestAborted);
        var key = new AccessKey(Text(stored, "secret"), user, Number(who.Records[0], "uid"))
        {
            Scope = KeyScope.Parse((stored["scope"] ?? "").Split(' ')),
        };
        if (key.Scope.Expires > 0 && key.Scope.Expires <= now.Seconds)
            throw new S3Error(403, "InvalidAccessKeyId", "the access key has expired");
        if (_cache.Count >= MaxCached)
            _cache.Clear();
        _cache[id] = (key, now + CacheLifetime);
        return key;
    }

    private static string Text(AdminRecord record, string key) => record.Pairs.First(pair => pair.Key == key).Value;

    private static uint Number(AdminRecord record, string key) =>
        uint.Parse(Text(record, key), CultureInfo.InvariantCulture);

    private async Task<AdminRecord?> ReadAsync(string id, CancellationToken cancel)
    {
        try
        {
            return (await dependencies.RootClient.AdministerAsync("s3", "key", ["show", id], cancel: cancel)).Records[
                0
            ];
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            return null;
        }
    }
}
