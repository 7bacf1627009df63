using System.Collections.Immutable;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>
/// The target layout and location of a file conversion. Its text form is that of EOS's conversion jobs:
/// <c>FID:SPACE[.GROUP]#LAYOUT[~PLACEMENT]</c>, with 16 hexadecimal digits for FID and 8 for LAYOUT.
/// </summary>
/// <param name="Destination">A space, a group such as <c>default.3</c>, or empty for the file's current space.</param>
internal sealed record Conversion(LayoutId Layout, string Destination)
{
    /// <summary>The prefix of attributes that map a name pattern to <c>LAYOUT[|PLACEMENT]</c>.</summary>
    public const string RulePrefix = "sys.conversion.";

    /// <summary>The placement policy, or empty for scattered.</summary>
    public string Policy { get; init; } = "";

    public string Space => Destination.Split('.')[0];

    /// <summary>The target group, or empty for any group.</summary>
    public string Group => Destination.Contains('.', StringComparison.Ordinal) ? Destination : "";

    public string TextFor(FileId file) =>
        $"{file.Value:x16}:{Destination}#{Layout}{(Policy.Length > 0 ? "~" : "")}{Policy}";

    /// <summary>Checks whether a text is the output of <see cref="TextFor"/> for the file.</summary>
    internal static bool IsTextFor(FileId file, string text) =>
        text.StartsWith($"{file.Value:x16}:", StringComparison.Ordinal);

    /// <summary>Parses the output of <see cref="TextFor"/>.</summary>
    public static Conversion Read(string text)
    {
        var parts = text[(text.IndexOf(':', StringComparison.Ordinal) + 1)..].Split('#', 2);
        var layout = new LayoutId(
            uint.Parse(parts[1].AsSpan(0, 8), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture)
        );
        return new Conversion(layout, parts[0]) { Policy = parts[1][8..].TrimStart('~') };
    }

    /// <summary>Parses an administrator's arguments. The file keeps its checksum type.</summary>
    /// <param name="layout"><c>replica:2</c>, <c>raid6</c>, <c>rs:8+3</c>, or an 8-digit hex layout id.</param>
    /// <param name="now">The file's current layout.</param>
    public static (Conversion? Conversion, Refusal? Refusal) Parse(
        string layout,
        string place,
        string policy,
        LayoutId now
    )
    {
        if (policy.Length > 0 && LayoutPolicy.CheckWord("placementpolicy", policy) is { } bad)
            return (null, bad);

        var (id, refusal) = ParseLayout(layout, now);
        return refusal is null ? (new Conversion(id, place) { Policy = policy }, null) : (null, refusal);
    }

    /// <summary>Parses the value of a conversion attribute.</summary>
    public static (Conversion? Conversion, Refusal? Refusal) ParseRule(string rule, string place, LayoutId now) =>
        rule.Split('|', 2) is [var layout, var policy]
            ? Parse(layout, place, policy, now)
            : Parse(rule, place, "", now);

    /// <summary>Validates a directory attribute. Returns null if it is valid or is not a conversion rule.</summary>
    public static Refusal? Check(string key, string value) =>
        key.StartsWith(RulePrefix, StringComparison.Ordinal)
            ? ParseRule(value, "", LayoutId.Create(LayoutType.Plain, 1, ChecksumType.Adler32)).Refusal
            : null;

    private static (LayoutId Layout, Refusal? Refusal) ParseLayout(string text, LayoutId now)
    {
        if (
            text.Length == 8
            && uint.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value)
        )
        {
            var id = new LayoutId(value).With(now.Checksum);
            var isKnown =
                id.IsCoded
                || (
                    id.Type <= LayoutType.Replica
                    && id.Stripes <= (id.Type == LayoutType.Plain ? 1 : LayoutPolicy.MaxStripes)
                );
            return (
                id,
                isKnown ? CodedLayout.Against(id) : new Refusal(Errno.Invalid, $"'{text}' is not a valid layout")
            );
        }

        var parts = text.StartsWith("rs:", StringComparison.Ordinal) ? [text] : text.Split(':', 2);
        var attributes = new Dictionary<string, string> { ["sys.forced.layout"] = parts[0] };
        if (parts.Length > 1)
            attributes["sys.forced.nstripes"] = parts[1];

        var defaults = new LayoutChoice(
            LayoutType.Plain,
            1,
            now.Checksum,
            (int)(now.Value >> 16 & 0xf),
            LayoutPolicy.DefaultSpace
        );
        var (choice, refusal) = LayoutPolicy.FindSpace(
            new LayoutQuestion(
                defaults,
                RequestOptions.None,
                attributes,
                ImmutableDictionary<string, SpaceFacts>.Empty,
                MayPass: true
            )
        );
        return (choice.Layout, refusal);
    }
}
