namespace Eos.Mount;

/// <summary>An asynchronous mutex that is granted in FIFO order. Use it only on the mount's scheduler.</summary>
internal sealed class AsyncFifoMutex
{
    private Task _last = Task.CompletedTask;

    public bool IsFree => _last.IsCompleted;

    /// <summary>Acquires the mutex. Dispose the result to release it.</summary>
    public async Task<IDisposable> AcquireAsync()
    {
        var before = _last;
        var turn = new Releaser();
        _last = turn.Task;
        await before;
        return turn;
    }

    private sealed class Releaser()
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously),
            IDisposable
    {
        public void Dispose() => SetResult();
    }
}
