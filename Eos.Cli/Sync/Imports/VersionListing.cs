using System.Net;
using System.Runtime.CompilerServices;
using Amazon.S3;
using Amazon.S3.Model;
using Eos.Kernel;
using ObjectAttributes = Eos.Api.ObjectAttributes;

namespace Eos.Cli.Sync;

/// <summary>A version or delete marker on an S3 server. An unversioned object has the id <c>null</c>.</summary>
internal sealed record SourceVersion(string Key, string Id, bool IsMarker, ulong Size, Instant Modified)
{
    public string? ETag { get; init; }

    /// <summary>Whether the server has listed this as the key's latest version.</summary>
    public bool IsLatest { get; init; }

    public bool IsNull => Id == ObjectAttributes.NullVersion;
}

/// <summary>Lists the history of each key of a bucket.</summary>
internal static class VersionListing
{
    /// <summary>Returns the versions of one key after the other, oldest first.</summary>
    /// <param name="hasVersions">False for a bucket that never had versioning, which a server may not support.</param>
    public static async IAsyncEnumerable<List<SourceVersion>> ListAsync(
        S3Bucket bucket,
        string prefix,
        bool hasVersions,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        var (rows, cursors) = (new List<SourceVersion>(), new HashSet<Cursor>());
        for (Cursor? cursor = new(null, null); cursor is not null; )
        {
            var (page, next) = await bucket.CallAsync(
                prefix,
                () =>
                    hasVersions
                        ? ReadVersionsAsync(bucket, prefix, cursor, cancel)
                        : ReadObjectsAsync(bucket, prefix, cursor, cancel),
                cancel
            );
            if (next is not null && (string.IsNullOrEmpty(next.Position) || !cursors.Add(next)))
                throw new EosException(Errno.BadMessage, $"{bucket.UrlOf(prefix)}: the server's listing is incomplete");

            // The last key may have more versions on the next page. Some servers list the delete markers of a page
            // apart from its versions, so it is the last key of either.
            rows.AddRange(page);
            string?[] open = next is null
                ? []
                : [rows.FindLast(row => row.IsMarker)?.Key, rows.FindLast(row => !row.IsMarker)?.Key];
            foreach (var key in rows.Where(row => !open.Contains(row.Key)).GroupBy(row => row.Key))
                yield return Order(key);
            rows = rows.FindAll(row => open.Contains(row.Key));
            cursor = next;
        }
    }

    /// <summary>Sorts the rows of a key, oldest first. The listing decides only between equal times.</summary>
    public static List<SourceVersion> Order(IEnumerable<SourceVersion> rows) =>
        [.. rows.DistinctBy(row => row.Id).Reverse().OrderBy(row => row.IsLatest).ThenBy(row => row.Modified)];

    private static async Task<(List<SourceVersion>, Cursor?)> ReadVersionsAsync(
        S3Bucket bucket,
        string prefix,
        Cursor cursor,
        CancellationToken cancel
    )
    {
        var request = new ListVersionsRequest
        {
            BucketName = bucket.Name,
            Prefix = prefix,
            Encoding = EncodingType.Url,
            KeyMarker = cursor.Position,
            VersionIdMarker = cursor.Version,
        };
        var page = await bucket.Client.ListVersionsAsync(request, cancel);
        var rows = (page.Versions ?? []).ConvertAll(one =>
            Describe(one, page.Encoding) with
            {
                Id = string.IsNullOrEmpty(one.VersionId) ? ObjectAttributes.NullVersion : one.VersionId,
                IsMarker = one.IsDeleteMarker == true,
                IsLatest = one.IsLatest == true,
            }
        );
        var version = string.IsNullOrEmpty(page.NextVersionIdMarker) ? null : page.NextVersionIdMarker;
        return (rows, page.IsTruncated == false ? null : new(Decode(page.NextKeyMarker, page.Encoding), version));
    }

    private static async Task<(List<SourceVersion>, Cursor?)> ReadObjectsAsync(
        S3Bucket bucket,
        string prefix,
        Cursor cursor,
        CancellationToken cancel
    )
    {
        var request = new ListObjectsV2Request
        {
            BucketName = bucket.Name,
            Prefix = prefix,
            Encoding = EncodingType.Url,
            ContinuationToken = cursor.Position,
        };
        var page = await bucket.Client.ListObjectsV2Async(request, cancel);
        return (
            (page.S3Objects ?? []).ConvertAll(one => Describe(one, page.Encoding)),
            page.IsTruncated == false ? null : new(page.NextContinuationToken, null)
        );
    }

    private static SourceVersion Describe(S3Object row, EncodingType? encoding) =>
        new(
            Decode(row.Key, encoding),
            ObjectAttributes.NullVersion,
            IsMarker: false,
            (ulong)Math.Max(0, row.Size ?? 0),
            new Instant(((row.LastModified?.ToUniversalTime() ?? DateTime.UnixEpoch) - DateTime.UnixEpoch).Ticks * 100)
        )
        {
            ETag = row.ETag,
        };

    private static string Decode(string? key, EncodingType? encoding) =>
        (encoding == EncodingType.Url ? WebUtility.UrlDecode(key) : key) ?? "";

    /// <param name="Position">The key marker or continuation token, or null for the first page.</param>
    private sealed record Cursor(string? Position, string? Version);
}
