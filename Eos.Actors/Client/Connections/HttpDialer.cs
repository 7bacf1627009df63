using System.Collections.ObjectModel;
using System.Net;
using System.Net.Security;
using System.Net.WebSockets;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>Opens a WebSocket to a node and authenticates the caller.</summary>
internal sealed class HttpDialer : IDisposable
{
    /// <summary>The extension that marks a proxy certificate (RFC 3820).</summary>
    private const string ProxyExtension = "1.3.6.1.5.5.7.1.14";

    private readonly HttpMessageInvoker _http;
    private readonly bool _hasCertificate;

    public HttpDialer(X509Certificate2Collection certificates, TimeSpan timeout, X509Certificate2? authority = null)
    {
        var handler = DirectHttp.Handler(timeout).Trusting(authority);
        _hasCertificate = certificates.Count > 0;
        if (_hasCertificate)
            handler.SslOptions.ClientCertificateContext = CreateContext(certificates);
        _http = new HttpMessageInvoker(handler);
    }

    /// <summary>A function that returns the Kerberos ticket for a host, or null if there is none.</summary>
    public Func<string, byte[]?> Tickets { get; init; } = KerberosTicketFor;

    /// <summary>The token of an external issuer that authenticates the connection, or null.</summary>
    public string? Token { get; init; }

    /// <returns>The connection, the protocol that the node reports, and whether a proxy is in between.</returns>
    /// <exception cref="EosException">One side rejected the other, so a retry will not help.</exception>
    /// <exception cref="WebSocketException">The node is unreachable or not ready yet.</exception>
    public async Task<(WebSocket Socket, string Protocol, bool IsProxied)> DialAsync(Uri node, CancellationToken cancel)
    {
        var socket = new ClientWebSocket();
        socket.Options.CollectHttpResponseDetails = true;
        if (Token is not null)
            socket.Options.SetRequestHeader("Authorization", $"Bearer {Token}");
        else if (!_hasCertificate && Tickets(node.IdnHost) is { } ticket)
            socket.Options.SetRequestHeader("Authorization", $"Negotiate {Convert.ToBase64String(ticket)}");
        try
        {
            await socket.ConnectAsync(UrlOf(node, ""), _http, cancel).ConfigureAwait(false);
            RequireAcceptedToken(socket, node);
            return (
                socket,
                HeaderOf(socket, SocketFrames.ProtocolHeader) ?? node.Scheme,
                HeaderOf(socket, SocketFrames.TunnelHeader) is not null
            );
        }
        catch (WebSocketException failure)
        {
            var refusal = FindPermanentError(socket, failure)
                ?? await FindWrongPortAsync(node, failure, cancel).ConfigureAwait(false);
            if (refusal is null)
                throw;
            throw new EosException(refusal.Why, $"{node.GetLeftPart(UriPartial.Authority)}: {refusal.Text}");
        }
    }

    /// <summary>Connects to a data port through a node that is behind a reverse proxy.</summary>
    public async ValueTask<Stream> TunnelAsync(Uri proxy, DnsEndPoint dataPort, CancellationToken cancel)
    {
        var socket = new ClientWebSocket();
        var target = Uri.EscapeDataString($"{dataPort.Host.Trim('[', ']')}:{dataPort.Port}");
        await socket
            .ConnectAsync(UrlOf(proxy, $"{SocketFrames.TunnelQuery}={target}"), _http, cancel)
            .ConfigureAwait(false);
        return WebSocketStream.Create(socket, WebSocketMessageType.Binary, closeTimeout: TimeSpan.Zero);
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Builds the caller's chain. Proxies are allowed only here, not when the server is verified.</summary>
    private static SslStreamCertificateContext CreateContext(X509Certificate2Collection certificates)
    {
        if (!OperatingSystem.IsLinux() || !IsProxy(certificates[0]))
            return SslStreamCertificateContext.Create(certificates[0], certificates, offline: true);

        Sha1Proxies.AllowFor(certificates);
        using var proxies = ProxyHandshake.Begin();
        var context = SslStreamCertificateContext.Create(certificates[0], certificates, offline: true);

        // xrdgsiproxy 5.5 copies the user's authority key id, so OpenSSL does not find the user's certificate.
        return context.IntermediateCertificates.All(IsProxy)
            ? CreateContext(certificates[0], new([.. certificates.Skip(1)]), null)
            : context;
    }

    /// <summary>Creates a context that sends exactly the given issuers.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Constructor)]
    private static extern SslStreamCertificateContext CreateContext(
        X509Certificate2 own,
        ReadOnlyCollection<X509Certificate2> issuers,
        SslCertificateTrust? trust
    );

    private static bool IsProxy(X509Certificate2 certificate) => certificate.Extensions[ProxyExtension] is not null;

    private static Uri UrlOf(Uri node, string query) =>
        new UriBuilder(node)
        {
            Scheme = node.Scheme == Uri.UriSchemeHttps ? Uri.UriSchemeWss : Uri.UriSchemeWs,
            Port = node.Port,
            Path = SocketFrames.HttpPath,
            Query = query,
        }.Uri;

    private static async Task<Refusal?> FindWrongPortAsync(
        Uri node,
        WebSocketException failure,
        CancellationToken cancel
    )
    {
        if (
            failure.InnerException
            is not HttpRequestException
            {
                HttpRequestError: not (HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError)
            }
        )
            return null;
        if (await ProtocolProbe.IsXRootDAsync(node, cancel).ConfigureAwait(false))
            return new Refusal(Errno.NotSupported, "this is a root:// port, not an HTTP port such as 8000 or 8443");
        return node.Scheme == Uri.UriSchemeHttp && await ProtocolProbe.IsTlsAsync(node, cancel).ConfigureAwait(false)
            ? new Refusal(
                Errno.NotSupported,
                "the port expects TLS: use https:// for a port such as 8443, and HOST:PORT for a cluster port such as 2552"
            )
            : null;
    }

    /// <summary>Returns a Kerberos ticket, or null if the user is not logged in or the host is unknown.</summary>
    private static byte[]? KerberosTicketFor(string host)
    {
        var options = new NegotiateAuthenticationClientOptions { Package = "Kerberos", TargetName = $"host/{host}" };
        using var kerberos = new NegotiateAuthentication(options);
        var token = kerberos.GetOutgoingBlob(ReadOnlySpan<byte>.Empty, out var status);
        return status is NegotiateAuthenticationStatusCode.Completed or NegotiateAuthenticationStatusCode.ContinueNeeded
            ? token
            : null;
    }

    /// <summary>Leaves a node that would serve a token's bearer as nobody, and thus without its scopes.</summary>
    private void RequireAcceptedToken(ClientWebSocket socket, Uri node)
    {
        if (Token is null || HeaderOf(socket, SocketFrames.TokenHeader) is not null)
            return;

        socket.Dispose();
        throw new EosException(
            Errno.NotSupported,
            $"{node.GetLeftPart(UriPartial.Authority)}: the node must be upgraded to accept the token from this client"
        );
    }

    /// <summary>Returns the permanent error behind a failed handshake, or null if it may be transient.</summary>
    private Refusal? FindPermanentError(ClientWebSocket socket, WebSocketException failure)
    {
        if (HeaderOf(socket, SocketFrames.RefusalHeader) is { } text)
            return new Refusal(Errno.AccessDenied, Uri.UnescapeDataString(text));
        if (socket.HttpStatusCode is >= HttpStatusCode.OK and < HttpStatusCode.InternalServerError and var status)
            return new Refusal(
                Errno.NotSupported,
                $"the server does not accept Eos client connections (HTTP {(int)status})"
            );

        var cause = failure.InnerException as HttpRequestException;
        if (cause?.InnerException is AuthenticationException untrusted)
            return new Refusal(
                Errno.AccessDenied,
                $"{ErrorText.Of(untrusted)} (for a private certificate authority, set SSL_CERT_FILE or SSL_CERT_DIR)"
            );

        // A server checks the client certificate after the handshake, and rejects it by closing the connection.
        return _hasCertificate && cause is { HttpRequestError: HttpRequestError.ResponseEnded }
            ? new Refusal(Errno.AccessDenied, "the server does not accept the certificate")
            : null;
    }

    private static string? HeaderOf(ClientWebSocket socket, string name) =>
        socket.HttpResponseHeaders?.GetValueOrDefault(name)?.FirstOrDefault();
}
