using System.Buffers.Text;
using System.Text;
using System.Xml.Linq;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>The parameters common to all bucket listings, which the response echoes.</summary>
internal sealed class KeyListingOptions(S3Request request, string limit)
{
    public const int MaxRows = 1000;

    private readonly bool _encodes = request.Query("encoding-type") switch
    {
        null => false,
        "url" => true,
        var other => throw S3Error.Argument($"no such encoding-type: '{other}'"),
    };

    public string Prefix { get; } = request.Query("prefix") ?? "";

    public string Delimiter { get; } = request.Query("delimiter") ?? "";

    public int Max { get; } = request.Limit(limit, MaxRows);

    /// <param name="encodesPrefix">False for ListObjects v1, whose clients do not decode the prefix.</param>
    public XElement?[] Xml(bool isTruncated, bool encodesPrefix = true) =>
        [
            encodesPrefix ? Key("Prefix", Prefix) : new("Prefix", Prefix),
            Key("Delimiter", Delimiter.Length > 0 ? Delimiter : null),
            S3Xml.Optional("EncodingType", _encodes ? "url" : null),
            new("IsTruncated", isTruncated),
        ];

    /// <summary>Creates an element with the key encoded as requested, or returns null for a null key.</summary>
    public XElement? Key(string name, string? text) =>
        S3Xml.Optional(name, _encodes && text is not null ? HttpUrl.Escape(text) : text);

    /// <summary>Returns the common prefix that groups a key, or null if the key is listed itself.</summary>
    public string? CommonPrefix(string key) =>
        Delimiter.Length > 0
        && key.StartsWith(Prefix, StringComparison.Ordinal)
        && key.IndexOf(Delimiter, Prefix.Length, StringComparison.Ordinal) is >= 0 and var at
            ? key[..(at + Delimiter.Length)]
            : null;

    /// <summary>Returns the smallest key after a marker, which may be a common prefix.</summary>
    public string After(string marker)
    {
        if (marker.Length == 0)
            return "";
        return CommonPrefix(marker) == marker ? KeyRange.AfterPrefix(marker) : KeyRange.After(marker);
    }

    public IEnumerable<XElement> Prefixes(IEnumerable<string> prefixes) =>
        prefixes.Select(one => new XElement("CommonPrefixes", Key("Prefix", one)));
}

/// <summary>Handles ListObjects, ListObjectsV2 and ListObjectVersions.</summary>
internal static class KeyListings
{
    public static async Task ListAsync(S3Call call)
    {
        var request = call.Request;
        var terms = new KeyListingOptions(request, "max-keys");
        var isSecond = request.Query("list-type") == "2";
        var token = request.Query("continuation-token");
        var marker =
            isSecond && token is { Length: > 0 }
                ? KeyOf(token)
                : request.Query(isSecond ? "start-after" : "marker") ?? "";
        var (rows, next, _) = await ReadAsync(
            call,
            terms,
            new KeyRange(terms.After(marker), "", 0, WithVersions: false)
        );
        call.SetHeader(ObjectNames.FingerprintHeader, ObjectNames.FingerprintOf(call.Bucket.Record));
        XElement?[] places = isSecond
            ?
            [
                new("KeyCount", rows.Count),
                S3Xml.Optional("ContinuationToken", token),
                S3Xml.Optional(
                    "NextContinuationToken",
                    next is null ? null : Base64Url.EncodeToString(Encoding.UTF8.GetBytes(next.Key))
                ),
                terms.Key("StartAfter", request.Query("start-after")),
            ]
            : [terms.Key("Marker", marker), terms.Key("NextMarker", next?.Key)];
        var metadata = await ListedMetadata.ReadAsync(call, rows, areVersions: false);
        var hasOwners = !isSecond || request.Query("fetch-owner") == "true";
        await call.AnswerAsync(
            "ListBucketResult",
            new XElement("Name", call.Bucket.Name),
            new XElement("MaxKeys", terms.Max),
            terms.Xml(next is not null, encodesPrefix: isSecond),
            places,
            rows.Where(row => row.File is not null)
                .Select(row => new XElement("Contents", Describe(call, terms, row, hasOwners), metadata[row])),
            terms.Prefixes(rows.Where(row => row.File is null).Select(row => row.Key))
        );
    }

    public static async Task ListVersionsAsync(S3Call call)
    {
        var terms = new KeyListingOptions(call.Request, "max-keys");
        var (marker, version) = (call.Request.Query("key-marker") ?? "", call.Request.Query("version-id-marker") ?? "");
        if (version.Length > 0 && marker.Length == 0)
            throw S3Error.Argument("version-id-marker needs key-marker");
        var range = new KeyRange(version.Length > 0 ? marker : terms.After(marker), version, 0, WithVersions: true);
        var (rows, next, unlisted) = await ReadAsync(call, terms, range);
        var metadata = await ListedMetadata.ReadAsync(call, rows, areVersions: true);
        await call.AnswerAsync(
            "ListVersionsResult",
            new XElement("Name", call.Bucket.Name),
            new XElement("MaxKeys", terms.Max),
            terms.Xml(next is not null),
            terms.Key("KeyMarker", marker),
            new XElement("VersionIdMarker", version),
            terms.Key("NextKeyMarker", next?.Key),
            S3Xml.Optional(
                "NextVersionIdMarker",
                next?.File is { } last
                    ? KeyRange.MarkerOf(last, unlisted?.Key == next.Key ? unlisted.File : null)
                    : null
            ),
            from row in rows
            where row.File is not null
            select new XElement(
                row.File!.IsDeleteMarker() ? "DeleteMarker" : "Version",
                Describe(call, terms, row, hasOwner: true),
                new XElement("VersionId", row.File!.VersionId()),
                new XElement("IsLatest", row.IsLatest),
                metadata[row]
            ),
            terms.Prefixes(rows.Where(row => row.File is null).Select(row => row.Key))
        );
    }

    /// <returns>The page and, if it is truncated, its last row and the first row after it.</returns>
    private static async Task<(List<KeyRow> Rows, KeyRow? Next, KeyRow? Unlisted)> ReadAsync(
        S3Call call,
        KeyListingOptions terms,
        KeyRange range
    )
    {
        var at = call.Bucket.At(terms.Prefix);
        var rows = await call.ClientFor(S3Right.READ)
            .ListKeysAsync(at, terms.Delimiter, range with { Limit = terms.Max + 1 }, call.Cancel);
        if (rows.Count <= terms.Max)
            return (rows, null, null);

        var unlisted = rows[terms.Max];
        rows.RemoveAt(terms.Max);
        return (rows, rows.LastOrDefault(), unlisted);
    }

    private static IEnumerable<XElement?> Describe(S3Call call, KeyListingOptions terms, KeyRow row, bool hasOwner)
    {
        var file = row.File!;
        yield return terms.Key("Key", row.Key);
        yield return S3Xml.Date("LastModified", file.Times.Modified);
        if (hasOwner)
            yield return call.UserXml("Owner", file.Owner.Uid);
        if (file.IsDeleteMarker())
            yield break;
        yield return new("ETag", ObjectHeaders.QuotedTag(file));
        yield return new("Size", file.Content.Size);
        yield return new("StorageClass", StorageClasses.Of(file));
        if (ObjectHeaders.ChecksumOf(file) is not { } sum)
            yield break;
        yield return new("ChecksumAlgorithm", sum.Kind);
        yield return new("ChecksumType", sum.Type);
    }

    private static string KeyOf(string token) =>
        Base64Url.IsValid(token)
            ? Encoding.UTF8.GetString(Base64Url.DecodeFromChars(token))
            : throw S3Error.Argument("the continuation token is not valid");
}
