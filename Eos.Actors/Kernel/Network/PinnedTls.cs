using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace Eos.Kernel;

/// <summary>
/// Connects by TLS to a data port that authenticates with the cluster key. Nodes have the public key and clients get it
/// in the redirect, so no certificate authority is needed.
/// </summary>
internal static class PinnedTls
{
    /// <summary>The SNI host name that makes a server present the cluster key.</summary>
    public const string ServerName = "contents.eos.invalid";

    private static readonly HttpRequestOptionsKey<KeyPins> Pins = new("eos.pins");

    /// <summary>Creates a TLS request that accepts only the given keys. Without keys, it uses plain HTTP.</summary>
    public static HttpRequestMessage Request(HttpMethod method, Uri url, KeyPins keys)
    {
        var request = new HttpRequestMessage(method, keys.IsEmpty ? url : HttpUrl.Secure(url));
        request.Options.Set(Pins, keys);
        return request;
    }

    /// <param name="dial">Opens the underlying connection.</param>
    public static async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context,
        Func<DnsEndPoint, CancellationToken, ValueTask<Stream>> dial,
        CancellationToken cancel
    )
    {
        var plain = await dial(context.DnsEndPoint, cancel).ConfigureAwait(false);
        try
        {
            return context.InitialRequestMessage.Options.TryGetValue(Pins, out var keys) && !keys.IsEmpty
                ? await AuthenticateAsync(plain, keys, cancel).ConfigureAwait(false)
                : plain;
        }
        catch
        {
            await plain.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Opens a TCP connection.</summary>
    public static async ValueTask<Stream> DialAsync(DnsEndPoint endpoint, CancellationToken cancel) =>
        new NetworkStream(
            await HostSockets.ConnectAsync(endpoint.Host, endpoint.Port, cancel).ConfigureAwait(false),
            ownsSocket: true
        );

    private static async Task<SslStream> AuthenticateAsync(Stream plain, KeyPins keys, CancellationToken cancel)
    {
        var secure = new BatchingTlsStream(plain);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = keys.WithHint(ServerName),
            AllowTlsResume = true, // Else .NET creates a TLS context each time. It validates resumed sessions too.
            RemoteCertificateValidationCallback = (_, shown, _, _) => keys.Accepts(shown),
        };
        try
        {
            await secure.AuthenticateAsClientAsync(options, cancel).ConfigureAwait(false);
            return secure;
        }
        catch (AuthenticationException e)
        {
            await secure.DisposeAsync().ConfigureAwait(false);
            throw new IOException("the server did not prove by TLS that it is a node of the instance", e);
        }
    }
}
