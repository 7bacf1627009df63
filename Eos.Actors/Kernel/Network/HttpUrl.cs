using System.ComponentModel;
using System.Net;
using System.Text;

namespace Eos.Kernel;

/// <summary>
/// Builds URLs for namespace paths. Decoding a URL once yields the original path, whatever characters it contains.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class HttpUrl
{
    private static readonly UriCreationOptions AsWritten = new()
    {
        DangerousDisablePathAndQueryCanonicalization = true,
    };

    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    /// <param name="path">The absolute, unescaped path.</param>
    /// <param name="query">The escaped query without the question mark; may be empty.</param>
    public static Uri Build(string host, int port, string path, string query = "")
    {
        var place = host.Contains(':') && host[0] != '[' ? $"[{host}]" : host; // IPv6 address
        return new Uri($"http://{place}:{port}{Escape(path)}{(query.Length > 0 ? "?" : "")}{query}", AsWritten);
    }

    /// <summary>Returns the URL with the HTTPS scheme and the same port.</summary>
    internal static Uri Secure(Uri url) =>
        url.Scheme == Uri.UriSchemeHttps ? url : new($"https{url.OriginalString[url.Scheme.Length..]}", AsWritten);

    /// <summary>Appends parameters to a URL that already has a query.</summary>
    public static Uri With(Uri url, string more) => new($"{url.AbsoluteUri}&{more}", AsWritten);

    /// <summary>Percent-encodes a path, except for slashes and unreserved characters.</summary>
    public static string Escape(string path) => string.Join('/', path.Split('/').Select(Uri.EscapeDataString));

    /// <summary>Percent-decodes once, keeping malformed escapes. Returns null for invalid UTF-8.</summary>
    public static string? Unescape(string text)
    {
        if (!text.Contains('%'))
            return text;
        var bytes = Encoding.UTF8.GetBytes(text.Replace("+", "%2B", StringComparison.Ordinal));
        try
        {
            return StrictUtf8.GetString(WebUtility.UrlDecodeToBytes(bytes, 0, bytes.Length)!);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }
}
