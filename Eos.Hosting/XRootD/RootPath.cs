using System.Collections.Immutable;
using Eos.Gateway;
using Eos.Host.XRootD.Commands;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Host.XRootD;

/// <summary>
/// The path and query of an XRootD request. Escaping applies only with <c>eos.encodepath</c>. The query may contain
/// tokens, so it must not appear in logs or error messages.
/// </summary>
internal sealed record RootPath(string Path, ImmutableSortedDictionary<string, string> Query)
{
    /// <summary>The query key that marks paths as percent-encoded.</summary>
    public const string EncodedKey = "eos.encodepath";

    /// <summary>The prefix that EOS's tools add to an encoded path.</summary>
    private const string EncodedPrefix = "/#curl#";
    private const int MaxBytes = 4096;

    /// <summary>The file size that the client announced, or an empty string if it is unknown.</summary>
    public string AnnouncedLength => Value("oss.asize");

    /// <summary>The value of <see cref="RedirectKeys.OriginalOptions"/>.</summary>
    public OpenOptions OriginalOptions =>
        ushort.TryParse(Value(RedirectKeys.OriginalOptions), out var given)
            ? (OpenOptions)given & OpenOptions.FirstOnly
            : OpenOptions.None;

    /// <summary>The query keys that are EOS request options or describe the uploaded data.</summary>
    public ImmutableSortedDictionary<string, string> Options =>
        Query.RemoveRange(Query.Keys.Where(key => !RequestOptions.IsKey(key)));

    /// <exception cref="EosException">The path is relative (EINVAL) or too long (ENAMETOOLONG).</exception>
    public static RootPath Parse(string text)
    {
        var mark = text.IndexOf('?', StringComparison.Ordinal);
        var path = mark < 0 ? text : text[..mark];
        if (path.Length > MaxBytes)
            throw new EosException(Errno.NameTooLong, $"the path is longer than {MaxBytes} bytes");
        if (!path.StartsWith('/'))
            throw new EosException(Errno.Invalid, "the path must begin with a slash");
        var query = mark < 0 ? GatewayProtocol.NoOptions : ParseQuery(text[(mark + 1)..]);
        if (query.ContainsKey(EncodedKey))
            path = Decode(path);
        if (query.GetValueOrDefault("eos.lfn") is { Length: > 0 } meant)
            return new RootPath(meant, query);
        var isCommand = CommandFiles.IsCommandPath(Normalize(path));
        return new RootPath(Normalize(isCommand ? path : query.GetValueOrDefault("eos.prefix") + path), query);
    }

    /// <summary>Decodes a percent-encoded path.</summary>
    /// <exception cref="EosException">The path contains a NUL (EINVAL).</exception>
    public static string Decode(string encoded)
    {
        var isMarked = encoded.StartsWith(EncodedPrefix, StringComparison.Ordinal);
        var path = Uri.UnescapeDataString(isMarked ? encoded[EncodedPrefix.Length..] : encoded);
        return path.Contains('\0', StringComparison.Ordinal)
            ? throw new EosException(Errno.Invalid, "the path contains a NUL character")
            : path;
    }

    /// <summary>Returns the value of a query key, or an empty string if the key is missing.</summary>
    public string Value(string key) => Query.GetValueOrDefault(key, "");

    /// <summary>Parses a query such as <c>a=b&amp;c=d</c>. For a duplicate key, the last value wins.</summary>
    public static ImmutableSortedDictionary<string, string> ParseQuery(string text)
    {
        var pairs = GatewayProtocol.NoOptions.ToBuilder();
        foreach (var pair in text.Split('&', '?'))
        {
            var equals = pair.IndexOf('=', StringComparison.Ordinal);
            if (equals > 0)
                pairs[pair[..equals]] = pair[(equals + 1)..];
        }
        return pairs.ToImmutable();
    }

    /// <summary>Removes the duplicate and trailing slashes that clients leave in paths.</summary>
    private static string Normalize(string path) =>
        "/" + string.Join('/', path.Split('/', StringSplitOptions.RemoveEmptyEntries));
}
