namespace Eos.Benchmarks;

/// <summary>
/// Tracks the peak managed heap size of this process, including uncollected garbage, by sampling it every 20 ms.
/// </summary>
internal sealed class PeakMemory : IDisposable
{
    private readonly long _before = GC.GetTotalMemory(forceFullCollection: true);
    private readonly Timer _timer;
    private long _max;

    public PeakMemory() => _timer = new Timer(_ => Sample(), null, TimeSpan.Zero, TimeSpan.FromMilliseconds(20));

    /// <summary>The peak heap size minus the initial heap size, in bytes.</summary>
    public long GrowthBytes
    {
        get
        {
            Sample();
            return Interlocked.Read(ref _max) - _before;
        }
    }

    public void Dispose() => _timer.Dispose();

    private void Sample()
    {
        var now = GC.GetTotalMemory(forceFullCollection: false);
        for (
            var max = Interlocked.Read(ref _max);
            now > max && Interlocked.CompareExchange(ref _max, now, max) != max;
            max = Interlocked.Read(ref _max)
        ) { }
    }
}
