using System.Collections.Frozen;

namespace Eos.Host.Http;

/// <summary>Maps the method and subresource of a bucket or object request to its handler.</summary>
internal static class S3Routes
{
    private const string SessionToken = "x-amz-security-token";

    /// <summary>The query parameters that select a subresource. Version 2 signatures cover them.</summary>
    public static readonly FrozenSet<string> Subresources = (
        "abac accelerate acl analytics annotation attributes cors delete encryption intelligent-tiering inventory "
        + "legal-hold lifecycle location logging metadataConfiguration metadataTable metrics notification object-lock "
        + "ownershipControls policy policyStatus publicAccessBlock renameObject replication requestPayment restore "
        + "retention select session tagging torrent uploadId uploads versioning versions website"
    )
        .Split(' ')
        .ToFrozenSet();

    /// <summary>The prefixes of headers that request unsupported features.</summary>
    private static readonly string[] UnsupportedHeaderPrefixes =
    [
        "x-amz-server-side-encryption",
        "x-amz-copy-source-server-side-encryption",
        "x-amz-write-offset-bytes",
        "x-amz-website-redirect-location",
        "x-amz-object-ownership",
        SessionToken,
        "x-amz-mfa",
    ];

    /// <exception cref="S3Error">The request is not supported.</exception>
    public static Func<S3Call, Task> Find(S3Request request)
    {
        CheckHeaders(request.Headers);
        var part = SubresourceOf(request);
        var route = request switch
        {
            { Bucket: "", Method: "GET" } when part.Length == 0 => Buckets.ListAsync,
            { Bucket: "" } => null,
            { Key: "" } => OfBucket(request.Method, part),
            _ => OfObject(request.Method, part, request.Header("x-amz-copy-source") is not null),
        };
        return route is not null
            ? call => route(call.For(S3Action.Of(request, part)))
            : throw (
                part.Length > 0
                    ? S3Error.NotImplemented($"{request.Method} ?{part}")
                    : new S3Error(405, "MethodNotAllowed", $"{request.Method} is not allowed for this resource")
            );
    }

    /// <summary>Returns the subresource that a request selects, or an empty string.</summary>
    public static string SubresourceOf(S3Request request) =>
        string.Join('&', request.QueryParameters.Select(pair => pair.Name).Where(Subresources.Contains));

    public static void CheckHeaders(IReadOnlyDictionary<string, string> headers)
    {
        foreach (var (name, value) in headers)
        {
            if (name == SessionToken && value.Length == 0)
                continue; // Clients send this when AWS_SESSION_TOKEN is set but empty.
            if (Array.Exists(UnsupportedHeaderPrefixes, start => name.StartsWith(start, StringComparison.Ordinal)))
                throw S3Error.NotImplemented($"the header {name}");
        }

        if (
            headers.GetValueOrDefault("x-amz-storage-class") is { Length: > 0 } wanted
            && !StorageClasses.IsKnown(wanted)
        )
            throw new S3Error(400, "InvalidStorageClass", $"there is no storage class {wanted}");
    }

    private static Func<S3Call, Task>? OfBucket(string method, string part) =>
        (method, part) switch
        {
            ("GET", "") => KeyListings.ListAsync,
            ("HEAD", "") => Buckets.HeadAsync,
            ("PUT", "") => Buckets.CreateAsync,
            ("DELETE", "") => Buckets.DeleteAsync,
            ("POST", "delete") => ObjectRemovals.RemoveManyAsync,
            ("GET", "versions") => KeyListings.ListVersionsAsync,
            ("GET", "uploads") => UploadListings.ListUploadsAsync,
            ("GET", "acl") => BucketSettings.GetGrantsAsync,
            ("PUT", "acl") => BucketSettings.PutGrantsAsync,
            ("GET", "policy") => BucketPolicies.GetAsync,
            ("PUT", "policy") => BucketPolicies.PutAsync,
            ("DELETE", "policy") => BucketPolicies.DeleteAsync,
            ("GET", "policyStatus") => BucketPolicies.GetStatusAsync,
            _ => BucketSettings.Find(method, part),
        };

    private static Func<S3Call, Task>? OfObject(string method, string part, bool copies) =>
        (method, part) switch
        {
            ("GET" or "HEAD", "") => ObjectReads.GetAsync,
            ("PUT", "") => copies ? ObjectWrites.CopyAsync : ObjectWrites.PutAsync,
            ("DELETE", "") => ObjectRemovals.RemoveAsync,
            ("POST", "restore") => StorageClasses.RestoreAsync,
            ("GET", "attributes") => ObjectReads.GetAttributesAsync,
            ("POST", "uploads") => Multipart.BeginAsync,
            ("PUT", "uploadId") => copies ? Multipart.CopyPartAsync : Multipart.PutPartAsync,
            ("POST", "uploadId") => Completion.RunAsync,
            ("DELETE", "uploadId") => Multipart.AbortAsync,
            ("GET", "uploadId") => UploadListings.ListPartsAsync,
            ("GET", "acl") => ObjectSettings.GetGrantsAsync,
            ("PUT", "acl") => ObjectSettings.PutGrantsAsync,
            ("GET", "tagging") => ObjectSettings.GetTagsAsync,
            ("PUT" or "DELETE", "tagging") => ObjectSettings.SetTagsAsync,
            ("GET", "retention") => ObjectSettings.GetRetentionAsync,
            ("PUT", "retention") => ObjectSettings.PutRetentionAsync,
            ("GET", "legal-hold") => ObjectSettings.GetLegalHoldAsync,
            ("PUT", "legal-hold") => ObjectSettings.PutLegalHoldAsync,
            _ => null,
        };
}
