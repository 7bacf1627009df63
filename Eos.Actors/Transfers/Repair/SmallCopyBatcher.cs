using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Batches the small copies that services make on one filesystem, so that they share one pack sync and one directory
/// commit. Thread-safe.
/// </summary>
/// <param name="pause">Waits for the given time.</param>
internal sealed class SmallCopyBatcher(Throttle throttle, Func<TimeSpan, Task> pause)
{
    /// <summary>Roughly the time that a batch's copies take to arrive from their sources.</summary>
    private static readonly TimeSpan BatchWindow = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private Group? _open;

    /// <summary>Returns the current batch, for a copy that has received its data.</summary>
    public Group Join()
    {
        lock (_lock)
            return _open is { Gathered.IsCompleted: false } ? _open : _open = new Group(throttle, pause(BatchWindow));
    }

    /// <summary>A batch of copies that are stored together.</summary>
    public sealed class Group
    {
        private readonly Lazy<Task> _pause;
        private long _released;

        public Group(Throttle throttle, Task wait)
        {
            _pause = new(() => throttle.YieldAsync(_released, CancellationToken.None).AsTask());
            Gathered = GatherAsync(wait);
        }

        public Task Gathered { get; }

        /// <summary>Yields to client I/O once for the whole batch.</summary>
        public Task YieldAsync() => _pause.Value;

        private async Task GatherAsync(Task wait)
        {
            await wait;
            _released = Throttle.Now;
        }
    }
}
