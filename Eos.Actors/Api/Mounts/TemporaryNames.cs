using System.IO.Enumeration;

namespace Eos.Api;

/// <summary>Matches the swap, lock and journal files of common programs, which need not be recycled.</summary>
internal static class TemporaryNames
{
    private static readonly string[] Patterns =
    [
        ".*.sw?",
        ".sw?",
        "*.swpx",
        "4913",
        ".#*",
        ".~lock.*#",
        "~$*",
        "*.db-journal",
        "*.sqlite*-journal",
    ];

    /// <param name="isEmpty">
    /// Whether the file is empty. A non-empty file such as <c>Cargo.lock</c> is not a lock.
    /// </param>
    public static bool Matches(string name, bool isEmpty) =>
        (isEmpty && name.EndsWith(".lock", StringComparison.Ordinal))
        || Array.Exists(Patterns, pattern => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false));
}
