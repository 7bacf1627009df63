using System.Globalization;

namespace Eos.Kernel;

/// <summary>Formats times for messages.</summary>
internal static class UtcTime
{
    /// <summary>Formats Unix seconds as in <c>2027-01-31 12:00 UTC</c>.</summary>
    public static string Format(long seconds) =>
        DateTimeOffset.FromUnixTimeSeconds(seconds).ToString("yyyy-MM-dd HH:mm' UTC'", CultureInfo.InvariantCulture);
}
