using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Has the small copies that services make on one filesystem wait for each other, so that they share the sync of their
/// pack and the commit of their directory. Safe for concurrent use.
/// </summary>
/// <param name="pause">Ends after the time that it is given.</param>
internal sealed class CopyGathering(Throttle throttle, Func<TimeSpan, Task> pause)
{
    /// <summary>About what the copies of a batch take to come from their sources.</summary>
    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private Group? _open;

    /// <summary>The group that a copy is in, once it has its bytes.</summary>
    public Group Join()
    {
        lock (_lock)
            return _open is { Gathered.IsCompleted: false } ? _open : _open = new Group(throttle, pause(Wait));
    }

    /// <summary>Copies that are stored together.</summary>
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

        /// <summary>Their work counts once, and all pause for it while users are there.</summary>
        public Task YieldAsync() => _pause.Value;

        private async Task GatherAsync(Task wait)
        {
            await wait;
            _released = Throttle.Now;
        }
    }
}
