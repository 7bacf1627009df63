using System.IO.Enumeration;

namespace Eos.Api;

/// <summary>
/// Names of the swap, lock and journal files of common programs, which the recycle bin need not keep.
/// </summary>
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

    /// <param name="isEmpty">Files such as `Cargo.lock` have contents, and are no locks.</param>
    public static bool Has(string name, bool isEmpty) =>
        (isEmpty && name.EndsWith(".lock", StringComparison.Ordinal))
        || Array.Exists(Patterns, pattern => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false));
}
