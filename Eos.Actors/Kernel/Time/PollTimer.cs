namespace Eos.Kernel;

/// <summary>A periodic timer that ticks on the <see cref="PollGrid"/>, for loops that last as long as a node.</summary>
internal sealed class PollTimer(TimeSpan interval) : IDisposable
{
    private readonly PeriodicTimer _timer = new(interval);

    /// <summary>A change applies from the next wait on.</summary>
    public TimeSpan Interval { get; set; } = interval;

    /// <summary>Returns true at the next tick, or false if the timer is disposed.</summary>
    public ValueTask<bool> WaitForNextTickAsync(CancellationToken cancel = default)
    {
        try
        {
            _timer.Period = PollGrid.NextDelay(Interval);
        }
        catch (ObjectDisposedException)
        {
            return ValueTask.FromResult(false);
        }

        return _timer.WaitForNextTickAsync(cancel);
    }

    public void Dispose() => _timer.Dispose();
}
