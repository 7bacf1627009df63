using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Eos.Host.Http;

/// <summary>
/// The path that a request asks for, from the target as it was sent. The server's own decoding leaves a slash and bytes
/// that are no UTF-8 as the text of their escapes, which is the name of another file.
/// </summary>
internal static class RequestPath
{
    /// <summary>What is said of a path that <see cref="Read"/> can't decode.</summary>
    public const string Rule = "the path of the URL is not valid: names are UTF-8 and contain no '/'";

    /// <summary>
    /// Decoded once, without empty names, `.` and `..`; a slash at its end stays. EOS's `eos.prefix` is put before it.
    /// Null: it has no valid names.
    /// </summary>
    public static string? Read(HttpContext http)
    {
        var prefix = http.Request.Query["eos.prefix"].ToString().Split('/').Select(Uri.EscapeDataString);
        return Decode(
            string.Join('/', prefix) + PathOf(http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget)
        );
    }

    /// <summary>The same for a URL or an absolute path in a header.</summary>
    public static string? Of(string target) => Decode(PathOf(target));

    /// <summary>The target without its query and, if it has one, the server's name (RFC 9112, section 3.2.2).</summary>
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
