using System.Collections.Concurrent;
using System.Text;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Signals that the cached bucket is out of date, before the request has transferred anything.</summary>
internal sealed class StaleBucketException : Exception
{
    /// <summary>Checks whether an error may be due to stale settings in the cached bucket.</summary>
    public static bool MayExplain(EosException error, Bucket bucket) =>
        bucket.IsCached && CachedBucket.MayExplain(error);
}

/// <summary>
/// Caches buckets to save a lookup on object reads and plain uploads. The key lookup or the upload verifies that the
/// cached bucket is still current, so changes take effect immediately.
/// </summary>
internal sealed class BucketCache(S3Dependencies dependencies)
{
    private const int MaxCached = 4096;

    private readonly ConcurrentDictionary<string, Bucket> _cache = new();

    /// <summary>Checks whether a cached bucket's settings and owner are unchanged.</summary>
    public static bool IsCurrent(Bucket guess, DirectoryRecord? now) =>
        now?.Owner == guess.Owner && now.Attributes.SequenceEqual(guess.Record.Attributes);

    /// <summary>Looks up a key, and verifies the bucket with the same request if it is cached.</summary>
    public static async Task<KeyProtocol.KeyFound> FindKeyAsync(
        EosClient client,
        Bucket bucket,
        Func<Head, KeyProtocol.FindKey> request,
        CancellationToken cancel
    )
    {
        try
        {
            var found = await client.AskAsync<KeyProtocol.KeyFound>(
                head => request(head) with { WantsBucket = bucket.IsCached },
                cancel
            );
            return !bucket.IsCached || IsCurrent(bucket, found.Bucket) ? found : throw new StaleBucketException();
        }
        catch (EosException refused) when (StaleBucketException.MayExplain(refused, bucket))
        {
            throw new StaleBucketException();
        }
    }

    /// <summary>Returns the cached bucket, or null if there is none or the request needs a current one.</summary>
    public Bucket? GetCached(S3Request request) =>
        request.Key.Length > 0
        && (request.Header("origin") ?? request.Header("x-amz-expected-bucket-owner")) is null
        && _cache.GetValueOrDefault(request.Bucket) is { } bucket
        && S3Routes.SubresourceOf(request) switch
        {
            "" when request.Method == "PUT" => IsPlainUpload(request, bucket),
            "" => request.Method is "GET" or "HEAD",
            "uploads" when request.Method == "POST" => IsPlainUpload(request, bucket),
            "uploadId" => request.Method is "PUT" or "POST" && request.Header("x-amz-copy-source") is null,
            _ => false,
        }
            ? bucket
            : null;

    /// <inheritdoc cref="Bucket.FindAsync(S3Dependencies, string, CancellationToken)"/>
    public async Task<Bucket?> FindAsync(string name, CancellationToken cancel)
    {
        var bucket = await Bucket.FindAsync(dependencies, name, cancel);
        if (bucket is not { IsLink: false }) // The owner of a link affects access, and a key lookup does not return it.
        {
            _cache.TryRemove(name, out _);
            return bucket;
        }

        if (!_cache.ContainsKey(name) && _cache.Count >= MaxCached)
            _cache.Clear();
        _cache[name] = bucket with { IsCached = true };
        return bucket;
    }

    /// <summary>Checks for an upload that uses the bucket's settings for nothing before it is stored.</summary>
    private static bool IsPlainUpload(S3Request request, Bucket bucket) =>
        bucket.Versioning == BucketVersioning.Off
        && Encoding.UTF8.GetByteCount(request.Key) <= ObjectNames.MaxKeyLength
        && request.Key.Split('/').All(ObjectNames.IsPlain)
        && !request.Headers.Keys.Any(name =>
            name.StartsWith("if-", StringComparison.Ordinal)
            || name.StartsWith("x-amz-copy-", StringComparison.Ordinal)
            || name.StartsWith("x-amz-object-lock-", StringComparison.Ordinal)
        );
}
