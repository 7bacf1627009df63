using System.Net;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Eos.Host.Http;

/// <summary>The HTTP ports that serve a node's namespace: plain and TLS, redirecting and relaying.</summary>
internal sealed class NamespacePorts
{
    private const int DefaultTlsPort = 8443;

    private readonly DavSettings? _dav;

    public NamespacePorts(HttpSettings settings, ServerCertificate? certificate, CertificateUsers? users)
    {
        var address = IPAddress.Parse(settings.Bind);
        _dav = settings.Dav;
        Plain = settings.ServesHttp
            ? new HttpPort(new DefaultEndPoint(address, settings.MgmPort, "eos.http.mgm-port"))
            : null;
        Dav = _dav is null ? null : CreatePlainPort(settings, _dav.EndPoint);
        S3 = settings.S3 is null ? null : CreatePlainPort(settings, settings.S3.GetEndPoint);
        if (settings.Tls is not { } tls)
            return;

        var options = HttpTls.CreateOptions(certificate!, users);

        // A port that the user has not asked for must not keep the node from starting.
        int? replaceablePort = settings.IsTlsOptional ? DefaultTlsPort : null;
        Secure = settings.ServesHttp
            ? new HttpPort(new DefaultEndPoint(address, tls.Port, "eos.http.ssl.port", replaceablePort), Encrypt)
            : null;
        SecureDav = _dav is null ? null : new HttpPort(_dav.TlsEndPoint(address), Encrypt);
        SecureS3 = settings.S3 is null ? null : new HttpPort(settings.S3.GetSecureEndPoint(address), Encrypt);

        void Encrypt(ListenOptions listen)
        {
            listen.Use(next => connection => HttpConnections.DropUnreadableAsync(connection, next));
            HttpTls.Encrypt(listen, options);
            listen.Use(next => connection => HttpConnections.IdentifyAsync(connection, next));
        }
    }

    public HttpPort? Plain { get; }

    public HttpPort? Secure { get; }

    public HttpPort? Dav { get; }

    public HttpPort? SecureDav { get; }

    public HttpPort? S3 { get; }

    public HttpPort? SecureS3 { get; }

    /// <summary>All ports. Those that can fall back to a free port are last, so they cannot take a fixed one.</summary>
    public IReadOnlyList<HttpPort> All => [.. new[] { Plain, Secure, Dav, SecureDav, S3, SecureS3 }.OfType<HttpPort>()];

    public bool IsS3(HttpContext http) => IsAt(http, S3, SecureS3);

    /// <summary>Checks whether a request arrived at a port that transfers file contents itself.</summary>
    public bool IsDav(HttpContext http) => _dav is not null && (_dav.IsAtHttpPorts || IsAt(http, Dav, SecureDav));

    /// <summary>Checks whether a request is for one of the pages that need no TLS.</summary>
    public bool IsPublic(HttpContext http) =>
        !IsS3(http) && RequestPath.Read(http) is "/health" or "/metrics" or "/join" or LoginEndpoint.AuthorityPath;

    /// <summary>Keeps a port without TLS on loopback, unless a proxy or a single bind address needs it.</summary>
    private static HttpPort CreatePlainPort(HttpSettings settings, Func<IPAddress, DefaultEndPoint> endPointAt)
    {
        var address = IPAddress.Parse(settings.Bind);
        var isWildcard = address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);
        return isWildcard && settings.Network.EnforcesTls && settings.TrustedProxies.Count == 0
            ? new HttpPort(new PlainEndPoint(endPointAt(IPAddress.Loopback), address))
            : new HttpPort(endPointAt(address));
    }

    /// <summary>Compares port numbers, not the scheme, because a proxy may have terminated TLS.</summary>
    private static bool IsAt(HttpContext http, HttpPort? plain, HttpPort? secure) =>
        http.Connection.LocalPort == plain?.Number || http.Connection.LocalPort == secure?.Number;
}
