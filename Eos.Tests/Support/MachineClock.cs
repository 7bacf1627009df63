namespace Eos.Tests.Support;

/// <summary>
/// A clock that slows down with an overloaded machine: each timer tick counts as 10 ms, however late it fires. On an
/// idle machine it keeps real time. Used to test time limits without failing under CPU load.
/// </summary>
public sealed class MachineClock : IDisposable
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);
    private readonly PeriodicTimer _timer = new(Tick);
    private long _ticks;

    public MachineClock() => _ = RunAsync();

    public TimeSpan Elapsed => Tick * Interlocked.Read(ref _ticks);

    public void Dispose() => _timer.Dispose();

    private async Task RunAsync()
    {
        while (await _timer.WaitForNextTickAsync().ConfigureAwait(false))
            Interlocked.Increment(ref _ticks);
    }
}
