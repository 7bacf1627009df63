using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Eos.Gateway;

namespace Eos.Cli.Copying;

/// <summary>The source or target of a copy: a namespace path, a local path or a standard stream.</summary>
/// <param name="InTheLarge">Whether a trailing slash marks a directory or, for a source, its contents.</param>
internal sealed partial record Place(PlaceKind Kind, string Path, bool InTheLarge)
{
    /// <summary>The query parameters that follow the path, as in <c>/eos/dev/x?eos.space=spare</c>.</summary>
    public ImmutableSortedDictionary<string, string> Query { get; init; } = GatewayProtocol.NoOptions;

    /// <summary>
    /// Parses an argument: <c>-</c> is a standard stream, <c>/eos/…</c> and <c>root://host//eos/…</c> are remote, and
    /// anything else, including <c>file:…</c>, is local.
    /// </summary>
    public static Place Parse(string typed)
    {
        if (typed == "-")
            return new(PlaceKind.Stream, "-", false);
        var slash = typed.EndsWith('/');
        Schemes.Refuse(typed);
        if (typed.StartsWith("file:", StringComparison.Ordinal))
            return new(PlaceKind.Local, Local(typed[5..]), slash);
        if (RootUrl.PathOf(typed) is { } path)
            return Remote(path);
        Schemes.RefuseRootUrl(typed);
        return typed == "/eos" || typed.StartsWith("/eos/", StringComparison.Ordinal)
            ? Remote(typed)
            : new(PlaceKind.Local, Local(typed), slash);
    }

    /// <summary>Parses a remote path. <c>eos.prefix</c> is prepended; <c>eos.lfn</c> replaces the path.</summary>
    private static Place Remote(string typed)
    {
        var mark = QueryAt(typed);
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
        return new(PlaceKind.Remote, RemotePath.Resolve("/", path), path.EndsWith('/'))
        {
            Query = query.Remove("eos.lfn").Remove("eos.prefix"),
        };
    }

    /// <summary>
    /// Returns the index of the <c>?</c> that is followed only by <c>key=value</c> pairs, or -1. Any other <c>?</c> is
    /// part of a name.
    /// </summary>
    private static int QueryAt(string typed)
    {
        for (var mark = typed.IndexOf('?'); mark >= 0; mark = typed.IndexOf('?', mark + 1))
            if (QueryPattern().IsMatch(typed.AsSpan(mark + 1)))
                return mark;
        return -1;
    }

    [GeneratedRegex(@"^((eos\.|[A-Za-z][\w.-]*=)[^&]*(&|$))+$")]
    private static partial Regex QueryPattern();

    /// <summary>Returns the location of a descendant, given its slash-separated relative path.</summary>
    public Place Below(string relative) =>
        relative.Length == 0
            ? this with
            {
                InTheLarge = false,
            }
            : this with
            {
                Path =
                    Kind == PlaceKind.Remote ? RemotePath.Join(Path, relative) : System.IO.Path.Combine(Path, relative),
                InTheLarge = false,
            };

    public string Name => Kind == PlaceKind.Remote ? RemotePath.Name(Path) : System.IO.Path.GetFileName(Path);

    public override string ToString() => Path;

    private static string Local(string typed) =>
        typed.Length > 1 ? System.IO.Path.TrimEndingDirectorySeparator(typed) : typed;
}

internal enum PlaceKind
{
    Remote = 1,
    Local = 2,
    Stream = 3,
}
