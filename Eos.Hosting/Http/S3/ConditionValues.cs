using Eos.Api;

namespace Eos.Host.Http;

/// <summary>
/// Reads the <c>s3:</c> condition keys of a request. A parameter or header counts only for an action that obeys it.
/// Otherwise a caller could meet a condition by adding one that has no effect.
/// </summary>
internal sealed class ConditionValues(S3Action action, S3Request request)
{
    public const string PrefixKey = "s3:prefix";

    private const string HeaderPrefix = "x-amz-",
        CopySource = "x-amz-copy-source",
        Tagging = "x-amz-tagging";

    private readonly IReadOnlyDictionary<string, string> _headers = action.Headers ?? request.Headers;

    /// <summary>Whether the action lists keys, versions, uploads or events. HeadBucket does not.</summary>
    public bool IsListing => action.Name.StartsWith("ListBucket", StringComparison.Ordinal) && request.Method == "GET";

    /// <summary>The tags that the object gets.</summary>
    public IEnumerable<(string Key, string Value)> Tags =>
        ObjectAttributes
            .ParseTags(action.Tags ?? (IsUpload ? _headers.GetValueOrDefault(Tagging, "") : ""))
            .Select(tag => (tag.Key, tag.Value));

    private bool IsUpload => action.Name == "PutObject";

    private bool IsForm => action.Headers is not null;

    /// <summary>Whether the action writes the target of a copy, or reads its source.</summary>
    private bool IsCopy =>
        request.Method == "PUT"
        && _headers.ContainsKey(CopySource)
        && action.Name is "PutObject" or "GetObject" or "GetObjectVersion";

    private string? Version =>
        action is { Key: null } or { Name: "PutObject" or "AbortMultipartUpload" or "ListMultipartUploadParts" }
            ? null
            : action.Version ?? request.Query("versionId");

    /// <summary>Returns the keys with their values, which are null for those that the request lacks.</summary>
    public IEnumerable<(string Key, string? Value)> Read()
    {
        var isPaged = IsListing && !request.Has("events");
        if (action is { Key: null, IsReading: true })
            yield return (PrefixKey, IsListing ? request.Query("prefix") ?? "" : "");
        if (isPaged)
            yield return ("s3:delimiter", request.Query("delimiter"));
        if (isPaged && !request.Has("uploads"))
            yield return ("s3:max-keys", request.Query("max-keys"));
        if (Version is { Length: > 0 } version)
            yield return ("s3:versionid", version);

        // A copy source has many spellings, and a Deny must match all of them.
        foreach (var (name, value) in _headers.Where(header => Obeys(header.Key)))
            yield return ($"s3:{name}", name == CopySource ? S3Request.Decode(value).TrimStart('/') : value);
        foreach (var (name, value) in Tags)
            yield return (PolicyCondition.RequestTag + name, value);
    }

    /// <remarks>The later steps of a multipart upload may repeat the headers with which it has started.</remarks>
    private bool Obeys(string header)
    {
        if (!header.StartsWith(HeaderPrefix, StringComparison.Ordinal) || header == SessionToken.Header)
            return false;

        return header[HeaderPrefix.Length..].Split('-') switch
        {
            ["meta", _, ..] => false,
            ["copy", "source", ..] or [_, "directive"] => IsCopy,
            ["acl"] or ["grant", ..] => action.Name
                is "PutObject"
                    or "CreateBucket"
                    or "PutBucketAcl"
                    or "PutObjectAcl"
                    or "PutObjectVersionAcl",
            ["tagging"] => IsUpload && action.Tags is null,
            ["storage", "class"] or ["object", "lock", ..] or ["server", "side", "encryption", ..] => IsUpload,
            ["bypass", ..] => action.Name is "DeleteObject" or "DeleteObjectVersion" or "PutObjectRetention",
            ["content", "sha256"] => !IsForm,
            _ => true,
        };
    }
}
