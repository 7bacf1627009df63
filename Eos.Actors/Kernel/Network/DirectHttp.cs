using System.ComponentModel;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Eos.Kernel;

/// <summary>
/// HTTP between parts of Eos, and from its clients to its nodes. Requests carry signed capabilities, so a proxy that
/// the environment names (`http_proxy`, `https_proxy`, `all_proxy`) gets none of them. Every HTTP client of the
/// product and of its tests is made here.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DirectHttp
{
    /// <summary>
    /// Follows no redirects, and leaves bodies as they come. Of a data port with TLS it accepts the keys that a request
    /// names.
    /// </summary>
    /// <param name="patience">For a connection, and for the answer to `Expect: 100-continue`.</param>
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

    /// <summary>Makes a handler trust a certificate authority beside those of the system.</summary>
    /// <param name="handler">A handler that has sent no request.</param>
    /// <param name="authority">Null: the handler stays as it is.</param>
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

    /// <summary>A client whose requests take as long as they take.</summary>
    /// <inheritdoc cref="Handler"/>
    public static HttpClient Client(TimeSpan patience) => new(Handler(patience)) { Timeout = Timeout.InfiniteTimeSpan };

    /// <summary>The same with another way to open connections.</summary>
    internal static HttpClient Client(TimeSpan timeout, Func<DnsEndPoint, CancellationToken, ValueTask<Stream>> dial)
    {
        var handler = Handler(timeout);
        handler.ConnectCallback = (context, cancel) => PinnedTls.ConnectAsync(context, dial, cancel);
        return new(handler) { Timeout = Timeout.InfiniteTimeSpan };
    }
}
