using System.Text.Json;
using Eos.Kernel;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.Tokens;

namespace Eos.Host.Authentication;

/// <summary>
/// The public keys of one issuer, found by OpenID Connect's discovery. Known keys serve while newer ones are fetched.
/// Safe for concurrent use.
/// </summary>
internal sealed class IssuerKeys(string issuer, GridSettings settings, HttpClient http, IClock clock, ILogger log)
{
    /// <summary>Between two fetches, so that tokens with invented keys don't make the node flood the issuer.</summary>
    private static readonly TimeSpan LeastPause = TimeSpan.FromSeconds(10);

    private readonly Lock _looking = new();
    private IList<SecurityKey> _keys = [];
    private Instant _fetched;
    private Instant _tried;
    private Task _fetching = Task.CompletedTask;

    /// <param name="keyId">Of the key that a token names. If it is not known, the issuer may have a new one.</param>
    /// <exception cref="EosException">EAGAIN: the issuer has not answered for too long.</exception>
    public async Task<IList<SecurityKey>> GetAsync(string keyId, CancellationToken cancel)
    {
        Task fetching;
        lock (_looking)
        {
            var isKnown = AreAlive && (keyId.Length == 0 || _keys.Any(key => key.KeyId == keyId));
            var isDue = !isKnown || clock.Now - _fetched >= settings.KeyRefresh;
            if (isDue && _fetching.IsCompleted && clock.Now - _tried >= LeastPause)
            {
                _tried = clock.Now;
                _fetching = FetchAsync();
            }
            if (isKnown)
                return _keys;
            fetching = _fetching;
        }

        await fetching.WaitAsync(cancel);
        lock (_looking)
            return AreAlive ? _keys : throw new EosException(Errno.TryAgain, $"the keys of {issuer} can't be fetched");
    }

    private bool AreAlive => clock.Now - _fetched < settings.KeyLife;

    private async Task FetchAsync()
    {
        try
        {
            var keys = new JsonWebKeySet(await http.GetStringAsync(await DiscoverAsync())).GetSigningKeys();
            if (keys.Count == 0)
                throw new JsonException("its key set has no signing key");
            lock (_looking)
            {
                _keys = keys;
                _fetched = clock.Now;
            }
        }
        catch (Exception e)
            when (e is HttpRequestException or OperationCanceledException or JsonException or ArgumentException)
        {
            log.LogWarning("the keys of {Issuer} can't be fetched: {Text}", issuer, e.GetBaseException().Message);
        }
    }

    /// <summary>OpenID Connect appends the well-known path. WLCG puts it before the issuer's path.</summary>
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
            throw new JsonException("its configuration names another issuer");
        return
            Uri.TryCreate($"{page.GetValueOrDefault("jwks_uri")}", UriKind.Absolute, out var url)
            && url.Scheme == Uri.UriSchemeHttps
            ? url
            : throw new JsonException("its configuration has no jwks_uri with https");
    }
}
