using System.Collections.Immutable;

namespace Eos.Host.XRootD;

/// <summary>The source URL of a third-party copy. Never show its query, which may contain a token.</summary>
/// <param name="IsSecure">Whether TLS is required.</param>
internal sealed record SourceUrl(
    string Host,
    int Port,
    string Path,
    ImmutableSortedDictionary<string, string> Query,
    bool IsSecure
)
{
    public const int DefaultPort = 1094;

    public string Server => RootHost.Format((Host, Port));

    /// <summary>The path and query string to send in an open request.</summary>
    public string PathAndQuery => $"{Path}?{string.Join('&', Query.Select(pair => $"{pair.Key}={pair.Value}"))}";

    /// <summary>The bearer token in the query, or empty if there is none.</summary>
    public string Token => Uri.UnescapeDataString(Query.GetValueOrDefault("authz", "")).Split(' ')[^1];

    /// <summary>Returns the URL that a redirect leads to. A TLS requirement is preserved.</summary>
    /// <param name="port">The target port, or a negative value if the text is a full URL.</param>
    /// <exception cref="InvalidDataException">The target is not an XRootD URL.</exception>
    public SourceUrl Redirect(int port, string text)
    {
        var parts = text.Split('?');
        var next = this with { Query = Query.SetItems(RootPath.ParseQuery(parts.ElementAtOrDefault(1) ?? "")) };
        if (port is >= 0 and <= ushort.MaxValue)
            return next with { Host = parts[0].Trim('[', ']'), Port = port == 0 ? DefaultPort : port };
        if (parts[0].Split("://", 2) is not [("root" or "xroot" or "roots" or "xroots") and var scheme, var rest])
            throw new InvalidDataException("the server redirects to another protocol");

        var place = rest.Split('/', 2);
        var server = place[0].Split('@')[^1];
        var (host, number) = RootHost.Parse(server) ?? (server.Trim('[', ']'), DefaultPort);
        var path = place is [_, { Length: > 0 } other] ? other : Path;
        return next with { Host = host, Port = number, Path = path, IsSecure = IsSecure || scheme.EndsWith('s') };
    }
}
