using System.Text.RegularExpressions;

namespace Eos.Host.Http;

/// <summary>Rejects the requests of AWS's and MinIO's clients that would otherwise run as other requests.</summary>
internal static partial class UnsupportedRequests
{
    /// <summary>The prefixes of headers that request unsupported features.</summary>
    private static readonly string[] HeaderPrefixes =
    [
        "x-amz-write-offset-bytes",
        "x-amz-website-redirect-location",
        "x-amz-object-ownership",
        "x-amz-object-lock-event-hold",
        "x-amz-if-match-initiated-time",
        "x-amz-rename-source",
        "x-amz-mfa",
        "x-minio-source-",
    ];

    /// <summary>Checks for MinIO's admin, KMS and metrics APIs, whose paths look like keys of a bucket.</summary>
    public static bool IsForMinioAdmin(S3Request request) =>
        request is { BucketOfHost: null, Bucket: "minio" } && AdminPath().IsMatch(request.Key);

    /// <param name="part">The subresource in the query.</param>
    /// <param name="offersEncryption">Whether SSE-S3 is available.</param>
    /// <exception cref="S3Error">The request is not supported.</exception>
    public static void Check(S3Request request, string part, bool offersEncryption)
    {
        CheckHeaders(request.Headers, offersEncryption);
        if (request.IsSet("x-minio-extract"))
            throw S3Error.NotImplemented("reading inside a ZIP archive (x-minio-extract)");

        // On a bucket the header is harmless, because one with objects fails with BucketNotEmpty.
        if (request.Key.Length > 0 && request.IsSet("x-minio-force-delete"))
            throw S3Error.NotImplemented("deleting a prefix at once (x-minio-force-delete)");
        if (request.Header("x-amz-bucket-namespace") is not (null or "global"))
            throw S3Error.NotImplemented("the header x-amz-bucket-namespace");
        if (request.Method != "PUT" || part.Length > 0)
            return;
        if (request.Has("partNumber") || request.Header("x-amz-copy-source-range") is not null)
            throw S3Error.Argument("partNumber and x-amz-copy-source-range need an uploadId");
        if (request.Query("versionId") is { Length: > 0 })
            throw S3Error.Argument("an upload cannot choose its versionId");
    }

    /// <summary>Checks the headers of a request, or the fields of a form.</summary>
    public static void CheckHeaders(IReadOnlyDictionary<string, string> headers, bool offersEncryption = false)
    {
        foreach (var (name, value) in headers)
        {
            if (
                (!offersEncryption && ServerSideEncryption.IsHeader(name))
                || Array.Exists(HeaderPrefixes, start => name.StartsWith(start, StringComparison.Ordinal))
            )
                throw S3Error.NotImplemented($"the header {name}");
            if (name == "x-amz-meta-snowball-auto-extract" && value.Equals("true", StringComparison.OrdinalIgnoreCase))
                throw S3Error.NotImplemented("a batch upload (Snowball-Auto-Extract)");
        }

        if (
            headers.GetValueOrDefault("x-amz-storage-class") is { Length: > 0 } wanted
            && !StorageClasses.IsKnown(wanted)
        )
            throw new S3Error(400, "InvalidStorageClass", $"there is no storage class {wanted}");
    }

    [GeneratedRegex("^((admin|kms|metrics)/v[0-9]|v2/metrics|prometheus/metrics)(/|$)")]
    private static partial Regex AdminPath();
}
