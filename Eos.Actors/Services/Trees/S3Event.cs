using System.Globalization;
using System.Text.Json;
using Eos.Api;

namespace Eos.Services;

/// <summary>The S3 event that a change causes for one key. Pure.</summary>
/// <param name="Name">The event name, without the <c>s3:</c> prefix.</param>
internal sealed record S3Event(string Name, string Key, TreeChange Change)
{
    /// <summary>The feed does not record clients, but parsers require a valid address.</summary>
    private const string UnknownAddress = "0.0.0.0";

    /// <summary>Whether another protocol has written the object's contents.</summary>
    public bool IsFileWrite =>
        Name == NotificationRule.Put && Change is { Kind: ChangeKind.Created or ChangeKind.Written, ETag: "" };

    /// <param name="bucketPath">The path with which the changes were read.</param>
    public static IEnumerable<S3Event> Of(TreeChange change, string bucketPath)
    {
        var created = change.ETag.Contains('-', StringComparison.Ordinal)
            ? NotificationRule.Completed
            : NotificationRule.Put;
        return change switch
        {
            { IsDirectory: true } or { Effect: KeyEffect.NoObject } => [],
            { Effect: KeyEffect.Marked } => [At(change.Path, NotificationRule.Marked)],
            { Effect: KeyEffect.Reverted } => [At(change.Path, NotificationRule.Deleted)],
            { Kind: ChangeKind.Created or ChangeKind.Written } => [At(change.Path, created)],
            { Kind: ChangeKind.Removed } => [At(change.Path, NotificationRule.Deleted)],
            { Kind: ChangeKind.Renamed } when change.From != change.Path =>
            [
                At(change.From, change.Version.Length > 0 ? NotificationRule.Marked : NotificationRule.Deleted),
                At(change.Path, created),
            ],
            _ => [],
        };

        S3Event At(string path, string name) =>
            new(name, path[(bucketPath.Length + 1)..], path == change.Path ? change : change with { Version = "" });
    }

    /// <summary>Formats the event as an S3 event message, version 2.1.</summary>
    /// <param name="owner">The uid of the bucket's owner.</param>
    public string ToJson(string instance, string bucket, uint owner, string ruleId)
    {
        var sequencer = $"{ulong.Parse(Change.Cursor.Split('-')[1], CultureInfo.InvariantCulture):X16}";
        var described = new Dictionary<string, object>
        {
            ["key"] = Uri.EscapeDataString(Key).Replace("%2F", "/").Replace("%20", "+"),
            ["sequencer"] = sequencer,
        };
        if (Name is NotificationRule.Put or NotificationRule.Completed)
        {
            described["size"] = Change.Size;
            described["eTag"] = Change.ETag.Length > 0 ? Change.ETag.Trim('"') : Change.DerivedETag;
        }
        if (Change.Version.Length > 0)
            described["versionId"] = Change.Version;

        var record = new
        {
            eventVersion = "2.1",
            eventSource = "aws:s3",
            awsRegion = "",
            eventTime = Change.Time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture),
            eventName = Name,
            userIdentity = new { principalId = instance },
            requestParameters = new { sourceIPAddress = UnknownAddress },
            responseElements = new Dictionary<string, string>
            {
                ["x-amz-request-id"] = sequencer,
                ["x-amz-id-2"] = Change.Cursor,
            },
            s3 = new
            {
                s3SchemaVersion = "1.0",
                configurationId = ruleId,
                bucket = new
                {
                    name = bucket,
                    ownerIdentity = new { principalId = $"{owner}" },
                    arn = $"arn:aws:s3:::{bucket}",
                },
                @object = described,
            },
        };
        return JsonSerializer.Serialize(new { Records = new[] { record } });
    }
}
