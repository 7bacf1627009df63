using System.Collections.Immutable;
using System.Globalization;
using System.Text.RegularExpressions;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>A file selection rule: <c>PATTERN:AGE[:&lt;SIZE|:&gt;SIZE]</c>.</summary>
internal sealed record LruMatch(string Pattern, Regex Names, TimeSpan Age, char Comparison, ulong Size)
{
    public bool Matches(FileEntry entry, Instant now)
    {
        var size = entry.File.Content.Size;
        return now - entry.File.Times.Changed > Age
            && (Comparison != '<' || size < Size)
            && (Comparison != '>' || size > Size)
            && Names.IsMatch(entry.Name);
    }
}

/// <summary>The LRU policy in a directory's attributes. Invalid attributes are ignored.</summary>
/// <param name="EmptyAge">The age at which an empty directory is removed, or null for never.</param>
/// <param name="Watermarks">The low and high fractions of the project quota, or null if unset.</param>
/// <param name="Fault">The error in an invalid attribute, or null if all are valid.</param>
internal sealed record LruPolicy(
    TimeSpan? EmptyAge,
    ImmutableArray<LruMatch> Expiries,
    ImmutableArray<LruMatch> Conversions,
    (double Low, double High)? Watermarks,
    Refusal? Fault
);

/// <summary>Parses and validates the <c>sys.lru.*</c> attributes. Pure.</summary>
internal static class LruRules
{
    public const string Prefix = "sys.lru.";

    private const string Empty = Prefix + "expire.empty",
        Expire = Prefix + "expire.match",
        Convert = Prefix + "convert.match",
        Low = Prefix + "lowwatermark",
        High = Prefix + "highwatermark";

    /// <summary>The age units, in seconds. Omits "m", because EOS reads "10m" as ten million seconds.</summary>
    private static readonly (string Suffix, long Seconds)[] Units =
    [
        ("min", 60),
        ("mo", 31 * 86_400),
        ("s", 1),
        ("h", 3600),
        ("d", 86_400),
        ("w", 7 * 86_400),
        ("y", 365 * 86_400),
        ("", 1),
    ];

    /// <summary>Returns an error if the attribute is an LRU setting with an invalid value, or null.</summary>
    public static Refusal? Check(string key, string value) =>
        key switch
        {
            Empty when ParseAge(value) is null => Invalid(
                key,
                value,
                "an age such as 30s, 10min, 2h, 7d, 1w, 1mo or 1y"
            ),
            Expire when ParseRules(value, isGlob: false) is null => Invalid(
                key,
                value,
                "a comma-separated list of REGEX:AGE[:<SIZE|:>SIZE]"
            ),
            Convert when ParseRules(value, isGlob: true) is null => Invalid(
                key,
                value,
                "a comma-separated list of GLOB:AGE[:<SIZE|:>SIZE]"
            ),
            Low or High when ParseFraction(value) is null => Invalid(key, value, "a percentage above 0 and below 100"),
            _ => null,
        };

    public static LruPolicy Parse(IReadOnlyDictionary<string, string> attributes)
    {
        var fault = attributes
            .Select(attribute => Check(attribute.Key, attribute.Value))
            .FirstOrDefault(refusal => refusal is not null);
        var (low, high) = (ParseFraction(Text(Low)), ParseFraction(Text(High)));
        if (low > high)
            fault ??= new Refusal(Errno.Invalid, $"{Low} must not be above {High}");

        return new LruPolicy(
            ParseAge(Text(Empty)),
            ParseRules(Text(Expire), isGlob: false) ?? [],
            ParseRules(Text(Convert), isGlob: true) ?? [],
            low <= high ? (low.Value, high.Value) : null,
            fault
        );

        string Text(string key) => attributes.GetValueOrDefault(key, "");
    }

    private static Refusal Invalid(string key, string value, string wanted) =>
        new(Errno.Invalid, $"{key} must be {wanted}, not '{value}'");

    private static double? ParseFraction(string text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var percent)
        && percent is > 0 and < 100
            ? percent / 100
            : null;

    private static TimeSpan? ParseAge(string text)
    {
        var (suffix, seconds) = Units.First(unit => text.EndsWith(unit.Suffix, StringComparison.Ordinal));
        var isNumber = Digits.TryParse(text.AsSpan(0, text.Length - suffix.Length), out uint count);
        return isNumber && count * seconds <= uint.MaxValue ? TimeSpan.FromSeconds(count * seconds) : null;
    }

    /// <summary>Parses a list of rules. Returns null if any rule is invalid.</summary>
    private static ImmutableArray<LruMatch>? ParseRules(string text, bool isGlob)
    {
        var matches = text.Split(',').Select(rule => ParseRule(rule, isGlob)).ToList();
        return matches.Contains(null) ? null : [.. matches.OfType<LruMatch>()];
    }

    private static LruMatch? ParseRule(string rule, bool isGlob)
    {
        if (
            rule.Split(':') is not [{ Length: > 0 } pattern, var age, .. { Length: <= 1 } limit]
            || ParseAge(age) is not { } least
        )
            return null;
        if (
            CompilePattern(
                isGlob || pattern == "*"
                    ? Regex.Escape(pattern).Replace(@"\*", ".*", StringComparison.Ordinal)
                    : pattern
            )
            is not { } names
        )
            return null;

        return limit switch
        {
            [] => new LruMatch(pattern, names, least, ' ', 0),
            [[('<' or '>') and var comparison, .. var size]] when ByteCount.Parse(size.TrimEnd('B')) is { } bytes =>
                new LruMatch(pattern, names, least, comparison, bytes),
            _ => null,
        };
    }

    /// <summary>Compiles a pattern that matches whole names in linear time. Returns null if invalid.</summary>
    private static Regex? CompilePattern(string pattern)
    {
        const RegexOptions options = RegexOptions.NonBacktracking | RegexOptions.Singleline;
        try
        {
            _ = new Regex(pattern); // Parse it alone, so that it cannot close the enclosing group.
            return new Regex($@"\A(?:{pattern})\z", options);
        }
        catch (Exception wrong) when (wrong is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }
}
