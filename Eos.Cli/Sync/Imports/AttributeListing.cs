using System.Collections.Immutable;
using System.Text.RegularExpressions;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>
/// Parses the output of <c>attr ls</c>. CERN's EOS sorts it by key and escapes nothing, so the value of a user's
/// attribute can contain what looks like a further line.
/// </summary>
internal static partial class AttributeListing
{
    /// <summary>The prefix that replaces <c>sys.</c> in attributes that come from a linked directory.</summary>
    public const string LinkedPrefix = "sys.link.";

    private const string System = "sys.";

    [GeneratedRegex("""\G([^=\n]+)="(.*?)"(?:\n(?=[^=\n]+=")|\n*\z)""", RegexOptions.Singleline)]
    private static partial Regex Pair { get; }

    /// <summary>Checks whether no text of a user precedes the <c>sys.*</c> attributes.</summary>
    public static bool IsTrusted(string text) => text.Length == 0 || string.CompareOrdinal(text, System) >= 0;

    /// <summary>Returns the attributes. Those of the system are missing unless the text is trusted.</summary>
    public static ImmutableSortedDictionary<string, string> Parse(string text)
    {
        var (attributes, lastUserKey) = (NoOptions.ToBuilder(), (string?)null);
        var isTrusted = IsTrusted(text);
        foreach (var pair in Pair.Matches(text).Select(match => match.Groups))
        {
            var (key, value) = (pair[1].Value, pair[2].Value);
            if (!key.StartsWith(System, StringComparison.Ordinal))
                attributes[lastUserKey = key] = value;
            else if (isTrusted && lastUserKey is null)
                attributes.TryAdd(key, value);
            else if (isTrusted)
                attributes[lastUserKey!] += $"\"\n{key}=\"{value}";
        }

        return attributes.ToImmutable();
    }
}
