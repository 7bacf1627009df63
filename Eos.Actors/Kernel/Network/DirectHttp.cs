using System.ComponentModel;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Eos.Kernel;

/// <summary>
/// Creates all HTTP clients in Eos and its tests. Requests carry signed capabilities, so they bypass any proxy set in
/// <c>http_proxy</c>, <c>https_proxy</c> or <c>all_proxy</c>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DirectHttp
{
    /// <summary>
    /// Creates a handler that neither follows redirects nor decompresses. For a data port with TLS, it accepts the keys
    /// pinned in the request.
    /// </summary>
    /// <param name="patience">The timeout for connecting and for <c>Expect: 100-continue</c>.</param>
    public static SocketsHttpHandler Handler(TimeSpan patience) =>
        new()
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            AutomaticDecompression = DecompressionMethods.None,
            ConnectCallback = (context, cancel) => PinnedTls.ConnectAsync(context, PinnedTls.DialAsync, cancel),
            ConnectTimeout = patience,
            Expect100ContinueTimeout = patience,
        };

    /// <summary>Makes a handler trust a certificate authority in addition to the system's.</summary>
    /// <param name="handler">A handler that has not sent a request yet.</param>
    /// <param name="authority">The authority, or null to leave the handler unchanged.</param>
    public static SocketsHttpHandler Trusting(this SocketsHttpHandler handler, X509Certificate2? authority)
    {
        if (authority is not null)
            handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, chain, errors) =>
            {
                if (
                    errors != SslPolicyErrors.RemoteCertificateChainErrors
                    || shown is not X509Certificate2 server
                    || chain is null
                )
                    return errors == SslPolicyErrors.None;
                chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
                chain.ChainPolicy.CustomTrustStore.Add(authority);
                return chain.Build(server);
            };
        return handler;
    }

    /// <summary>Creates a client with the settings of <see cref="Handler"/> and no request timeout.</summary>
    public static HttpClient Client(TimeSpan patience) => new(Handler(patience)) { Timeout = Timeout.InfiniteTimeSpan };

    /// <summary>Creates a client that opens its connections with <c>dial</c>.</summary>
    internal static HttpClient Client(TimeSpan timeout, Func<DnsEndPoint, CancellationToken, ValueTask<Stream>> dial)
    {
        var handler = Handler(timeout);
        handler.ConnectCallback = (context, cancel) => PinnedTls.ConnectAsync(context, dial, cancel);
        return new(handler) { Timeout = Timeout.InfiniteTimeSpan };
    }
}
