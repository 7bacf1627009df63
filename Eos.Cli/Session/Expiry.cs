using System.Globalization;
using Eos.Kernel;

namespace Eos.Cli;

/// <summary>Parses the value of the <c>--expires</c> option.</summary>
internal static class Expiry
{
    public const string Description = "The expiration time: a duration such as 12h or 30d, or a Unix timestamp.";

    /// <summary>Converts a duration to a Unix timestamp. Other text is left for the server to validate.</summary>
    public static string? TimestampOf(string? typed, IClock clock) =>
        typed is [.., > '9'] && LongSpan.Parse(typed) is { } span
            ? (clock.Now.Seconds + (long)span.TotalSeconds).ToString(CultureInfo.InvariantCulture)
            : typed;
}
