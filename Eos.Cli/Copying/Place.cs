using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Eos.Gateway;

namespace Eos.Cli.Copying;

/// <summary>One end of a copy as it was typed: a path of the namespace, a local path, or a standard stream.</summary>
/// <param name="InTheLarge">It was written with a slash at its end: a directory, or for a source its contents.</param>
internal sealed partial record Place(PlaceKind Kind, string Path, bool InTheLarge)
{
    /// <summary>The query behind the path: `/eos/dev/x?eos.space=spare`.</summary>
    public ImmutableSortedDictionary<string, string> Query { get; init; } = GatewayProtocol.NoOptions;

    /// <summary>
    /// `-` is a stream, `/eos/…` and `root://host//eos/…` are the namespace, everything else, and `file:…`, is local.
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

    /// <summary>`eos.prefix` is put before the path, and `eos.lfn` replaces it.</summary>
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
    /// The question mark behind which only `key=value` follow, whosever keys they are; -1: none. Others belong to
    /// names.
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

    /// <summary>The place of something below this one, by a relative path with slashes.</summary>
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

/// <summary>Where a place is.</summary>
internal enum PlaceKind
{
    Remote = 1,
    Local = 2,
    Stream = 3,
}
