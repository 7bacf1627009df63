using System.Globalization;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Api;

/// <summary>
/// What a versioned bucket demands of a write by any protocol. A directory does not know its bucket, so the gateway
/// sends this along.
/// </summary>
/// <param name="IsEnabled">False: versioning is suspended.</param>
/// <param name="Retention">The attribute that a new version gets. Empty: none.</param>
internal sealed record BucketRules(bool IsEnabled, string Retention)
{
    public static readonly Shape<BucketRules> Codec = new(
        "bucket-rules",
        (v, w) =>
        {
            w.Flag(1, v.IsEnabled);
            w.Text(2, v.Retention);
        },
        r => new(r.Flag(1), r.Text(2))
    );

    public static bool HasVersioning(DirectoryRecord directory) =>
        directory.Attributes.ContainsKey(ObjectAttributes.Versioning);

    public static BucketRules Of(DirectoryRecord bucket, Instant now) =>
        new(
            ObjectAttributes.VersioningOf(bucket) == BucketVersioning.Enabled,
            DefaultRetention.Parse(bucket.Attributes.GetValueOrDefault(ObjectAttributes.ObjectLock, ""))?.From(now).Text
                ?? ""
        );
}

/// <summary>The retention that a bucket gives to new versions, stored as `MODE,Days,N` or `MODE,Years,N`.</summary>
internal sealed record DefaultRetention(string Mode, string Unit, int Count)
{
    public const int MaxYears = 100;

    /// <summary>Null: the text is not a valid default.</summary>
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
