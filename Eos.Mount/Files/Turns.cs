namespace Eos.Mount;

/// <summary>An asynchronous mutex that is granted in FIFO order. Use it only on the mount's scheduler.</summary>
internal sealed class Turns
{
    private Task _last = Task.CompletedTask;

    public bool IsFree => _last.IsCompleted;

    /// <summary>Acquires the mutex. Dispose the result to release it.</summary>
    public async Task<IDisposable> TakeAsync()
    {
        var before = _last;
        var turn = new Turn();
        _last = turn.Task;
        await before;
        return turn;
    }

    private sealed class Turn() : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), IDisposable
    {
        public void Dispose() => SetResult();
    }
}
