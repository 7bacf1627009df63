using System.Collections.Immutable;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>
/// How a file is to be stored again. Its text is that of EOS's jobs: `FID:SPACE[.GROUP]#LAYOUT[~PLACEMENT]`, with 16
/// and
/// 8 hexadecimal digits.
/// </summary>
/// <param name="Place">A space, or a group such as `default.3`; empty: the space where the file is.</param>
internal sealed record Conversion(LayoutId Layout, string Place)
{
    /// <summary>Attributes that begin so say, for a pattern of names, `LAYOUT` or `LAYOUT|PLACEMENT`.</summary>
    public const string RulePrefix = "sys.conversion.";

    /// <summary>Empty: scattered.</summary>
    public string Policy { get; init; } = "";

    public string Space => Place.Split('.')[0];

    /// <summary>Empty: any.</summary>
    public string Group => Place.Contains('.', StringComparison.Ordinal) ? Place : "";

    public string TextFor(FileId file) => $"{file.Value:x16}:{Place}#{Layout}{(Policy.Length > 0 ? "~" : "")}{Policy}";

    /// <summary>Whether <see cref="TextFor"/> has written the text.</summary>
    internal static bool IsTextFor(FileId file, string text) =>
        text.StartsWith($"{file.Value:x16}:", StringComparison.Ordinal);

    /// <summary>Reads what <see cref="TextFor"/> has written.</summary>
    public static Conversion Read(string text)
    {
        var parts = text[(text.IndexOf(':', StringComparison.Ordinal) + 1)..].Split('#', 2);
        var layout = new LayoutId(
            uint.Parse(parts[1].AsSpan(0, 8), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture)
        );
        return new Conversion(layout, parts[0]) { Policy = parts[1][8..].TrimStart('~') };
    }

    /// <summary>From the words of an administrator. The file keeps the type of its checksum.</summary>
    /// <param name="layout">`replica:2`, `raid6`, `rs:8+3`, or a layout id of 8 hexadecimal digits.</param>
    /// <param name="now">The layout that the file has.</param>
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

    /// <summary>The same from the value of an attribute.</summary>
    public static (Conversion? Conversion, Refusal? Refusal) ParseRule(string rule, string place, LayoutId now) =>
        rule.Split('|', 2) is [var layout, var policy]
            ? Parse(layout, place, policy, now)
            : Parse(rule, place, "", now);

    /// <summary>Why a directory may not have this attribute; null: it may, or it is no rule.</summary>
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
            return (id, isKnown ? CodedLayout.Against(id) : new Refusal(Errno.Invalid, $"'{text}' is no layout"));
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
