using System.Text.RegularExpressions;

namespace Eos.Api;

/// <summary>
/// Matches patterns with <c>*</c>, <c>?</c>, <c>${aws:username}</c> and <c>${aws:userid}</c>. The escapes
/// <c>${*}</c>, <c>${?}</c> and <c>${$}</c> stand for the character itself.
/// </summary>
internal static partial class PolicyPattern
{
    private const int EscapeLength = 4;

    [GeneratedRegex(@"\$\{([*?$])\}")]
    private static partial Regex Escaped { get; }

    [GeneratedRegex("[*?$]")]
    private static partial Regex Special { get; }

    public static bool IsMatch(string pattern, string text)
    {
        var (at, next, star, resume) = (0, 0, -1, 0);
        while (at < text.Length)
        {
            if (next < pattern.Length && pattern[next] == '*')
                (star, resume) = (next++, at);
            else if (MatchOne(pattern.AsSpan(next), text[at]) is > 0 and var length)
                (at, next) = (at + 1, next + length);
            else if (star >= 0)
                (at, next) = (++resume, star + 1);
            else
                return false;
        }
        return !pattern.AsSpan(next).ContainsAnyExcept('*');
    }

    /// <summary>Checks whether the pattern can match some text that starts with the prefix.</summary>
    public static bool CanMatchWithPrefix(string pattern, string prefix)
    {
        var rest = pattern.AsSpan();
        foreach (var actual in prefix)
        {
            if (rest is ['*', ..])
                return true;
            var length = MatchOne(rest, actual);
            if (length == 0)
                return false;
            rest = rest[length..];
        }
        return true;
    }

    /// <summary>Checks that the pattern has no wildcard, apart from <c>*</c> at its end.</summary>
    public static bool IsPrefix(string pattern) =>
        !Escaped.Replace(pattern, "-").TrimEnd('*').AsSpan().ContainsAny("*?");

    /// <summary>Substitutes the variables. An unset variable becomes NUL, which matches no key.</summary>
    public static string Expand(string pattern, IReadOnlyDictionary<string, string> context) =>
        pattern
            .Replace(
                "${aws:username}",
                context.GetValueOrDefault("aws:username", "\0"),
                StringComparison.OrdinalIgnoreCase
            )
            .Replace(
                "${aws:userid}",
                context.GetValueOrDefault("aws:userid", "\0"),
                StringComparison.OrdinalIgnoreCase
            );

    /// <summary>Returns the pattern that matches only the given text.</summary>
    public static string Escape(string text) => Special.Replace(text, found => $"${{{found.Value}}}");

    /// <summary>Returns the text of a value that is compared without wildcards.</summary>
    public static string Unescape(string value) => Escaped.Replace(value, "$1");

    /// <summary>Replaces each escape by <c>?</c>, so that the result matches at least what the pattern does.</summary>
    public static string WithoutEscapes(string pattern) => Escaped.Replace(pattern, "?");

    /// <summary>Returns the length of the pattern's first element if it matches the character, or else 0.</summary>
    private static int MatchOne(ReadOnlySpan<char> pattern, char actual) =>
        pattern switch
        {
            ['$', '{', ('*' or '?' or '$') and var literal, '}', ..] => literal == actual ? EscapeLength : 0,
            [var first, ..] => first == '?' || first == actual ? 1 : 0,
            _ => 0,
        };
}
