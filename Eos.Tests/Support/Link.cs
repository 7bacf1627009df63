namespace Eos.Tests.Support;

/// <summary>
/// One direction of a simulated link between two nodes, which can be delayed or cut. As with TCP, bytes are never lost
/// or reordered: data held back by a cut arrives when it heals.
/// </summary>
internal sealed class Link
{
    private readonly Lock _gate = new();
    private TaskCompletionSource _open = new();
    private readonly Random _random = new(1);
    private TimeSpan _delay,
        _jitter;

    public Link() => _open.SetResult();

    public bool IsCut => !_open.Task.IsCompleted;

    /// <summary>Delays each piece of data by <c>delay</c> plus a random time of up to <c>jitter</c>.</summary>
    public void Slow(TimeSpan delay, TimeSpan jitter)
    {
        lock (_gate)
            (_delay, _jitter) = (delay, jitter);
    }

    public void Cut()
    {
        lock (_gate)
            if (!IsCut)
                _open = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    public void Heal()
    {
        lock (_gate)
            _open.TrySetResult();
    }

    /// <summary>Returns the delay for the next piece of data, not counting cuts.</summary>
    public TimeSpan NextDelay()
    {
        lock (_gate)
            return _delay + _jitter * _random.NextDouble();
    }

    /// <summary>Waits until the link is not cut.</summary>
    public async Task OpenAsync(CancellationToken end)
    {
        while (IsCut)
            await _open.Task.WaitAsync(end);
    }
}
