using Akka.Configuration;

namespace Eos.Host.Http;

/// <summary>The <c>eos.oidc</c> settings.</summary>
internal sealed record OidcSettings(string Issuer, string ClientId, string ClientSecret, IReadOnlyList<string> Scopes)
{
    /// <summary>The client for the device flow, which some providers register separately.</summary>
    public string DeviceClientId { get; private init; } = ClientId;

    public string DeviceClientSecret { get; private init; } = ClientSecret;

    /// <summary>The name of the claim that lists a person's groups.</summary>
    public string GroupsClaim { get; private init; } = "";

    /// <summary>Returns a key that all nodes share. The node sets it before it opens its ports.</summary>
    public Func<byte[]> SharedKey { get; init; } = () => throw new InvalidOperationException("no key is set");

    /// <summary>Reads the settings. Returns null if single sign-on is not configured.</summary>
    /// <exception cref="ConfigurationException">A value is missing or invalid.</exception>
    public static OidcSettings? From(Kernel.Settings s)
    {
        var settings = new OidcSettings(
            s.Text("issuer"),
            s.Text("client-id"),
            s.Text("client-secret"),
            s.Texts("scopes")
        )
        {
            GroupsClaim = s.Text("groups-claim"),
        };
        var deviceId = s.Text("device-client-id");
        var deviceSecret = s.Text("device-client-secret");
        if (deviceId.Length > 0)
            settings = settings with { DeviceClientId = deviceId, DeviceClientSecret = deviceSecret };
        else if (deviceSecret.Length > 0)
            throw new ConfigurationException("eos.oidc.device-client-secret needs eos.oidc.device-client-id");
        if (settings.Issuer.Length == 0)
            return null;
        if (
            !Uri.TryCreate(settings.Issuer, UriKind.Absolute, out var url)
            || url is not ({ Scheme: "https" } or { Scheme: "http", IsLoopback: true })
        )
            throw s.Invalid("issuer", "a URL with https://", settings.Issuer);
        return settings.ClientId.Length > 0
            ? settings
            : throw new ConfigurationException("eos.oidc.issuer needs eos.oidc.client-id");
    }
}
