using System.Collections.Concurrent;
using Eos.Api;

namespace Eos.Host.Http;

/// <summary>Signals that the cached bucket is out of date and the request must be restarted.</summary>
internal sealed class StaleBucketException : Exception;

/// <summary>
/// Caches buckets to save a lookup on object reads. The response to the key lookup shows whether the cached bucket is
/// still current, so changes take effect immediately.
/// </summary>
internal sealed class BucketCache(S3Dependencies dependencies)
{
    private const int MaxCached = 4096;

    private readonly ConcurrentDictionary<string, Bucket> _cache = new();

    /// <summary>Checks whether a cached bucket's settings and owner are unchanged.</summary>
    public static bool IsCurrent(Bucket guess, DirectoryRecord? now) =>
        now?.Owner == guess.Owner && now.Attributes.SequenceEqual(guess.Record.Attributes);

    /// <summary>Returns the cached bucket, or null if there is none or the request needs a current one.</summary>
    public Bucket? GetCached(S3Request request) =>
        request is { Method: "GET" or "HEAD", Key.Length: > 0 }
        && !request.QueryParameters.Any(pair => S3Routes.Subresources.Contains(pair.Name))
        && (request.Header("origin") ?? request.Header("x-amz-expected-bucket-owner")) is null
            ? _cache.GetValueOrDefault(request.Bucket)
            : null;

    /// <inheritdoc cref="Bucket.FindAsync"/>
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
}
