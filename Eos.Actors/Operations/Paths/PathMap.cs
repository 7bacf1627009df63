using System.ComponentModel;
using Eos.Instance;

namespace Eos.Operations;

/// <summary>
/// Applies logical path mappings: the longest mapped prefix is replaced once. Prefixes end at a slash.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class PathMap
{
    /// <summary>The configuration section that maps prefixes to replacements, both ending in a slash.</summary>
    public const string Section = "map";

    /// <summary>Returns the mapped path. Costs one lookup per component, or none without mappings.</summary>
    public static string Apply(InstanceState instance, string path)
    {
        var rules = instance.Section(Section);
        return Longest(rules.ContainsKey, rules.Count, path) is { } prefix
            ? (rules[prefix] + path[Math.Min(prefix.Length, path.Length)..])
            : path;
    }

    /// <summary>Returns a path's longest known prefix, with its trailing slash, or null if there is none.</summary>
    public static string? Longest(Func<string, bool> isKnown, int count, string path)
    {
        if (count == 0 || path.Length == 0 || path[0] != '/')
            return null;
        var whole = Ended(path);
        for (var end = whole.Length; end > 0; end = end < 2 ? 0 : whole.LastIndexOf('/', end - 2) + 1)
            if (isKnown(whole[..end]))
                return whole[..end];
        return null;
    }

    public static string Ended(string path) => path.EndsWith('/') ? path : path + "/";

    /// <summary>Checks that a path is absolute and has no spaces, backslashes or dot segments.</summary>
    public static bool IsPlain(string path) =>
        path.StartsWith('/')
        && !path.Contains(' ', StringComparison.Ordinal)
        && !path.Contains('\\', StringComparison.Ordinal)
        && !Ended(path).Contains("/./", StringComparison.Ordinal)
        && !Ended(path).Contains("/../", StringComparison.Ordinal);
}
