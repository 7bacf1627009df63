namespace Eos.Cli;

/// <summary>
/// Handles namespace paths as users type them: absolute or relative to the working directory, with ".", ".." and
/// repeated slashes.
/// </summary>
internal static class RemotePath
{
    /// <summary>
    /// Returns the absolute path without ".", ".." or a trailing slash. The parent of the root is the root itself.
    /// </summary>
    public static string Resolve(string cwd, string typed)
    {
        var parts = new List<string>();
        var whole = typed.StartsWith('/') ? typed : cwd + "/" + typed;
        foreach (var part in whole.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            if (part == ".")
                continue;
            if (part != "..")
                parts.Add(part);
            else if (parts.Count > 0)
                parts.RemoveAt(parts.Count - 1);
        }
        return "/" + string.Join('/', parts);
    }

    public static string Join(string directory, string name) =>
        directory.EndsWith('/') ? directory + name : directory + "/" + name;

    /// <summary>Checks whether a resolved path is a directory or lies below it.</summary>
    public static bool IsWithin(string path, string top) =>
        $"{path}/".StartsWith(Join(top, ""), StringComparison.Ordinal);

    /// <summary>Returns the last component of a path, or an empty string for the root.</summary>
    public static string Name(string path) => path[(path.TrimEnd('/').LastIndexOf('/') + 1)..].TrimEnd('/');

    /// <summary>Returns the directories above an absolute path, from the root down.</summary>
    public static IEnumerable<string> Ancestors(string path) =>
        path.TrimEnd('/').Length == 0 ? [] : Ancestors(Parent(path)).Append(Parent(path));

    /// <summary>Returns the parent directory of a path. The root is its own parent.</summary>
    public static string Parent(string path)
    {
        var end = path.TrimEnd('/').LastIndexOf('/');
        return end <= 0 ? "/" : path[..end];
    }
}
