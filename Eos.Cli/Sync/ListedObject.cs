using Amazon.Runtime;
using Amazon.S3.Model;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>
/// Downloads and verifies a listed object. The ETag of an unencrypted object is a digest of its contents. Where it may
/// be something else, two downloads must agree instead.
/// </summary>
internal sealed class ListedObject(S3Bucket bucket, string key, long size, string? listedETag)
{
    private const int ParallelRequests = 16;

    /// <summary>The MD5 of an earlier download that the ETag did not confirm.</summary>
    private string? _firstMd5;

    /// <summary>The parts that the server has reported, or null.</summary>
    private ObjectPart[]? _knownParts;

    /// <summary>The version to read, or null for the current one.</summary>
    public string? VersionId { get; init; }

    private string Url => bucket.UrlOf(key);

    /// <exception cref="UnverifiedException">The object must be read again. The stream may throw this too.</exception>
    public async Task<Stream> ReadAsync(CancellationToken cancel)
    {
        var request = new GetObjectRequest
        {
            BucketName = bucket.Name,
            Key = key,
            VersionId = VersionId,
        };
        var (response, headers) = await ResponseHeaders.CaptureAsync(() =>
            bucket.CallAsync(key, () => bucket.Client.GetObjectAsync(request, cancel), cancel)
        );
        try
        {
            var etag = Normalize(response.ETag);
            var encryption = response.ServerSideEncryptionMethod?.Value ?? "";
            if (response.ContentLength > 0 && response.ContentLength != size)
                throw new EosException(
                    Errno.TryAgain,
                    $"{Url}: the server sent {response.ContentLength} bytes, but had listed {size}"
                );
            if (encryption.Length == 0 && listedETag is not null && etag != Normalize(listedETag))
                throw new EosException(Errno.TryAgain, $"{Url}: has changed while it was copied");

            var count = _firstMd5 is null ? ObjectDigest.CountParts(etag) : null;
            var known = count > 1 ? _knownParts = await FindPartsAsync(count.Value, cancel) : null;
            var tags = response.TagCount > 0 ? await ReadTagsAsync(cancel) : "";
            var isConclusive = !bucket.HasOpaqueETags && encryption.Length == 0 && (count == 0 || known is not null);

            // S3 clients compare an ETag without a part count with the MD5 of what they download.
            var stored = ObjectDigest.CountParts(etag) > 0 ? etag : _firstMd5 ?? etag;

            // Guessed parts are stored only if they match the ETag, because otherwise this download fails.
            var guessed =
                ObjectDigest.CountParts(etag) is > 0 and var all && (count > 0 || all == 1)
                    ? ObjectDigest.GuessParts(size, all)
                    : [];
            var parts = _knownParts ?? Array.ConvertAll(guessed, length => new ObjectPart(length));
            var digest = new ObjectDigest(count > 0 ? [.. parts.Select(part => part.Size)] : []);
            var bytes = new CheckedStream(
                Url,
                size,
                async (_, into, stop) =>
                {
                    var read = await ReadSomeAsync(response, into, stop);
                    digest.Append(into.Span[..read]);
                    return read;
                },
                () =>
                {
                    Close(response);
                    digest.Dispose();
                }
            )
            {
                Metadata = ObjectMetadata.AttributesOf(headers, stored, tags, parts),
                BeforeEnd = async () =>
                {
                    if (response.ContentLength <= 0 && await ReadSomeAsync(response, new byte[1], cancel) > 0)
                        throw new EosException(
                            Errno.TryAgain,
                            $"{Url}: the server sent more than the {size} bytes it had listed"
                        );
                    Verify(digest, etag, isConclusive);
                },
            };
            if (_firstMd5 is not null || (count is not null && !encryption.Contains("kms", StringComparison.Ordinal)))
                return bytes;

            // This ETag is not a digest, so the first download is not worth storing.
            await using (bytes)
            {
                await bytes.CopyToAsync(Stream.Null, cancel);
                _firstMd5 = digest.Md5;
            }

            throw new UnverifiedException(Url);
        }
        catch
        {
            Close(response);
            throw;
        }
    }

    /// <summary>Returns the tags as Eos stores them.</summary>
    public async Task<string> ReadTagsAsync(CancellationToken cancel)
    {
        var request = new GetObjectTaggingRequest
        {
            BucketName = bucket.Name,
            Key = key,
            VersionId = VersionId,
        };
        var response = await bucket.CallAsync(key, () => bucket.Client.GetObjectTaggingAsync(request, cancel), cancel);
        return FormatTags(response.Tagging);
    }

    public static string FormatTags(List<Tag>? tags) =>
        string.Join(
            '&',
            (tags ?? [])
                .OrderBy(tag => tag.Key, StringComparer.Ordinal)
                .Select(tag => $"{Uri.EscapeDataString(tag.Key)}={Uri.EscapeDataString(tag.Value ?? "")}")
        );

    private static void Close(GetObjectResponse response)
    {
        try
        {
            response.Dispose();
        }
        catch (AmazonClientException)
        {
            // The SDK compares the ETag at this point, even if it is not a digest or the download is partial.
        }
    }

    private static string Normalize(string? etag) => (etag ?? "").Trim('"').ToLowerInvariant();

    private void Verify(ObjectDigest digest, string etag, bool isConclusive)
    {
        if (_firstMd5 is null ? digest.ETag == etag : digest.Md5 == _firstMd5)
            return;
        if (_firstMd5 is not null)
            throw new EosException(Errno.InputOutput, $"{Url}: two downloads have different data");
        if (isConclusive)
            throw new EosException(
                Errno.InputOutput,
                $"{Url}: the data does not match its ETag; if this server's ETags are not MD5 sums, "
                    + "--opaque-etags accepts two equal downloads instead"
            );

        _firstMd5 = digest.Md5;
        throw new UnverifiedException(Url);
    }

    private async ValueTask<int> ReadSomeAsync(GetObjectResponse response, Memory<byte> into, CancellationToken cancel)
    {
        return await bucket.CallAsync(
            key,
            async () =>
            {
                try
                {
                    return await response.ResponseStream.ReadAsync(into, cancel);
                }
                catch (AmazonClientException)
                {
                    return 0; // At the end of the data, the SDK makes the same comparison as in Close.
                }
            },
            cancel
        );
    }

    /// <summary>Returns the object's parts, or null if the server does not report them.</summary>
    private async Task<ObjectPart[]?> FindPartsAsync(int count, CancellationToken cancel)
    {
        var found = new List<ObjectPart>();
        try
        {
            foreach (var numbers in Enumerable.Range(1, count).Chunk(ParallelRequests))
            {
                var parts = await Task.WhenAll(numbers.Select(HeadAsync));
                if (parts.Any(part => part.Response.PartsCount != count))
                    return null;
                found.AddRange(
                    parts.Select(part => new ObjectPart(
                        part.Response.ContentLength,
                        ObjectMetadata.ChecksumOf(part.Headers)
                    ))
                );
            }
        }
        catch (EosException)
        {
            return null;
        }

        return found.Sum(part => part.Size) == size ? [.. found] : null;

        Task<(GetObjectMetadataResponse Response, Dictionary<string, string> Headers)> HeadAsync(int number)
        {
            var request = new GetObjectMetadataRequest
            {
                BucketName = bucket.Name,
                Key = key,
                VersionId = VersionId,
                PartNumber = number,
            };
            return ResponseHeaders.CaptureAsync(() =>
                bucket.CallAsync(key, () => bucket.Client.GetObjectMetadataAsync(request, cancel), cancel)
            );
        }
    }
}
