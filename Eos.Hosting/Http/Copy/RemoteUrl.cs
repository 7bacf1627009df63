using System.Text.RegularExpressions;

namespace Eos.Host.Http;

/// <summary>Parses the URLs of remote servers. Escapes are preserved, because a URL may be signed.</summary>
internal static partial class RemoteUrl
{
    private static readonly UriCreationOptions AsWritten = new()
    {
        DangerousDisablePathAndQueryCanonicalization = true,
    };

    /// <summary>Returns null if the text is not an absolute HTTP or HTTPS URL, or contains credentials.</summary>
    public static Uri? Parse(string text)
    {
        if (
            !Uri.TryCreate(text, UriKind.Absolute, out var url)
            || url is not { Scheme: "http" or "https", UserInfo: "" }
        )
            return null;

        var written = PathAndQuery().Match(text).Groups["target"].Value;
        var target = Unsafe().Replace(written, found => Uri.EscapeDataString(found.Value));
        var slash = target.StartsWith('/') ? "" : "/";
        return new Uri(url.GetLeftPart(UriPartial.Authority) + slash + target, AsWritten);
    }

    /// <summary>Resolves a redirect's Location header. Returns null where <see cref="Parse"/> does.</summary>
    public static Uri? Resolve(Uri from, string location)
    {
        var origin = new Uri(from.OriginalString);
        return location switch
        {
            "" => null,
            ['/', '/', ..] => Parse($"{origin.Scheme}:{location}"),
            ['/', ..] => Parse(origin.GetLeftPart(UriPartial.Authority) + location),
            // Without a fragment, Uri drops a final %20 from a URL in which it has decoded anything.
            _ => Parse(location)
                ?? (Uri.TryCreate(origin, $"{location}#", out var next) ? Parse(next.AbsoluteUri) : null),
        };
    }

    [GeneratedRegex("^[^/]*//[^/?#]*(?<target>[^#]*)")]
    private static partial Regex PathAndQuery();

    /// <summary>Matches what RFC 3986 does not allow in a path or query.</summary>
    [GeneratedRegex(@"[^-A-Za-z0-9._~:/?@!$&'()*+,;=\[\]%]+|%(?![0-9A-Fa-f]{2})")]
    private static partial Regex Unsafe();
}
