using System.ComponentModel;
using System.Net;
using System.Text;

namespace Eos.Kernel;

/// <summary>
/// URLs that name a path of the namespace: decoded once they give the same path, whatever signs its names have.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class HttpUrl
{
    private static readonly UriCreationOptions AsWritten = new()
    {
        DangerousDisablePathAndQueryCanonicalization = true,
    };

    private static readonly UTF8Encoding Strict = new(false, throwOnInvalidBytes: true);

    /// <param name="path">Absolute, not escaped.</param>
    /// <param name="query">Escaped, without the question mark; empty: none.</param>
    public static Uri Build(string host, int port, string path, string query = "")
    {
        var place = host.Contains(':') && host[0] != '[' ? $"[{host}]" : host; // an address of IPv6
        return new Uri($"http://{place}:{port}{Escape(path)}{(query.Length > 0 ? "?" : "")}{query}", AsWritten);
    }

    /// <summary>The same by HTTPS, at the same port.</summary>
    internal static Uri Secure(Uri url) =>
        url.Scheme == Uri.UriSchemeHttps ? url : new($"https{url.OriginalString[url.Scheme.Length..]}", AsWritten);

    /// <summary>The same with more in its query, which is not empty.</summary>
    public static Uri With(Uri url, string more) => new($"{url.AbsoluteUri}&{more}", AsWritten);

    /// <summary>The path as a URL has it: all but slashes and unreserved signs is escaped.</summary>
    public static string Escape(string path) => string.Join('/', path.Split('/').Select(Uri.EscapeDataString));

    /// <summary>Decodes once; null if the bytes are no UTF-8. A percent sign without two digits is itself.</summary>
    public static string? Unescape(string text)
    {
        if (!text.Contains('%'))
            return text;
        var bytes = Encoding.UTF8.GetBytes(text.Replace("+", "%2B", StringComparison.Ordinal));
        try
        {
            return Strict.GetString(WebUtility.UrlDecodeToBytes(bytes, 0, bytes.Length)!);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }
}
