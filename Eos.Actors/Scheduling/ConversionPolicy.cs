using Eos.Api;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>
/// Evaluates the <c>policy.conversion…</c> keys of a space. <c>EVENT=LAYOUT@SPACE</c> converts a file of that space
/// when it is closed, and <c>EVENT.size</c> restricts the rule by file size.
/// </summary>
internal static class ConversionPolicy
{
    /// <summary>The on/off key in the space <c>default</c>, and the prefix of the other keys.</summary>
    public const string Key = "policy.conversion";

    public const string Creation = "creation",
        Injection = "injection",
        Access = "access";

    /// <summary>Validates a conversion setting of a space. Returns null if it is valid.</summary>
    public static Refusal? Check(string key, string value)
    {
        if (key == Key)
            return value is "on" or "off" ? null : Invalid("on or off");
        if (key.EndsWith(".size", StringComparison.Ordinal))
            return ParseLimit(value) is null ? Invalid("<BYTES or >BYTES") : null;
        return value.Split('@') is [var layout, { Length: > 0 }]
            ? Conversion.Check(Conversion.RulePrefix, layout)
            : Invalid("LAYOUT@SPACE");

        Refusal Invalid(string wanted) => new(Errno.Invalid, $"'{key}' must be {wanted}, not '{value}'");
    }

    /// <summary>Returns the conversion for a file, or null if no rule matches or the file already conforms.</summary>
    /// <param name="keys">The settings of the file's current space.</param>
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
        text is ['<' or '>', .. var digits] && Digits.TryParse(digits, out ulong bytes)
            ? size => text[0] == '<' ? size < bytes : size > bytes
            : null;
}
