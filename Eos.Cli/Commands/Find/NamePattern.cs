using System.Text.RegularExpressions;

namespace Eos.Cli.Commands;

/// <summary>Recognizes a shell's wildcards in <c>find --name</c>, which takes a regular expression.</summary>
internal static class NamePattern
{
    /// <summary>Checks whether the text begins with a wildcard, which no regular expression does.</summary>
    public static bool StartsWithWildcard(string typed) => typed is ['*' or '?', ..];

    /// <summary>Checks for a text such as <c>run*.txt</c>, which is valid but seldom finds what was meant.</summary>
    public static bool LooksLikeWildcards(string typed) => Regex.IsMatch(typed, @"^[\w.-]*[\w-]\*\.\w+$");

    /// <summary>Names the regular expression that matches what the wildcards would.</summary>
    public static string HintFor(string typed)
    {
        var parts = Regex.Matches(typed.Trim('*'), @"\[[^\]]+\]|.").Select(part => Translate(part.Value));
        var pattern = $"{(typed.StartsWith('*') ? "" : "^")}{string.Concat(parts)}{(typed.EndsWith('*') ? "" : "$")}";
        return $"--name takes a regular expression, not wildcards; use --name '{(pattern is "" ? "." : pattern)}'";
    }

    private static string Translate(string part) =>
        part switch
        {
            "*" => ".*",
            "?" => ".",
            ['[', '!', _, ..] => $"[^{part[2..]}",
            ['[', _, ..] => part,
            _ => Regex.Escape(part),
        };
}
