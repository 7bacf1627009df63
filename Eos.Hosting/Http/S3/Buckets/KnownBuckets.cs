using System.Collections.Concurrent;
using Eos.Api;

namespace Eos.Host.Http;

/// <summary>Signals that the cached bucket is out of date and the request must be restarted.</summary>
internal sealed class StaleBucketException : Exception;

/// <summary>
/// Caches buckets to save a lookup on object reads. The response to the key lookup shows whether the cached bucket is
/// still current, so changes take effect immediately.
/// </summary>
internal sealed class KnownBuckets(S3Parts parts)
{
    private const int MaxKnown = 4096;

    private readonly ConcurrentDictionary<string, Bucket> _known = new();

    /// <summary>Checks whether a cached bucket's settings and owner are unchanged.</summary>
    public static bool Holds(Bucket guess, DirectoryRecord? now) =>
        now?.Owner == guess.Owner && now.Attributes.SequenceEqual(guess.Record.Attributes);

    /// <summary>Returns the cached bucket, or null if there is none or the request needs a current one.</summary>
    public Bucket? Guess(S3Request request) =>
        request is { Method: "GET" or "HEAD", Key.Length: > 0 }
        && !request.Pairs.Any(pair => S3Routes.Subresources.Contains(pair.Name))
        && (request.Header("origin") ?? request.Header("x-amz-expected-bucket-owner")) is null
            ? _known.GetValueOrDefault(request.Bucket)
            : null;

    /// <inheritdoc cref="Bucket.FindAsync"/>
    public async Task<Bucket?> FindAsync(string name, CancellationToken cancel)
    {
        var bucket = await Bucket.FindAsync(parts, name, cancel);
        if (bucket is not { IsLink: false }) // The owner of a link affects access, and a key lookup does not return it.
        {
            _known.TryRemove(name, out _);
            return bucket;
        }

        if (!_known.ContainsKey(name) && _known.Count >= MaxKnown)
            _known.Clear();
        _known[name] = bucket with { IsGuess = true };
        return bucket;
    }
}
