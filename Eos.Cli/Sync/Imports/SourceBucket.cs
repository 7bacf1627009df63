using System.Net;
using System.Xml.Linq;
using Amazon.S3;
using Amazon.S3.Model;
using Eos.Api;
using ObjectAttributes = Eos.Api.ObjectAttributes;

namespace Eos.Cli.Sync;

/// <summary>A bucket setting, with its value as Eos stores it, or empty if it is not set.</summary>
/// <param name="Kind">The name under which it is counted if the copy lacks it.</param>
internal sealed record BucketSetting(string Kind, string Key, string Value);

/// <summary>Reads the settings of a bucket on another server. What it does not reveal is noted as unknown.</summary>
internal sealed class SourceBucket(S3Bucket bucket, Omissions omissions, CancellationToken cancel)
{
    private const string CorsKey = ObjectAttributes.User + "cors";

    private readonly AmazonS3Client _client = bucket.Client;
    private readonly string _name = bucket.Name;

    public S3Bucket Bucket => bucket;

    /// <summary>The versioning status, which is empty if it was never enabled, or null if it is unknown.</summary>
    public string? Versioning { get; private set; }

    /// <summary>The object lock setting, which is empty if there is none, or null if it is unknown.</summary>
    public string? ObjectLock { get; private set; }

    /// <summary>The policy, which is empty if there is none, or null if it is unknown.</summary>
    public string? Policy { get; private set; }

    /// <summary>The lifecycle rules, or null if they are unknown.</summary>
    public List<LifecycleRule>? Lifecycle { get; private set; }

    /// <summary>The owner's id, or empty if the ACL is unknown or only a placeholder, as MinIO's is.</summary>
    public string OwnerId { get; private set; } = "";

    /// <summary>The grants to users other than the owner.</summary>
    public List<S3Grant> Grants { get; private set; } = [];

    /// <summary>The known settings that need no translation.</summary>
    public List<BucketSetting> Settings { get; } = [];

    public async Task ReadAsync()
    {
        Versioning = await AddAsync(
            "versioning settings",
            ObjectAttributes.Versioning,
            () => _client.GetBucketVersioningAsync(_name, cancel),
            found => found.VersioningConfig?.Status?.Value is ("Enabled" or "Suspended") and var status ? status : "",
            unknownKind: Omissions.Versions
        );
        ObjectLock = await AddAsync(
            Omissions.ObjectLocks,
            ObjectAttributes.ObjectLock,
            () => _client.GetObjectLockConfigurationAsync(new() { BucketName = _name }, cancel),
            found => FormatLock(found.ObjectLockConfiguration)
        );
        await AddAsync(
            "bucket tags",
            ObjectAttributes.Tags,
            () => _client.GetBucketTaggingAsync(new() { BucketName = _name }, cancel),
            found => ListedObject.FormatTags(found.TagSet)
        );
        await AddAsync(
            "CORS settings",
            CorsKey,
            () => _client.GetCORSConfigurationAsync(_name, cancel),
            found => FormatCors(found.Configuration?.Rules ?? [])
        );
        await AddAsync(
            "public access blocks",
            PublicAccess.Key,
            () => _client.GetPublicAccessBlockAsync(new() { BucketName = _name }, cancel),
            found => FormatBlock(found.PublicAccessBlockConfiguration)
        );

        // For a bucket without a policy, the SDK returns the error document as the policy.
        await AskAsync(
            "policies",
            () => _client.GetBucketPolicyAsync(_name, cancel),
            found => Policy = found is { HttpStatusCode: HttpStatusCode.OK, Policy: { } json } ? json : ""
        );
        await AskAsync(
            "lifecycle rules",
            () => _client.GetLifecycleConfigurationAsync(_name, cancel),
            found => Lifecycle = found?.Configuration?.Rules ?? []
        );
        await AskAsync(
            "ACLs",
            () => _client.GetBucketAclAsync(new() { BucketName = _name }, cancel),
            found =>
            {
                OwnerId = found?.Owner?.Id ?? "";
                Grants = OwnerId.Length == 0 ? [] : BucketAccessMap.OthersOf(found!.Grants, OwnerId);
            }
        );
        await CountUncopiedAsync();
    }

    private static string FormatLock(ObjectLockConfiguration? setting) =>
        setting?.ObjectLockEnabled != ObjectLockEnabled.Enabled ? ""
        : setting.Rule?.DefaultRetention is not { Mode: not null } period ? "Enabled"
        : period.Days > 0 ? $"{period.Mode},Days,{period.Days}"
        : $"{period.Mode},Years,{period.Years}";

    private static string FormatBlock(PublicAccessBlockConfiguration? flags)
    {
        var block =
            (flags?.BlockPublicAcls == true ? PublicAccessBlock.BlockPublicAcls : default)
            | (flags?.IgnorePublicAcls == true ? PublicAccessBlock.IgnorePublicAcls : default)
            | (flags?.BlockPublicPolicy == true ? PublicAccessBlock.BlockPublicPolicy : default)
            | (flags?.RestrictPublicBuckets == true ? PublicAccessBlock.RestrictPublicBuckets : default);
        return block == PublicAccessBlock.None ? "" : $"{block}";
    }

    private static string FormatCors(List<CORSRule> rules)
    {
        var elements = rules.Select(rule => new XElement(
            "CORSRule",
            rule.Id is null ? null : new XElement("ID", rule.Id),
            Each("AllowedHeader", rule.AllowedHeaders),
            Each("AllowedMethod", rule.AllowedMethods),
            Each("AllowedOrigin", rule.AllowedOrigins),
            Each("ExposeHeader", rule.ExposeHeaders),
            rule.MaxAgeSeconds is null ? null : new XElement("MaxAgeSeconds", rule.MaxAgeSeconds)
        ));
        return rules.Count == 0
            ? ""
            : new XElement("CORSConfiguration", elements).ToString(SaveOptions.DisableFormatting);

        static IEnumerable<XElement>? Each(string name, List<string>? values) =>
            values?.Select(value => new XElement(name, value));
    }

    /// <summary>Counts the settings that Eos lacks, or that name services of the source.</summary>
    private async Task CountUncopiedAsync()
    {
        await CountAsync(
            "notification rules",
            () => _client.GetBucketNotificationAsync(_name, cancel),
            found =>
                (found.QueueConfigurations?.Count ?? 0)
                + (found.TopicConfigurations?.Count ?? 0)
                + (found.LambdaFunctionConfigurations?.Count ?? 0)
        );
        await CountAsync(
            "encryption settings",
            () => _client.GetBucketEncryptionAsync(new() { BucketName = _name }, cancel),
            found => found.ServerSideEncryptionConfiguration?.ServerSideEncryptionRules?.Count
        );
        await CountAsync(
            "replication rules",
            () => _client.GetBucketReplicationAsync(new() { BucketName = _name }, cancel),
            found => found.Configuration?.Rules?.Count
        );
        await CountAsync(
            "website settings",
            () => _client.GetBucketWebsiteAsync(_name, cancel),
            found =>
                found.WebsiteConfiguration is { IndexDocumentSuffix: not null } or { RedirectAllRequestsTo: not null }
                    ? 1
                    : 0
        );
    }

    private Task<bool> CountAsync<T>(string kind, Func<Task<T>> request, Func<T, int?> count)
        where T : class => AskAsync(kind, request, found => omissions.Add(kind, found is null ? 0 : count(found) ?? 0));

    /// <returns>The setting's value, or null if it is unknown.</returns>
    private async Task<string?> AddAsync<T>(
        string kind,
        string key,
        Func<Task<T>> request,
        Func<T, string> format,
        string? unknownKind = null
    )
        where T : class =>
        await AskAsync(unknownKind ?? kind, request, found =>
            Settings.Add(new(kind, key, found is null ? "" : format(found)))
        )
            ? Settings[^1].Value
            : null;

    private Task<bool> AskAsync<T>(string kind, Func<Task<T>> request, Action<T?> take)
        where T : class => omissions.AskAsync(kind, async () => take(await bucket.FindAsync("", request, cancel)));
}
