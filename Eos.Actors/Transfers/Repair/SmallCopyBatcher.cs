namespace Eos.Transfers;

/// <summary>
/// Batches the small copies that services make on one filesystem, so that they share one pack sync and one directory
/// commit. Thread-safe.
/// </summary>
/// <param name="pause">Waits for the given time.</param>
internal sealed class SmallCopyBatcher(Func<TimeSpan, Task> pause)
{
    /// <summary>Roughly the time that a batch's copies take to arrive from their sources.</summary>
    private static readonly TimeSpan BatchWindow = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private Task _batch = Task.CompletedTask;

    /// <summary>Waits for the rest of the current batch. Called by a copy that has received its data.</summary>
    public Task JoinAsync()
    {
        lock (_lock)
            return _batch.IsCompleted ? _batch = pause(BatchWindow) : _batch;
    }
}
