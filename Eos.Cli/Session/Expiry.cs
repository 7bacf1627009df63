using System.Globalization;
using Eos.Kernel;

namespace Eos.Cli;

/// <summary>The values of <c>--expires</c>.</summary>
internal static class Expiry
{
    public const string Description = "The expiration time: a duration such as 12h or 30d, or a Unix timestamp.";

    /// <summary>Turns a duration into a timestamp. The node checks any other text.</summary>
    public static string? TimestampOf(string? typed, IClock clock) =>
        typed is [.., > '9'] && LongSpan.Parse(typed) is { } span
            ? (clock.Now.Seconds + (long)span.TotalSeconds).ToString(CultureInfo.InvariantCulture)
            : typed;
}
