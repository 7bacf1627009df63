namespace Eos.Mount;

/// <summary>An asynchronous mutex that is granted in FIFO order. Use it only on the mount's scheduler.</summary>
internal sealed class AsyncFifoMutex
{
    private Task _last = Task.CompletedTask;

    /// <summary>The shared turns that were requested after the last exclusive one.</summary>
    private readonly List<Task> _shared = [];

    /// <summary>Whether nobody holds or awaits the mutex exclusively.</summary>
    public bool IsFree => _last.IsCompleted;

    /// <summary>Acquires the mutex exclusively. Dispose the result to release it.</summary>
    public async Task<IDisposable> AcquireAsync()
    {
        Task[] before = [_last, .. _shared];
        var turn = new Releaser();
        _last = turn.Task;
        _shared.Clear();
        foreach (var earlier in before) // WhenAll would take a detour through the thread pool.
            await earlier;
        return turn;
    }

    /// <summary>Acquires the mutex together with other shared holders. Dispose the result to release it.</summary>
    public async Task<IDisposable> AcquireSharedAsync()
    {
        var turn = new Releaser();
        _shared.RemoveAll(earlier => earlier.IsCompleted);
        _shared.Add(turn.Task);
        await _last;
        return turn;
    }

    private sealed class Releaser()
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously),
            IDisposable
    {
        public void Dispose() => SetResult();
    }
}
