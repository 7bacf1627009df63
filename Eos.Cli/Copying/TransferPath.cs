using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Eos.Gateway;

namespace Eos.Cli.Copying;

/// <summary>The source or target of a copy: a namespace path, a local path or a standard stream.</summary>
/// <param name="HasTrailingSlash">Whether a trailing slash marks a directory or, for a source, its contents.</param>
internal sealed partial record TransferPath(TransferPathKind Kind, string Path, bool HasTrailingSlash)
{
    /// <summary>The query parameters that follow the path, as in <c>/eos/dev/x?eos.space=spare</c>.</summary>
    public ImmutableSortedDictionary<string, string> Query { get; init; } = GatewayProtocol.NoOptions;

    /// <summary>
    /// Parses an argument: <c>-</c> is a standard stream, <c>/eos/…</c> and <c>root://host//eos/…</c> are remote, and
    /// anything else, including <c>file:…</c>, is local.
    /// </summary>
    public static TransferPath Parse(string typed)
    {
        if (typed == "-")
            return new(TransferPathKind.Stream, "-", false);
        var slash = typed.EndsWith('/');
        Schemes.RejectUnsupported(typed);
        if (typed.StartsWith("file:", StringComparison.Ordinal))
            return new(TransferPathKind.Local, Local(typed[5..]), slash);
        if (RootUrl.PathOf(typed) is { } path)
            return Remote(path);
        Schemes.RejectRootUrl(typed);
        return typed == "/eos" || typed.StartsWith("/eos/", StringComparison.Ordinal)
            ? Remote(typed)
            : new(TransferPathKind.Local, Local(typed), slash);
    }

    /// <summary>Parses a remote path. <c>eos.prefix</c> is prepended; <c>eos.lfn</c> replaces the path.</summary>
    private static TransferPath Remote(string typed)
    {
        var mark = IndexOfQuery(typed);
        var query =
            mark < 0
                ? GatewayProtocol.NoOptions
                : typed[(mark + 1)..]
                    .Split('&')
                    .Select(pair => pair.Split('=', 2))
                    .GroupBy(
                        pair => pair[0],
                        pair => Uri.UnescapeDataString(pair.ElementAtOrDefault(1) ?? ""),
                        StringComparer.Ordinal
                    )
                    .ToImmutableSortedDictionary(key => key.Key, key => key.Last(), StringComparer.Ordinal);
        var prefixed = query.GetValueOrDefault("eos.prefix") + (mark < 0 ? typed : typed[..mark]);
        var path = query.GetValueOrDefault("eos.lfn", prefixed);
        return new(TransferPathKind.Remote, RemotePath.Resolve("/", path), path.EndsWith('/'))
        {
            Query = query.Remove("eos.lfn").Remove("eos.prefix"),
        };
    }

    /// <summary>
    /// Returns the index of the <c>?</c> that is followed only by <c>key=value</c> pairs, or -1. Any other <c>?</c> is
    /// part of a name.
    /// </summary>
    private static int IndexOfQuery(string typed)
    {
        for (var mark = typed.IndexOf('?'); mark >= 0; mark = typed.IndexOf('?', mark + 1))
            if (QueryPattern().IsMatch(typed.AsSpan(mark + 1)))
                return mark;
        return -1;
    }

    [GeneratedRegex(@"^((eos\.|[A-Za-z][\w.-]*=)[^&]*(&|$))+$")]
    private static partial Regex QueryPattern();

    /// <summary>Returns the location of a descendant, given its slash-separated relative path.</summary>
    public TransferPath Below(string relative) =>
        relative.Length == 0
            ? this with
            {
                HasTrailingSlash = false,
            }
            : this with
            {
                Path =
                    Kind == TransferPathKind.Remote
                        ? RemotePath.Join(Path, relative)
                        : System.IO.Path.Combine(Path, relative),
                HasTrailingSlash = false,
            };

    public string Name => Kind == TransferPathKind.Remote ? RemotePath.Name(Path) : System.IO.Path.GetFileName(Path);

    public override string ToString() => Path;

    private static string Local(string typed) =>
        typed.Length > 1 ? System.IO.Path.TrimEndingDirectorySeparator(typed) : typed;
}

internal enum TransferPathKind
{
    Remote = 1,
    Local = 2,
    Stream = 3,
}
