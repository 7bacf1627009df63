using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Eos.Host.Http;

/// <summary>
/// Decodes the path from the raw request target. Kestrel leaves escaped slashes and non-UTF-8 bytes as the literal text
/// of their escapes, which would name a different file.
/// </summary>
internal static class RequestPath
{
    /// <summary>The error message for a path that <see cref="Read"/> cannot decode.</summary>
    public const string InvalidPathMessage = "the path of the URL is not valid: names must be UTF-8 and contain no '/'";

    /// <summary>
    /// Returns the path, decoded once and prefixed with <c>eos.prefix</c>, or null if a name is invalid. Resolves empty
    /// names, <c>.</c> and <c>..</c>, and keeps a trailing slash.
    /// </summary>
    public static string? Read(HttpContext http)
    {
        var prefix = http.Request.Query["eos.prefix"].ToString().Split('/').Select(Uri.EscapeDataString);
        return Decode(
            string.Join('/', prefix) + PathOf(http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget)
        );
    }

    /// <summary>Decodes a URL or absolute path from a header. Returns null if a name is invalid.</summary>
    public static string? Of(string target) => Decode(PathOf(target));

    /// <summary>Returns the target without its query, scheme and authority (RFC 9112, section 3.2.2).</summary>
    public static string PathOf(string target)
    {
        var path = target.Split('?')[0];
        if (path.StartsWith('/'))
            return path;
        var authority = path.IndexOf("://", StringComparison.Ordinal);
        var slash = authority < 0 ? -1 : path.IndexOf('/', authority + "://".Length);
        return slash < 0 ? "/" : path[slash..];
    }

    private static string? Decode(string path)
    {
        var names = new List<string>();
        var last = "";
        foreach (var segment in path.Split('/'))
        {
            if (HttpUrl.Unescape(segment) is not { } name || name.Contains('/'))
                return null;
            last = name;
            if (name is "" or ".")
                continue;
            if (name != "..")
                names.Add(name);
            else if (names.Count > 0)
                names.RemoveAt(names.Count - 1);
        }

        var isDirectory = names.Count > 0 && last is "" or "." or "..";
        return "/" + string.Join('/', names) + (isDirectory ? "/" : "");
    }
}
