namespace Eos.Kernel;

/// <summary>
/// Distinguishes a high-latency link, where no round trip is ever short, from a busy server. Thread-safe.
/// </summary>
internal sealed class RoundTrips
{
    private const int MinSamples = 4;

    private static readonly TimeSpan Long = TimeSpan.FromMilliseconds(20);

    private int _longOnes;
    private volatile bool _hasShortOne;

    public bool AreLong => !_hasShortOne && Volatile.Read(ref _longOnes) >= MinSamples;

    /// <summary>Runs a request and records its round-trip time. Failed requests are not counted.</summary>
    public async Task<T> MeasureAsync<T>(Func<Task<T>> request)
    {
        var start = BootClock.Instance.Now;
        var response = await request().ConfigureAwait(false);
        if (BootClock.Instance.Now - start < Long)
            _hasShortOne = true;
        else if (!_hasShortOne && !AreLong)
            Interlocked.Increment(ref _longOnes);
        return response;
    }
}
