using Eos.Api;
using Eos.Host.Callers;

namespace Eos.Host.Http;

/// <summary>The action of a request, named as in bucket policies but without the <c>s3:</c> prefix.</summary>
/// <param name="Key">The object key, or null for a bucket action.</param>
internal sealed record S3Action(string Name, string? Key)
{
    /// <summary>The form fields that replace the headers, or null to use the request's headers.</summary>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }

    /// <summary>The tags to be set, encoded like <c>x-amz-tagging</c>, or null to use that header.</summary>
    public string? Tags { get; init; }

    /// <summary>The version id, which is empty for the latest version, or null to use that of the query.</summary>
    public string? Version { get; private init; }

    public bool IsReading =>
        Name.StartsWith("Get", StringComparison.Ordinal) || Name.StartsWith("List", StringComparison.Ordinal);

    /// <summary>The corresponding action without versions, or null if this one is not about versions.</summary>
    private string? PlainName =>
        Name == "ListBucketVersions" ? "ListBucket"
        : Name.Contains("ObjectVersion", StringComparison.Ordinal) ? Name.Replace("ObjectVersion", "Object")
        : null;

    /// <summary>Returns the action of a request that matched a route.</summary>
    /// <param name="part">The subresource in the query.</param>
    public static S3Action Of(S3Request request, string part)
    {
        var verb = request.Method switch
        {
            "GET" or "HEAD" => "Get",
            "DELETE" when part is "" or "policy" || request.Key.Length > 0 => "Delete",
            _ => "Put",
        };
        return request.Key.Length == 0
            ? new(request.Bucket.Length == 0 ? "ListAllMyBuckets" : OfBucket(verb, part), null)
            : new(OfObject(verb, part, request.Has("versionId")), request.Key);
    }

    public static S3Action OnObject(string verb, string key, string version) =>
        new(OfObject(verb, "", version.Length > 0), key) { Version = version };

    public PolicyRequest ToRequest(S3Call call)
    {
        var (request, headers) = (call.Request, Headers ?? call.Request.Headers);
        var conditions = new ConditionValues(this, request);
        (string Key, string? Value)[] values =
        [
            ("aws:securetransport", call.Http.Request.IsHttps ? "true" : "false"),
            ("aws:referer", request.Header("referer")),
            ("aws:useragent", request.Header("user-agent")),
            ($"s3:{ServerSideEncryption.Header}", IsEncryptedPart(call) ? ServerSideEncryption.Algorithm : null),
            .. conditions.Read(),
        ];
        var context = PolicyCondition.ContextOf(
            CallerCredentials.HostOf(call.Http.Connection.RemoteIpAddress!),
            call.Dependencies.Clock.Now
        );
        return new(
            [Name, .. ImpliedBy(headers)],
            Key,
            context.SetItems(
                values.Where(one => one.Value is not null).Select(one => KeyValuePair.Create(one.Key, one.Value!))
            )
        )
        {
            SideActions = [.. SideActionsOf(call, headers, hasTags: conditions.Tags.Any())],
        };
    }

    /// <summary>
    /// Describes the action for the policy of a key or session. There, only listings have a prefix, and a Deny of an
    /// action also covers its versions.
    /// </summary>
    public PolicyRequest ToCredentialRequest(S3Call call)
    {
        var request = ToRequest(call);
        if (PlainName is { } plain)
            request = request with { SideActions = request.SideActions.Add(plain) };
        return new ConditionValues(this, call.Request).IsListing
            ? request
            : request with
            {
                Context = request.Context.Remove(ConditionValues.PrefixKey),
            };
    }

    /// <summary>Only the start of a multipart upload has the encryption header, so policies test it there.</summary>
    private static bool IsEncryptedPart(S3Call call) =>
        call.Request.Has("uploadId") && call.Dependencies.RequiresEncryption();

    private static string OfBucket(string verb, string part) =>
        (verb, part) switch
        {
            ("Get", "" or "events") => "ListBucket",
            ("Put", "") => "CreateBucket",
            (_, "delete") => "DeleteObjects",
            (_, "versions") => "ListBucketVersions",
            (_, "uploads") => "ListBucketMultipartUploads",
            (_, "lifecycle" or "encryption" or "replication") => $"{verb}{Capitalized(part)}Configuration",
            (_, "object-lock") => $"{verb}BucketObjectLockConfiguration",
            _ => $"{verb}Bucket{Capitalized(part)}",
        };

    private static string OfObject(string verb, string part, bool hasVersion) =>
        (verb, part) switch
        {
            ("Get", "uploadId") => "ListMultipartUploadParts",
            ("Delete", "uploadId") => "AbortMultipartUpload",
            (_, "uploadId" or "uploads") or ("Put", "") => "PutObject",
            (_, "restore") => "RestoreObject",
            (_, "retention") => $"{verb}ObjectRetention",
            (_, "legal-hold") => $"{verb}ObjectLegalHold",
            _ => $"{verb}Object{(hasVersion ? "Version" : "")}{Capitalized(part == "attributes" ? "" : part)}",
        };

    private static string Capitalized(string name) =>
        name.Length == 0 ? "" : char.ToUpperInvariant(name[0]) + name[1..];

    /// <inheritdoc cref="PolicyRequest.SideActions"/>
    private IEnumerable<string> SideActionsOf(S3Call call, IReadOnlyDictionary<string, string> headers, bool hasTags)
    {
        // Without versioning, the version "null" is only another name of the object.
        if (PlainName is { } plain && call.RequestedBucket is { Versioning: BucketVersioning.Off })
            yield return plain;
        if (Name == "PutObject" && hasTags)
            yield return "PutObjectTagging";
        if (Name == "PutObject" && headers.GetValueOrDefault("x-amz-acl") is not (null or "" or "private"))
            yield return "PutObjectAcl";
        if (Name is "GetObject" or "GetObjectVersion" && call.Request.Has("attributes"))
            yield return $"{Name}Attributes";
    }

    /// <summary>Returns the additional actions that the request's headers imply.</summary>
    private IEnumerable<string> ImpliedBy(IReadOnlyDictionary<string, string> headers)
    {
        if (
            !IsReading
            && "true".Equals(
                headers.GetValueOrDefault("x-amz-bypass-governance-retention"),
                StringComparison.OrdinalIgnoreCase
            )
        )
            yield return "BypassGovernanceRetention";
        if (Name is not ("PutObject" or "CreateBucket"))
            yield break;
        if (
            headers.GetValueOrDefault("x-amz-acl") is "public-read" or "public-read-write" or "authenticated-read"
            || headers.Keys.Any(name => name.StartsWith("x-amz-grant-", StringComparison.Ordinal))
        )
            yield return "PutObjectAcl";
        if (headers.ContainsKey($"{ObjectLock.HeaderPrefix}mode"))
            yield return "PutObjectRetention";
        if (headers.ContainsKey($"{ObjectLock.HeaderPrefix}legal-hold"))
            yield return "PutObjectLegalHold";
    }
}
