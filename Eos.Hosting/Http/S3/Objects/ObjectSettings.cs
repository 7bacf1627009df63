using System.Xml.Linq;
using Eos.Api;
using Eos.Client;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Gets and sets the ACL, tags, retention and legal hold of an object version.</summary>
internal static class ObjectSettings
{
    public static async Task GetGrantsAsync(S3Call call)
    {
        var file = (await FindAsync(call, S3Right.READ_ACP)).File;
        await GrantList
            .Parse(file.Attributes.GetValueOrDefault(ObjectAttributes.Grants), file.Owner.Uid)
            .AnswerAsync(call, file.Owner.Uid);
    }

    public static async Task PutGrantsAsync(S3Call call)
    {
        var found = await FindAsync(call, S3Right.WRITE_ACP);
        var owner = found.File.Owner.Uid;
        var grants = await GrantList.ReadAsync(call, owner);
        await SetAsync(call, found, ObjectAttributes.Grants, grants.TextForObject(call.Bucket, owner));
    }

    public static async Task GetTagsAsync(S3Call call)
    {
        var file = (await FindAsync(call, S3Right.READ)).File;
        await call.AnswerAsync("Tagging", TagList.Xml(file.Attributes.GetValueOrDefault(ObjectAttributes.Tags, "")));
    }

    public static async Task SetTagsAsync(S3Call call)
    {
        var isRemoval = call.Request.Method == "DELETE";
        var set = isRemoval
            ? null
            : (await S3Xml.ReadAsync(call, "Tagging")).Element("TagSet")
                ?? throw S3Error.Malformed("TagSet is missing");
        var tags = TagList.Of(set, TagList.MaxPerObject);
        call = call.For(call.Action with { Tags = tags });
        await SetAsync(call, await FindAsync(call, S3Right.FULL_CONTROL), ObjectAttributes.Tags, tags);
        if (isRemoval)
            call.AnswerNoContent();
    }

    public static async Task GetRetentionAsync(S3Call call)
    {
        var retention = Retention.Of((await FindLockableAsync(call)).File.Attributes) ?? throw NoLock();
        await call.AnswerAsync(
            "Retention",
            new XElement("Mode", retention.Mode),
            new XElement("RetainUntilDate", S3Xml.Date(retention.End))
        );
    }

    public static async Task PutRetentionAsync(S3Call call)
    {
        var found = await FindLockableAsync(call);
        var body = await S3Xml.ReadAsync(call, "Retention");
        var text = body.HasElements
            ? ObjectLock.RetentionOf(body.Text("Mode"), body.Text("RetainUntilDate"), call.Now).Text
            : "";
        await SetAsync(call, found with { Client = call.Client }, ObjectAttributes.Retention, text);
    }

    public static async Task GetLegalHoldAsync(S3Call call)
    {
        var status = (await FindLockableAsync(call)).File.Attributes.GetValueOrDefault(ObjectAttributes.LegalHold)
            ?? throw NoLock();
        await call.AnswerAsync("LegalHold", new XElement("Status", status));
    }

    public static async Task PutLegalHoldAsync(S3Call call)
    {
        var found = await FindLockableAsync(call);
        var status = ObjectLock.HoldOf((await S3Xml.ReadAsync(call, "LegalHold")).Text("Status"));
        await SetAsync(call, found with { Client = call.Client }, ObjectAttributes.LegalHold, status);
    }

    private static S3Error NoLock() =>
        new(404, "NoSuchObjectLockConfiguration", "the object has no such object lock setting");

    private static Task<FoundObject> FindLockableAsync(S3Call call)
    {
        ObjectLock.Require(call.Bucket);
        return FindAsync(call, S3Right.READ);
    }

    private static async Task<FoundObject> FindAsync(S3Call call, S3Right right)
    {
        var found = await FoundObject.FindAsync(call, right);
        call.SetHeader(ObjectHeaders.VersionHeader, ObjectHeaders.VersionOf(call.Bucket, found.File));
        return found;
    }

    /// <summary>Sets an attribute on exactly the version that was looked up and authorized.</summary>
    private static Task SetAsync(S3Call call, FoundObject found, string key, string value) =>
        found.Client.ChangeKeyAsync(
            call.Bucket.At(call.Request.Key),
            new KeyChange(KeyAction.Describe, call.Bucket.Versioning)
            {
                Version = found.File.VersionId(),
                Expects = found.File.IsNullVersion() ? found.File.Open : null,
                Attributes = NoOptions.Add(key, value),
                BypassesGovernance = call.Request.IsSet("x-amz-bypass-governance-retention"),
            },
            call.Cancel
        );
}
