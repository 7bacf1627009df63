using System.Globalization;

namespace Eos.Cli.Render;

/// <summary>Formats sizes as EOS does: an integer below 10,000, otherwise two decimals and an SI prefix.</summary>
internal static class HumanSize
{
    private const string Units = "kMGTPE";

    /// <summary>Formats a size, such as "9999", "10.00k" or "1.07G". Rounding never yields "1000.00".</summary>
    /// <param name="separator">The text between the number and the unit.</param>
    public static string Format(long bytes, int factor = 1000, string separator = "")
    {
        if (Math.Abs((decimal)bytes) < 10 * factor)
            return bytes.ToString(CultureInfo.InvariantCulture);
        var value = bytes / (decimal)factor;
        var unit = 0;
        while (Math.Abs(Math.Round(value, 2)) >= factor && unit < Units.Length - 1)
        {
            value /= factor;
            unit++;
        }
        return value.ToString("0.00", CultureInfo.InvariantCulture) + separator + Units[unit];
    }

    /// <summary>Formats a size as EOS's <c>du</c> does: "512 B", "12.35 kB" or, in binary units, "12.06 kiB".</summary>
    public static string WithUnit(long bytes, bool isBinary)
    {
        var size = Format(bytes, isBinary ? 1024 : 1000, separator: " ");
        return char.IsAsciiDigit(size[^1]) ? $"{size} B" : size + (isBinary ? "iB" : "B");
    }

    /// <summary>Formats a transfer rate, such as "12.50 MB/s".</summary>
    public static string Rate(long bytes, TimeSpan elapsed)
    {
        var perSecond = elapsed.TotalSeconds <= 0 ? 0 : bytes / elapsed.TotalSeconds;
        return (perSecond / 1e6).ToString("0.00", CultureInfo.InvariantCulture) + " MB/s";
    }
}
