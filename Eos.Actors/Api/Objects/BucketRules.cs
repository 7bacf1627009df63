using System.Globalization;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// The rules that a versioned bucket imposes on writes through any protocol. The gateway sends them with each write
/// because a directory has no reference to its bucket.
/// </summary>
/// <param name="IsEnabled">Whether versioning is enabled rather than suspended.</param>
/// <param name="Retention">The retention attribute of a new version, or empty for none.</param>
[Wire("bucket-rules")]
internal sealed partial record BucketRules([Field(1)] bool IsEnabled, [Field(2)] string Retention)
{
    public static bool HasVersioning(DirectoryRecord directory) =>
        directory.Attributes.ContainsKey(ObjectAttributes.Versioning);

    public static BucketRules Of(DirectoryRecord bucket, Instant now) =>
        new(
            ObjectAttributes.VersioningOf(bucket) == BucketVersioning.Enabled,
            DefaultRetention.Parse(bucket.Attributes.GetValueOrDefault(ObjectAttributes.ObjectLock, ""))?.From(now).Text
                ?? ""
        );
}

/// <summary>A bucket's retention for new versions, stored as <c>MODE,Days,N</c> or <c>MODE,Years,N</c>.</summary>
internal sealed record DefaultRetention(string Mode, string Unit, int Count)
{
    public const int MaxYears = 100;

    /// <summary>Parses a stored default retention. Returns null if the text is invalid.</summary>
    public static DefaultRetention? Parse(string text) =>
        text.Split(',')
            is [
                (Retention.Governance or Retention.Compliance)
                and var mode,
                ("Days" or "Years")
                and var unit,
                var number,
            ]
        && int.TryParse(number, CultureInfo.InvariantCulture, out var count)
        && count > 0
        && count <= (unit == "Days" ? 365 * MaxYears : MaxYears)
            ? new(mode, unit, count)
            : null;

    public Retention From(Instant now)
    {
        var start = now.ToDateTimeOffset();
        var end = Unit == "Days" ? start.AddDays(Count) : start.AddYears(Count);
        return new(Mode == Retention.Compliance, end.ToUnixTimeMilliseconds());
    }
}
