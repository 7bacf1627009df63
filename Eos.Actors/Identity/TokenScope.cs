using System.Collections.Immutable;
using System.ComponentModel;

namespace Eos.Identity;

/// <summary>
/// Decides which paths a token covers, by comparing path strings. A path with a trailing slash covers the entries of
/// that directory, and with <c>Tree</c> everything below. It never covers the directory's own entry in its parent.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TokenScope(ImmutableArray<string> Paths, bool Tree)
{
    /// <summary>Checks whether the token covers creating, changing and removing a directory's entries.</summary>
    public bool HasNamesIn(string directory)
    {
        var ended = directory.EndsWith('/') ? directory : directory + "/";
        return Paths.Any(given =>
            given.EndsWith('/') && (given == ended || (Tree && ended.StartsWith(given, StringComparison.Ordinal)))
        );
    }

    /// <summary>Checks whether the token covers listing a directory and changing its metadata.</summary>
    public bool HasDirectory(string directory) => HasNamesIn(directory) || Paths.Contains(directory);

    /// <summary>Checks whether the token covers reading, replacing and removing a file.</summary>
    public bool HasFile(string path) => HasNamesIn(Parent(path)) || Paths.Contains(path);

    /// <summary>Checks whether the token covers a path, as either a file or a directory.</summary>
    public bool Has(string path) => HasFile(path) || HasDirectory(path);

    /// <summary>
    /// Returns the scope after following a symbolic link that the bearer cannot have created. A link above the token's
    /// paths extends the scope to its target. A link within them does not: its target must already be covered.
    /// </summary>
    public TokenScope After(string link, string target)
    {
        if (HasFile(link))
            return this;
        var behind = Paths
            .Where(given => given.StartsWith(link + "/", StringComparison.Ordinal))
            .Select(given => target.TrimEnd('/') + given[link.Length..])
            .Except(Paths)
            .ToImmutableArray();
        return behind.IsEmpty ? this : this with { Paths = [.. Paths, .. behind] };
    }

    private static string Parent(string path) => path[..Math.Max(1, path.TrimEnd('/').LastIndexOf('/'))];
}
