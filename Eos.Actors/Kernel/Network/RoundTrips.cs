namespace Eos.Kernel;

/// <summary>
/// Tells a long link from a busy server: over it no round trip is ever short. Safe for concurrent use.
/// </summary>
internal sealed class RoundTrips
{
    private const int MinSamples = 4;

    private static readonly TimeSpan Long = TimeSpan.FromMilliseconds(20);

    private int _longOnes;
    private volatile bool _hasShortOne;

    public bool AreLong => !_hasShortOne && Volatile.Read(ref _longOnes) >= MinSamples;

    /// <summary>A request that fails says nothing.</summary>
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
