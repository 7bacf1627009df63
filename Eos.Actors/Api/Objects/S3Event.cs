using System.Globalization;
using System.Text.Json;

namespace Eos.Api;

/// <summary>The S3 event that a change causes for one key. Pure.</summary>
/// <param name="Name">The event name, without the <c>s3:</c> prefix.</param>
internal sealed record S3Event(string Name, string Key, TreeChange Change)
{
    /// <summary>The feed does not record addresses, but parsers require a valid address.</summary>
    private const string UnknownAddress = "0.0.0.0";

    /// <summary>The created file, which supplies the metadata, or null if it is gone or must not be shown.</summary>
    public FileRecord? File { get; init; }

    public bool IsCreation => Name is NotificationRule.Put or NotificationRule.Completed;

    private ObjectOrigin? Origin => IsCreation ? ObjectOrigin.Parse(Change.Origin) : null;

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

    /// <summary>Returns the name under which a rule receives the event, or null if the rule does not match.</summary>
    /// <remarks>A copy or form upload has its own name only for a rule that lists that name.</remarks>
    public string? NameFor(NotificationRule rule)
    {
        var name =
            Origin is { Request: (NotificationRule.Post or NotificationRule.Copy) and var request }
            && rule.Events.Contains(request)
                ? request
                : Name;
        return rule.Matches(name, Key) ? name : null;
    }

    /// <summary>Formats the event for a webhook: an S3 event message, version 2.1, with MinIO's additions.</summary>
    public string ToJson(EventBucket source, NotificationRule rule)
    {
        var (name, key) = (NameFor(rule), Uri.EscapeDataString(Key).Replace("%2F", "/").Replace("%20", "+"));
        return JsonSerializer.Serialize(
            new
            {
                EventName = $"s3:{name}",
                Key = $"{source.Name}/{Key}",
                Records = new[] { ToRecord(source, rule.Id, name!, key) },
            }
        );
    }

    /// <summary>Formats the event for MinIO's listeners, which expect a prefixed name and an unescaped key.</summary>
    public string ToStreamJson(EventBucket source, NotificationRule rule) =>
        JsonSerializer.Serialize(new { Records = new[] { ToRecord(source, rule.Id, $"s3:{NameFor(rule)}", Key) } });

    private object ToRecord(EventBucket source, string ruleId, string name, string key)
    {
        var sequencer = $"{ulong.Parse(Change.Cursor.Split('-')[1], CultureInfo.InvariantCulture):X16}";
        var described = new Dictionary<string, object> { ["key"] = key, ["sequencer"] = sequencer };
        if (IsCreation)
        {
            described["size"] = Change.Size;
            described["eTag"] = Change.ETag.Length > 0 ? Change.ETag.Trim('"') : Change.DerivedETag;
        }
        if (Change.Version.Length > 0)
            described["versionId"] = Change.Version;
        if (File is not null)
            described["userMetadata"] = ObjectAttributes.UserMetadataOf(File);
        if (File?.Attributes.GetValueOrDefault(ObjectAttributes.ContentType) is { } type)
            described["contentType"] = type;

        return new
        {
            eventVersion = "2.1",
            eventSource = "aws:s3",
            awsRegion = "",
            eventTime = Change.Time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture),
            eventName = name,
            userIdentity = new
            {
                principalId = (Origin?.Uid ?? File?.Owner.Uid) is { } uid ? $"{uid}" : source.Instance,
            },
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
                    name = source.Name,
                    ownerIdentity = new { principalId = $"{source.Owner}" },
                    arn = $"arn:aws:s3:::{source.Name}",
                },
                @object = described,
            },
            source = new
            {
                host = "",
                port = "",
                userAgent = Change.UserAgent,
            },
        };
    }
}

/// <summary>Identifies the bucket that an event comes from.</summary>
/// <param name="Owner">The uid of the bucket's owner.</param>
internal sealed record EventBucket(string Instance, string Name, uint Owner);
