using System.Collections.Concurrent;
using System.Text;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>Signals that the cached bucket is out of date and the request must be restarted.</summary>
internal sealed class StaleBucketException : Exception
{
    /// <summary>Checks whether an error may be due to stale settings in the cached bucket.</summary>
    public static bool MayExplain(EosException error, Bucket bucket) =>
        bucket.IsCached && error.Why is not (Errno.NoNetwork or Errno.TimedOut);
}

/// <summary>
/// Caches buckets to save a lookup on object reads and plain uploads. The key lookup or the upload verifies that the
/// cached bucket is still current, so changes take effect immediately.
/// </summary>
internal sealed class BucketCache(S3Dependencies dependencies)
{
    private const int MaxCached = 4096;

    private readonly ConcurrentDictionary<string, Bucket> _cache = new();

    /// <summary>Whether all gateways are known to verify a <see cref="CachedBucket"/>.</summary>
    private volatile bool _servesUploads;

    /// <summary>Checks whether a cached bucket's settings and owner are unchanged.</summary>
    public static bool IsCurrent(Bucket guess, DirectoryRecord? now) =>
        now?.Owner == guess.Owner && now.Attributes.SequenceEqual(guess.Record.Attributes);

    /// <summary>Returns the cached bucket, or null if there is none or the request needs a current one.</summary>
    public Bucket? GetCached(S3Request request) =>
        request.Key.Length > 0
        && !request.QueryParameters.Any(pair => S3Routes.Subresources.Contains(pair.Name))
        && (request.Header("origin") ?? request.Header("x-amz-expected-bucket-owner")) is null
        && _cache.GetValueOrDefault(request.Bucket) is { } bucket
        && (request.Method is "GET" or "HEAD" || (_servesUploads && IsPlainUpload(request, bucket)))
            ? bucket
            : null;

    /// <inheritdoc cref="Bucket.FindAsync"/>
    public async Task<Bucket?> FindAsync(string name, CancellationToken cancel)
    {
        if (!_servesUploads)
            _servesUploads = (await dependencies.RootClient.VersionAsync(cancel)).Format >= Levels.InlineFormat;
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
        request.Method == "PUT"
        && bucket.Versioning == BucketVersioning.Off
        && Encoding.UTF8.GetByteCount(request.Key) <= ObjectNames.MaxKeyLength
        && request.Key.Split('/').All(ObjectNames.IsPlain)
        && !request.Headers.Keys.Any(name =>
            name.StartsWith("if-", StringComparison.Ordinal)
            || name.StartsWith("x-amz-copy-", StringComparison.Ordinal)
            || name.StartsWith("x-amz-object-lock-", StringComparison.Ordinal)
        );
}
