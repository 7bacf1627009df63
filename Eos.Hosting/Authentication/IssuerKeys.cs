using System.Text.Json;
using Eos.Kernel;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.Tokens;

namespace Eos.Host.Authentication;

/// <summary>
/// Caches the public keys of a token issuer, found through OpenID Connect discovery. Cached keys stay in use during a
/// refresh. Safe for concurrent use.
/// </summary>
internal sealed class IssuerKeys(string issuer, GridSettings settings, HttpClient http, IClock clock, ILogger log)
{
    /// <summary>The min time between fetches, so that tokens with made-up key ids cannot flood the issuer.</summary>
    private static readonly TimeSpan MinFetchInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private IList<SecurityKey> _keys = [];
    private Instant _lastFetch;
    private Instant _lastAttempt;
    private Task _fetching = Task.CompletedTask;

    /// <param name="keyId">The key id in a token. An unknown id triggers a fetch, as the key may be new.</param>
    /// <exception cref="EosException">EAGAIN if the keys have expired and cannot be fetched.</exception>
    public async Task<IList<SecurityKey>> GetAsync(string keyId, CancellationToken cancel)
    {
        Task fetching;
        lock (_lock)
        {
            var isKnown = HasValidKeys && (keyId.Length == 0 || _keys.Any(key => key.KeyId == keyId));
            var isDue = !isKnown || clock.Now - _lastFetch >= settings.KeyRefresh;
            if (isDue && _fetching.IsCompleted && clock.Now - _lastAttempt >= MinFetchInterval)
            {
                _lastAttempt = clock.Now;
                _fetching = FetchAsync();
            }
            if (isKnown)
                return _keys;
            fetching = _fetching;
        }

        await fetching.WaitAsync(cancel);
        lock (_lock)
            return HasValidKeys
                ? _keys
                : throw new EosException(Errno.TryAgain, $"the keys of {issuer} can't be fetched");
    }

    private bool HasValidKeys => clock.Now - _lastFetch < settings.KeyTtl;

    private async Task FetchAsync()
    {
        try
        {
            var keys = new JsonWebKeySet(await http.GetStringAsync(await DiscoverAsync())).GetSigningKeys();
            if (keys.Count == 0)
                throw new JsonException("its key set has no signing key");
            lock (_lock)
            {
                _keys = keys;
                _lastFetch = clock.Now;
            }
        }
        catch (Exception e)
            when (e is HttpRequestException or OperationCanceledException or JsonException or ArgumentException)
        {
            log.LogWarning("the keys of {Issuer} can't be fetched: {Text}", issuer, e.GetBaseException().Message);
        }
    }

    /// <summary>Tries the well-known path after the issuer's path (OpenID Connect), then before it (WLCG).</summary>
    private async Task<Uri> DiscoverAsync()
    {
        const string wellKnown = "/.well-known/openid-configuration";
        var url = new Uri(issuer);
        var path = url.AbsolutePath.TrimEnd('/');
        try
        {
            return await ReadKeysUrlAsync(issuer.TrimEnd('/') + wellKnown);
        }
        catch (Exception e)
            when (path.Length > 0 && e is HttpRequestException { StatusCode: not null } or JsonException)
        {
            return await ReadKeysUrlAsync(url.GetLeftPart(UriPartial.Authority) + wellKnown + path);
        }
    }

    private async Task<Uri> ReadKeysUrlAsync(string configurationUrl)
    {
        var text = await http.GetStringAsync(configurationUrl);
        var page = JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(text) ?? [];
        if ($"{page.GetValueOrDefault("issuer")}" != issuer)
            throw new JsonException("its configuration names a different issuer");
        return
            Uri.TryCreate($"{page.GetValueOrDefault("jwks_uri")}", UriKind.Absolute, out var url)
            && url.Scheme == Uri.UriSchemeHttps
            ? url
            : throw new JsonException("its configuration has no https jwks_uri");
    }
}
