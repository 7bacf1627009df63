using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>
/// Matches paths against the patterns of <c>--exclude</c>. A pattern matches the end of a path, or the whole path if it
/// starts with a slash. A final slash limits it to directories, and <c>**</c> stands for any number of names.
/// </summary>
internal sealed class ExcludeList(IEnumerable<string> patterns)
{
    private const string AnyNames = "**";

    private readonly (string[] Names, bool IsForDirectories)[] _patterns = [.. patterns.Select(Parse)];

    /// <param name="path">The path below the top of the tree, with a leading slash.</param>
    public bool Matches(string path, bool isDirectory) =>
        _patterns.Any(one => (isDirectory || !one.IsForDirectories) && Matches(one.Names, path[1..].Split('/')));

    /// <summary>Checks a file's path and each directory above it.</summary>
    public bool Covers(string path) =>
        Matches(path, isDirectory: false)
        || path.Index().Any(at => at is { Item: '/', Index: > 0 } && Matches(path[..at.Index], isDirectory: true));

    private static (string[], bool) Parse(string pattern) =>
        pattern.Split('/', StringSplitOptions.RemoveEmptyEntries) is [_, ..] names
        && !names.Any(name => name is "." or "..")
            ? (pattern.StartsWith('/') ? names : [AnyNames, .. names], pattern.EndsWith('/'))
            : throw new EosException(
                Errno.Invalid,
                $"--exclude '{pattern}' can't match anything; use a pattern such as '*.tmp', or '/cache' for a name at the top of the tree"
            );

    private static bool Matches(ReadOnlySpan<string> pattern, ReadOnlySpan<string> names)
    {
        if (pattern.IsEmpty || names.IsEmpty)
            return pattern.IsEmpty && names.IsEmpty;
        if (pattern[0] == AnyNames)
            return pattern.Length == 1 || Matches(pattern[1..], names) || Matches(pattern, names[1..]);

        // The added letter lets a wildcard match a leading dot.
        return Glob.IsMatch($"x{pattern[0]}", $"x{names[0]}") && Matches(pattern[1..], names[1..]);
    }
}
