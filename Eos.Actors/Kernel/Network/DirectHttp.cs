using System.ComponentModel;
using System.Net;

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
            ConnectCallback = PinnedTls.ConnectAsync,
            ConnectTimeout = patience,
            Expect100ContinueTimeout = patience,
        };

    /// <summary>A client whose requests take as long as they take.</summary>
    /// <inheritdoc cref="Handler"/>
    public static HttpClient Client(TimeSpan patience) => new(Handler(patience)) { Timeout = Timeout.InfiniteTimeSpan };
}
