using System.Globalization;
using System.Xml.Linq;
using Eos.Api;

namespace Eos.Host.Http;

/// <summary>Parses and formats S3 object lock settings. The directories enforce them.</summary>
internal static class ObjectLock
{
    public const string Key = ObjectAttributes.ObjectLock;

    public const string Root = "ObjectLockConfiguration",
        Enabled = "Enabled",
        HeaderPrefix = "x-amz-object-lock-";

    /// <summary>Validates an object lock configuration and returns the attribute value to store.</summary>
    public static string Check(Bucket bucket, XElement body)
    {
        if (body.Text("ObjectLockEnabled") != Enabled)
            throw S3Error.Malformed("ObjectLockEnabled must be Enabled");
        if (bucket.Versioning != BucketVersioning.Enabled)
            throw new S3Error(409, "InvalidBucketState", "object lock requires a bucket with versioning enabled");
        if (body.Element("Rule")?.Element("DefaultRetention") is not { } defaultRetention)
            return Enabled;
        if (
            defaultRetention.Elements().Where(part => part.Name != "Mode").ToList()
                is not [{ Name.LocalName: "Days" or "Years" } time]
            || !IsMode(defaultRetention.Text("Mode"))
        )
            throw S3Error.Malformed("DefaultRetention must have a Mode and either Days or Years");
        var text = $"{defaultRetention.Text("Mode")},{time.Name},{time.Value.Trim()}";
        return DefaultRetention.Parse(text) is null
            ? throw new S3Error(
                400,
                "InvalidRetentionPeriod",
                $"the retention period must be between 1 day and {DefaultRetention.MaxYears} years"
            )
            : text;
    }

    public static object Xml(string text) =>
        new[]
        {
            new XElement("ObjectLockEnabled", Enabled),
            DefaultRetention.Parse(text) is var (mode, unit, count)
                ? new XElement(
                    "Rule",
                    new XElement("DefaultRetention", new XElement("Mode", mode), new XElement(unit, count))
                )
                : null,
        };

    public static void Require(Bucket bucket)
    {
        if (bucket[Key] is null)
            throw S3Error.Request("object lock is not enabled for the bucket");
    }

    /// <summary>Returns the lock attributes that the headers request for a new version.</summary>
    public static IEnumerable<KeyValuePair<string, string>> For(
        S3Call call,
        IReadOnlyDictionary<string, string> headers
    )
    {
        var (mode, until, hold) = (Header("mode"), Header("retain-until-date"), Header("legal-hold"));
        if ((mode ?? until ?? hold) is not null)
            Require(call.Bucket);
        if (
            (mode ?? until ?? hold) is not null
            && call.IsGranted(call.Bucket, S3Right.WRITE)
            && !call.IsAllowedByPolicy
        )
            throw S3Error.Denied("an ACL grant does not allow locking an object");
        if (hold is not null)
            yield return new(ObjectAttributes.LegalHold, HoldOf(hold));
        if ((mode ?? until) is not null)
            yield return new(ObjectAttributes.Retention, RetentionOf(mode, until, call.Now).Text);

        string? Header(string name) => headers.GetValueOrDefault(HeaderPrefix + name);
    }

    public static string HoldOf(string? status) =>
        status is "ON" or "OFF" ? status : throw S3Error.Malformed("the legal hold status must be ON or OFF");

    public static Retention RetentionOf(string? mode, string? until, DateTimeOffset now)
    {
        if (
            !IsMode(mode)
            || !DateTimeOffset.TryParse(
                until,
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal,
                out var end
            )
        )
            throw S3Error.Malformed(
                $"retention requires a date and the mode {Retention.Governance} or {Retention.Compliance}"
            );
        return end > now
            ? new(mode == Retention.Compliance, end.ToUnixTimeMilliseconds())
            : throw S3Error.Argument("the retention date must be in the future");
    }

    private static bool IsMode(string? mode) => mode is Retention.Governance or Retention.Compliance;
}
