using System.Collections.Concurrent;
using Eos.Api;

namespace Eos.Host.Http;

/// <summary>A bucket was not as it had been last: the request begins again.</summary>
internal sealed class StaleBucketException : Exception;

/// <summary>
/// Buckets as they were last found. A read of an object goes by that, and the answer about its key tells whether it
/// still holds. So it saves a request, and sees each change at once.
/// </summary>
internal sealed class KnownBuckets(S3Parts parts)
{
    private const int MaxKnown = 4096;

    private readonly ConcurrentDictionary<string, Bucket> _known = new();

    /// <summary>Whether the bucket's settings and owner are still those.</summary>
    public static bool Holds(Bucket guess, DirectoryRecord? now) =>
        now?.Owner == guess.Owner && now.Attributes.SequenceEqual(guess.Record.Attributes);

    /// <returns>Null: none is known, or the request needs the bucket before it asks about its key.</returns>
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
        if (bucket is not { IsLink: false }) // who has made a link counts, and no key tells that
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
