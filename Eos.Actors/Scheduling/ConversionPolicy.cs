using System.Globalization;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>
/// The keys `policy.conversion…` of a space: `EVENT=LAYOUT@SPACE` converts a file of that space when it is closed, and
/// `EVENT.size` limits that by size. Pure.
/// </summary>
internal static class ConversionPolicy
{
    /// <summary>The switch, in the space `default`, and what the other keys begin with.</summary>
    public const string Key = "policy.conversion";

    public const string Creation = "creation",
        Injection = "injection",
        Access = "access";

    /// <summary>Why a space may not have this; null: it may.</summary>
    public static Refusal? Check(string key, string value)
    {
        if (key == Key)
            return value is "on" or "off" ? null : Invalid("on or off");
        if (key.EndsWith(".size", StringComparison.Ordinal))
            return ParseLimit(value) is null ? Invalid("<BYTES or >BYTES") : null;
        return value.Split('@') is [var layout, { Length: > 0 }]
            ? Conversion.Check(Conversion.RulePrefix, layout)
            : Invalid("LAYOUT@SPACE");

        Refusal Invalid(string wanted) => new(Errno.Invalid, $"'{key}' is {wanted}, not '{value}'");
    }

    /// <summary>Null: no rule fits, or the file is stored so already.</summary>
    /// <param name="keys">Of the space where the file is.</param>
    public static Conversion? Find(
        IReadOnlyDictionary<string, string> keys,
        string space,
        string occasion,
        Content file
    )
    {
        if (keys.GetValueOrDefault($"{Key}.{occasion}")?.Split('@') is not [var layout, var target])
            return null;
        if (keys.TryGetValue($"{Key}.{occasion}.size", out var limit) && ParseLimit(limit)?.Invoke(file.Size) != true)
            return null;

        var wanted = Conversion.Parse(layout, target, "", file.Layout).Conversion;
        return wanted?.Layout == file.Layout && wanted.Space == space ? null : wanted;
    }

    private static Func<ulong, bool>? ParseLimit(string text) =>
        text is ['<' or '>', .. var digits]
        && ulong.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes)
            ? size => text[0] == '<' ? size < bytes : size > bytes
            : null;
}
