using System.ComponentModel;
using System.Globalization;

namespace Eos.Kernel;

/// <summary>Parses durations entered by administrators.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LongSpan
{
    /// <summary>Parses a number followed by s (the default), min, h, d, w, mo (30 days) or y (365 days).</summary>
    public static TimeSpan? Parse(string text)
    {
        var digits = text.TakeWhile(char.IsAsciiDigit).Count();
        var unit = text[digits..] switch
        {
            "" or "s" => 1L,
            "min" => 60,
            "h" => 3600,
            "d" => 86_400,
            "w" => 7 * 86_400,
            "mo" => 30 * 86_400,
            "y" => 365 * 86_400,
            _ => 0,
        };
        return
            digits is > 0 and < 10
            && unit > 0
            && long.Parse(text.AsSpan(0, digits), CultureInfo.InvariantCulture) * unit < TimeSpan.MaxValue.TotalSeconds
            ? TimeSpan.FromSeconds(long.Parse(text.AsSpan(0, digits), CultureInfo.InvariantCulture) * unit)
            : null;
    }
}
