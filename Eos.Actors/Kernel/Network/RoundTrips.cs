namespace Eos.Kernel;

/// <summary>
/// Distinguishes a high-latency link, where no round trip is ever short, from a busy server. Thread-safe.
/// </summary>
internal sealed class RoundTrips
{
    private const int MinSamples = 4;

    private static readonly TimeSpan LongThreshold = TimeSpan.FromMilliseconds(20);

    private int _longCount;
    private volatile bool _hasShortSample;

    public bool AreLong => !_hasShortSample && Volatile.Read(ref _longCount) >= MinSamples;

    /// <summary>Runs a request and records its round-trip time. Failed requests are not counted.</summary>
    public async Task<T> MeasureAsync<T>(Func<Task<T>> request)
    {
        var start = BootClock.Instance.Now;
        var response = await request().ConfigureAwait(false);
        if (BootClock.Instance.Now - start < LongThreshold)
            _hasShortSample = true;
        else if (!_hasShortSample && !AreLong)
            Interlocked.Increment(ref _longCount);
        return response;
    }
}
