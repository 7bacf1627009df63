using System.ComponentModel;
using System.Globalization;

namespace Eos.Kernel;

/// <summary>
/// Parses sizes such as <c>1000</c>, <c>64M</c>, <c>1.5T</c>, <c>2TB</c>, <c>10 GB</c> and <c>4GiB</c>. Units without
/// <c>i</c> are powers of 1000, as in EOS.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ByteCount
{
    private const string Units = "KMGTPE";

    /// <summary>Returns the size in bytes, or null if the text is not a valid size.</summary>
    public static ulong? Parse(string text)
    {
        var rest = text.AsSpan().Trim();
        rest = rest is [_, .., 'B' or 'b'] ? rest[..^1] : rest;
        var isBinary = rest is [_, _, .., 'i'];
        rest = isBinary ? rest[..^1] : rest;
        if (rest.IsEmpty)
            return null;
        var power = Units.IndexOf(char.ToUpperInvariant(rest[^1]), StringComparison.Ordinal) + 1;
        var factor = Factor(isBinary ? 1024 : 1000, power);
        return
            (power > 0 || !isBinary)
            && decimal.TryParse(
                (power > 0 ? rest[..^1] : rest).TrimEnd(),
                NumberStyles.AllowDecimalPoint,
                CultureInfo.InvariantCulture,
                out var value
            )
            && value <= ulong.MaxValue / factor
            ? (ulong)(value * factor)
            : null;
    }

    /// <summary>Formats a size for people, such as <c>512 B</c> or <c>1.25 GB</c>.</summary>
    internal static string Format(ulong bytes)
    {
        var value = (decimal)bytes;
        var power = 0;
        for (; Math.Round(value, 2) >= 1000; power++)
            value /= 1000;
        var unit = power == 0 ? "" : "kMGTPE"[(power - 1)..power];
        return string.Create(CultureInfo.InvariantCulture, $"{value:0.##} {unit}B");
    }

    private static decimal Factor(decimal unit, int power) =>
        Enumerable.Repeat(unit, power).Aggregate(1m, (product, factor) => product * factor);
}
