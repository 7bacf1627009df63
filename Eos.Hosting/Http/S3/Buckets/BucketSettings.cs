using System.Xml.Linq;
using Eos.Api;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Host.Http;

/// <summary>Handles bucket settings. Each is a directory attribute that only the owner may change.</summary>
internal static class BucketSettings
{
    public const string GrantsKey = GrantRules.BucketKey,
        RegionKey = ObjectAttributes.User + "region";

    private const string NoEncryptionCode = "ServerSideEncryptionConfigurationNotFoundError";

    /// <param name="MissingCode">The error code if the setting is unset, or null to return it empty.</param>
    /// <param name="Check">Converts a request body to the attribute value; null if read-only.</param>
    private sealed record Setting(
        string Key,
        string Root,
        string? MissingCode,
        Func<S3Call, XElement, Task<string>>? Check
    )
    {
        /// <summary>Converts the attribute to the root element's content; null if it is stored as XML.</summary>
        public Func<S3Call, string, object>? ToXml { get; init; }

        public bool IsRemovable { get; init; }
    }

    private static readonly Dictionary<string, Setting> All = new()
    {
        ["location"] = new(RegionKey, "LocationConstraint", null, null) { ToXml = (_, region) => region },
        ["versioning"] = new(ObjectAttributes.Versioning, "VersioningConfiguration", null, (call, body) =>
            Task.FromResult(Versioning(call.Bucket, body))
        )
        {
            ToXml = (_, status) => new XElement("Status", status),
        },
        ["tagging"] = new(ObjectAttributes.Tags, "Tagging", "NoSuchTagSet", (_, body) =>
            Task.FromResult(TagList.Of(body.Element("TagSet"), TagList.MaxPerBucket))
        )
        {
            ToXml = (_, text) => TagList.Xml(text),
            IsRemovable = true,
        },
        ["cors"] = new(Cors.Key, Cors.Root, "NoSuchCORSConfiguration", (_, body) => Task.FromResult(Cors.Check(body)))
        {
            IsRemovable = true,
        },
        ["lifecycle"] = new(ObjectAttributes.Lifecycle, ExpiryRule.Root, "NoSuchLifecycleConfiguration", LifecycleAsync)
        {
            ToXml = TransitionSize.Extract,
            IsRemovable = true,
        },
        ["publicAccessBlock"] = new(
            PublicAccess.Key,
            PublicAccess.Root,
            "NoSuchPublicAccessBlockConfiguration",
            (_, body) => Task.FromResult($"{PublicAccess.FromXml(body)}")
        )
        {
            ToXml = (_, text) => PublicAccess.ToXml(PublicAccess.Parse(text)),
            IsRemovable = true,
        },
        ["notification"] = new(
            ObjectAttributes.Notifications,
            NotificationRule.Root,
            null,
            BucketNotifications.SwitchAsync
        ),
        ["encryption"] = new(
            ObjectAttributes.DefaultEncryption,
            "ServerSideEncryptionConfiguration",
            NoEncryptionCode,
            (_, body) => Task.FromResult(ServerSideEncryption.CheckDefault(body))
        )
        {
            IsRemovable = true,
        },
        ["object-lock"] = new(ObjectLock.Key, ObjectLock.Root, "ObjectLockConfigurationNotFoundError", (call, body) =>
            Task.FromResult(ObjectLock.Check(call.Bucket, body))
        )
        {
            ToXml = (_, text) => ObjectLock.Xml(text),
        },
    };

    /// <summary>The error codes of unsupported settings, which clients query to display a bucket.</summary>
    private static readonly Dictionary<string, string> Unsupported = new()
    {
        ["encryption"] = NoEncryptionCode,
        ["website"] = "NoSuchWebsiteConfiguration",
        ["replication"] = "ReplicationConfigurationNotFoundError",
        ["ownershipControls"] = "OwnershipControlsNotFoundError",
    };

    /// <summary>Returns the handler for a method and subresource, or null if there is none.</summary>
    public static Func<S3Call, Task>? Find(string method, string part, bool offersEncryption) =>
        (method, part == "encryption" && !offersEncryption ? null : All.GetValueOrDefault(part)) switch
        {
            ("GET", { } setting) => call => GetAsync(call, setting),
            ("GET", null) when Unsupported.TryGetValue(part, out var code) => call =>
                GetAsync(call, new Setting("", part, code, null)),
            ("PUT", { Check: { } check } setting) => call => PutAsync(call, setting, check),
            ("DELETE", { IsRemovable: true } setting) => call => DeleteAsync(call, setting),
            _ => null,
        };

    public static async Task GetGrantsAsync(S3Call call)
    {
        await call.RequireOwnerAsync(S3Right.READ_ACP);
        await call.Bucket.Grants.AnswerAsync(call, call.Bucket.Owner.Uid);
    }

    public static async Task PutGrantsAsync(S3Call call)
    {
        await call.RequireOwnerAsync(S3Right.WRITE_ACP);
        var owner = call.Bucket.Owner.Uid;
        var grants = await GrantList.ReadAsync(call, owner);
        await StoreAsync(call, call.ClientFor(S3Right.WRITE_ACP), GrantsKey, grants.TextFor(owner));
    }

    /// <summary>Serializes an XML element for storage in a directory attribute.</summary>
    public static string TextOf(XElement element) => DavXml.TextOf(element);

    private static async Task GetAsync(S3Call call, Setting setting)
    {
        await Buckets.RequireReadingAsync(call);
        if (call.Bucket[setting.Key] is not { } text)
            await (
                setting.MissingCode is { } code
                    ? throw new S3Error(404, code, $"the bucket has no {setting.Root}")
                    : call.AnswerAsync(setting.Root)
            );
        else
            await call.AnswerAsync(
                setting.Root,
                setting.ToXml?.Invoke(call, text) ?? S3Xml.Parse(text, setting.Root).Elements()
            );
    }

    private static async Task PutAsync(S3Call call, Setting setting, Func<S3Call, XElement, Task<string>> check)
    {
        await call.RequireOwnerAsync();
        await StoreAsync(call, call.Client, setting.Key, await check(call, await S3Xml.ReadAsync(call, setting.Root)));
    }

    private static async Task DeleteAsync(S3Call call, Setting setting)
    {
        await StoreAsync(call, call.Client, setting.Key, "");
        call.AnswerNoContent();
    }

    /// <summary>Sets a bucket attribute, or removes it if the value is empty.</summary>
    public static async Task StoreAsync(S3Call call, Client.EosClient client, string key, string value)
    {
        try
        {
            try
            {
                await StoreAtAsync(call.Bucket.IdPath);
            }
            catch (EosException noIndex) when (noIndex.Why == Errno.NotSupported)
            {
                await StoreAtAsync(call.Bucket.Path); // An embedded instance without Raft has no lookup by id.
            }
        }
        catch (EosException refusal) when (refusal.Why is Errno.NoData or Errno.NoEntry)
        {
            if (refusal.Why == Errno.NoEntry)
                throw Bucket.Missing();
        }

        Task StoreAtAsync(string bucket) =>
            value.Length > 0
                ? client.SetAttributesAsync(bucket, [new(key, value)], cancel: call.Cancel)
                : client.RemoveAttributeAsync(bucket, key, call.Cancel);
    }

    private static string Versioning(Bucket bucket, XElement body)
    {
        if (body.Text("MfaDelete") == "Enabled")
            throw S3Error.NotImplemented("MfaDelete");
        return body.Text("Status") switch
        {
            nameof(BucketVersioning.Suspended) when bucket[ObjectLock.Key] is not null => throw new S3Error(
                409,
                "InvalidBucketState",
                "versioning cannot be suspended on a bucket with object lock"
            ),
            (nameof(BucketVersioning.Enabled) or nameof(BucketVersioning.Suspended)) and var status => status,
            _ => throw S3Error.Malformed("Status must be Enabled or Suspended"),
        };
    }

    /// <summary>Validates lifecycle rules, and rejects them if no service would apply them.</summary>
    private static async Task<string> LifecycleAsync(S3Call call, XElement body)
    {
        TransitionSize.Add(call, body);
        foreach (var rule in body.Elements("Rule").Where(rule => rule.Element("ID") is null))
            rule.AddFirst(new XElement("ID", Guid.NewGuid().ToString("n")));
        var text = TextOf(body);
        ExpiryRule.Validate(body);
        ExpiryRule.ParseStored(text); // Stored text has a lower element limit than a request.
        var spaces = await call.Dependencies.RootClient.SpacesAsync(call.Cancel);
        return spaces.Rows.Any(space =>
            space.Name == LayoutPolicy.DefaultSpace
            && (
                space.Keys.GetValueOrDefault(Views.SpaceKeys.Lifecycle) == "on"
                || space.Keys.GetValueOrDefault("lru") == "on"
            )
        )
            ? text
            : throw S3Error.Request(
                "lifecycle rules are off until an administrator runs 'eos space config default space.lifecycle=on'"
            );
    }
}
