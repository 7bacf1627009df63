using System.Collections.Immutable;
using Eos.Gateway;
using Eos.Host.XRootD.Commands;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Host.XRootD;

/// <summary>
/// A path and what stands behind its `?`, as a client asks for it. Only `eos.encodepath` escapes anything. The query
/// may have tokens: it is not for logs or error texts.
/// </summary>
internal sealed record RootPath(string Path, ImmutableSortedDictionary<string, string> Query)
{
    /// <summary>With this key in the query, paths are percent-encoded.</summary>
    public const string EncodedKey = "eos.encodepath";

    /// <summary>EOS's programs put this before a path that they have encoded.</summary>
    private const string EncodedMark = "/#curl#";
    private const int MaxBytes = 4096;

    /// <summary>What a client says of the length of its file; empty: it does not know.</summary>
    public string AnnouncedLength => Value("oss.asize");

    /// <summary>The value of <see cref="RedirectKeys.Purpose"/>.</summary>
    public OpenOptions FirstOptions =>
        ushort.TryParse(Value(RedirectKeys.Purpose), out var given)
            ? (OpenOptions)given & OpenOptions.FirstOnly
            : OpenOptions.None;

    /// <summary>What EOS's own keys ask for, and what is said of bytes that come.</summary>
    public ImmutableSortedDictionary<string, string> Options =>
        Query.RemoveRange(Query.Keys.Where(key => !RequestOptions.IsKey(key)));

    /// <exception cref="EosException">EINVAL: it does not begin with `/`. ENAMETOOLONG.</exception>
    public static RootPath Parse(string text)
    {
        var mark = text.IndexOf('?', StringComparison.Ordinal);
        var path = mark < 0 ? text : text[..mark];
        if (path.Length > MaxBytes)
            throw new EosException(Errno.NameTooLong, $"a path may have {MaxBytes} bytes");
        if (!path.StartsWith('/'))
            throw new EosException(Errno.Invalid, "a path begins with a slash");
        var query = mark < 0 ? GatewayProtocol.NoOptions : ParseQuery(text[(mark + 1)..]);
        if (query.ContainsKey(EncodedKey))
            path = Decode(path);
        if (query.GetValueOrDefault("eos.lfn") is { Length: > 0 } meant)
            return new RootPath(meant, query);
        var isCommand = CommandFiles.IsOne(Fold(path));
        return new RootPath(Fold(isCommand ? path : query.GetValueOrDefault("eos.prefix") + path), query);
    }

    /// <summary>The path that a percent-encoded one stands for.</summary>
    /// <exception cref="EosException">EINVAL: it has a NUL.</exception>
    public static string Decode(string encoded)
    {
        var isMarked = encoded.StartsWith(EncodedMark, StringComparison.Ordinal);
        var path = Uri.UnescapeDataString(isMarked ? encoded[EncodedMark.Length..] : encoded);
        return path.Contains('\0', StringComparison.Ordinal)
            ? throw new EosException(Errno.Invalid, "there is a NUL within the path")
            : path;
    }

    /// <summary>The value of a key; empty: it is not there.</summary>
    public string Value(string key) => Query.GetValueOrDefault(key, "");

    /// <summary>Keys and values of `a=b&amp;c=d`; of a key that comes twice, the last.</summary>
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

    /// <summary>Clients put paths together with double slashes, and leave one at the end of directories.</summary>
    private static string Fold(string path) =>
        "/" + string.Join('/', path.Split('/', StringSplitOptions.RemoveEmptyEntries));
}
