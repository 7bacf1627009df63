using System.Net;
using Akka.Configuration;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Host.XRootD;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.Http;

/// <summary>Holds the settings of the HTTP endpoints, from `eos.http`. Sizes are in bytes.</summary>
/// <param name="Bind">The address on which both ports listen.</param>
/// <param name="MgmPort">The namespace port, or 0 for any free port.</param>
/// <param name="FstPort">The data port, or 0 for any free port.</param>
/// <param name="BlockSize">The maximum size of one read or write on a socket or disk.</param>
/// <param name="VerifyFirst">The size up to which files are verified before their first byte is sent.</param>
/// <param name="MinRate">
/// The rate per second below which a client is disconnected, after a five-second grace period.
/// </param>
/// <param name="GatewayTimeout">The maximum time that a request waits for the namespace.</param>
/// <param name="PeerTimeout">The maximum time that another data port may be idle during a transfer.</param>
/// <param name="CommitTimeout">The maximum time that an upload waits for the directory's response.</param>
/// <param name="ClientTimeout">The maximum time that the server waits for a client to send or receive a byte.</param>
/// <param name="Burst">The time by which a rate-limited transfer may run ahead of its limit.</param>
public sealed record HttpSettings(
    string Bind,
    int MgmPort,
    int FstPort,
    int BlockSize,
    long VerifyFirst,
    double MinRate,
    TimeSpan GatewayTimeout,
    TimeSpan PeerTimeout,
    TimeSpan CommitTimeout,
    TimeSpan ClientTimeout,
    TimeSpan Burst
)
{
    internal const string OwnAuthorityKey = "eos.http.ssl.own-authority";

    /// <summary>The TLS settings of the namespace, or null if TLS is off.</summary>
    public HttpTlsSettings? Tls { get; init; }

    /// <summary>The time to wait for a stripe before it is reconstructed from the others.</summary>
    public required TimeSpan StripePatience { get; init; }

    /// <summary>Whether the data ports transfer file contents only over TLS.</summary>
    internal bool EncryptsContents { get; init; }

    /// <summary>Whether console logins from other machines require TLS.</summary>
    internal bool ConsoleNeedsTls { get; init; } = true;

    /// <summary>Whether the namespace's TLS ports serve <c>/metrics</c>.</summary>
    internal bool ServesMetricsOverTls { get; init; } = true;

    /// <summary>Whether a port that is in use is replaced by a free one, for all protocols.</summary>
    internal bool HasPortFallback { get; init; }

    /// <summary>Whether the instance is its own certificate authority.</summary>
    internal bool HasOwnAuthority { get; init; }

    /// <summary>Whether TLS is on only because the data folder has an authority, and no setting asks for it.</summary>
    internal bool IsTlsOptional { get; init; }

    /// <summary>Whether a connection from the address that it was made to comes from this machine.</summary>
    internal bool IsOwnAddressLocal { get; init; } = true;

    /// <summary>The reverse proxies whose forwarding headers are trusted.</summary>
    internal IReadOnlyList<IPNetwork> TrustedProxies { get; init; } = [];

    /// <summary>Decides about traffic without TLS and about third-party copies.</summary>
    internal NetworkGuard Network { get; init; } = new();

    /// <summary>Whether the ports listen on an address that other machines can reach.</summary>
    internal bool IsExposed => !IPAddress.IsLoopback(IPAddress.Parse(Bind));

    /// <summary>Whether no client is redirected to a data port.</summary>
    internal bool RelaysContents { get; init; }

    /// <summary>The public URL of the namespace port, or null for the node's own host and port.</summary>
    internal Uri? PublicUrl { get; init; }

    /// <summary>The single sign-on settings, or null if it is off.</summary>
    internal OidcSettings? Oidc { get; init; }

    /// <summary>The user and group names, shared by all ports.</summary>
    internal OwnerNames Names { get; init; } = new();

    /// <summary>Whether the redirecting namespace ports are open.</summary>
    internal bool ServesHttp { get; init; } = true;

    /// <summary>The WebDAV settings, or null if its ports are closed.</summary>
    internal DavSettings? Dav { get; init; }

    /// <summary>The grid settings, or null if external tokens and VOMS attributes are not accepted.</summary>
    internal GridSettings? Grid { get; init; }

    /// <summary>The settings for HTTP third-party copies, or null if they are off.</summary>
    internal CopySettings? Copies { get; init; }

    /// <summary>The S3 settings, or null if its ports are closed.</summary>
    internal S3Settings? S3 { get; init; }

    /// <summary>The max number of bytes that a transfer buffers.</summary>
    internal long BufferSize => Math.Max(1 << 20, 4L * BlockSize);

    /// <summary>The budget to which connections are charged.</summary>
    internal ConnectionBudget Connections { get; init; } = ConnectionBudget.ProcessWide;

    /// <summary>The settings that apply to data transfers over any protocol.</summary>
    internal TransferSettings Transfers =>
        new(BlockSize, VerifyFirst, PeerTimeout, CommitTimeout, ClientTimeout, Burst)
        {
            StripePatience = StripePatience,
        };

    /// <summary>Reads <c>eos.http</c>. Throws <see cref="ConfigurationException"/> for invalid values.</summary>
    public static HttpSettings From(Settings s)
    {
        var tls = HttpTlsSettings.From(s.Section("ssl"));
        var isAutomatic = s.Flag("ssl.automatic");
        var isEnabled = s.Flag("enable-ssl") || isAutomatic;
        var hasAuthority = s.Flag("ssl.own-authority");
        var settings = new HttpSettings(
            s.Text("bind"),
            s.Port("mgm-port"),
            s.Port("fst-port"),
            (int)s.Bytes("block-size", 4 << 10, 4 << 20),
            s.Bytes("verify-first"),
            s.Bytes("min-rate"),
            s.Duration("gateway-timeout"),
            s.Duration("peer-timeout", TimeSpan.FromSeconds(1)),
            s.Duration("commit-timeout"),
            s.Duration("client-timeout", TimeSpan.FromSeconds(1)),
            s.Duration("burst", TimeSpan.FromMilliseconds(1))
        )
        {
            Tls = isEnabled || hasAuthority ? tls : null,
            EncryptsContents = s.Flag("encrypt-contents") || isAutomatic,
            HasOwnAuthority = isAutomatic || hasAuthority,
            IsTlsOptional = hasAuthority && !isEnabled,
            IsOwnAddressLocal = s.Flag("own-address-is-local"),
            HasPortFallback = s.Flag("port-fallback"),
            TrustedProxies =
            [
                .. s.Texts("trusted-proxies")
                    .Select(text =>
                        NetworkText.Parse(text)
                        ?? throw new ConfigurationException(
                            $"eos.http.trusted-proxies must have addresses or networks like 10.1.0.0/16, "
                                + $"but has '{text}'"
                        )
                    ),
            ],
            RelaysContents = s.Flag("relay-contents"),
            PublicUrl = ParseUrl(s.Text("public-url"), "eos.http.public-url"),
            ConsoleNeedsTls = s.Flag("console-needs-tls"),
            ServesMetricsOverTls = s.Flag("metrics-over-tls"),
            StripePatience = s.Duration("stripe-timeout", TimeSpan.FromMilliseconds(1)),
        };
        if (!IPAddress.TryParse(settings.Bind, out _))
            throw s.Invalid("bind", "an IP address such as 0.0.0.0 or ::", settings.Bind);
        return settings;
    }

    /// <summary>Parses a public URL. Returns null for an empty text.</summary>
    /// <param name="source">The setting or variable that an error names.</param>
    internal static Uri? ParseUrl(string text, string source) =>
        text.Length == 0 ? null
        : Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", PathAndQuery: "/" }
            ? url
        : throw new ConfigurationException($"{source} must be https://HOST[:PORT] without a path, but is '{text}'");
}
