using System.Collections.Immutable;
using System.ComponentModel;

namespace Eos.Identity;

/// <summary>
/// Where a token counts, by the text of paths. A directory is given with a slash at its end: the token counts for the
/// names in it, with the tree for all below too. It never counts for the name of that directory itself, which is in the
/// directory above.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TokenScope(ImmutableArray<string> Paths, bool Tree)
{
    /// <summary>Entries of this directory may be made, changed and removed, as far as the token's flags go.</summary>
    public bool HasNamesIn(string directory)
    {
        var ended = directory.EndsWith('/') ? directory : directory + "/";
        return Paths.Any(given =>
            given.EndsWith('/') && (given == ended || (Tree && ended.StartsWith(given, StringComparison.Ordinal)))
        );
    }

    /// <summary>What is in the directory may be listed, and what the directory is may be changed.</summary>
    public bool HasDirectory(string directory) => HasNamesIn(directory) || Paths.Contains(directory);

    /// <summary>The file may be read, replaced and removed.</summary>
    public bool HasFile(string path) => HasNamesIn(Parent(path)) || Paths.Contains(path);

    /// <summary>It may be looked at, whatever it is.</summary>
    public bool Has(string path) => HasFile(path) || HasDirectory(path);

    /// <summary>
    /// The same after a symbolic link that the bearer cannot have placed. One on the way to the token's paths leads to
    /// what its issuer meant. One within them opens nothing: what it points to must be covered already.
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
