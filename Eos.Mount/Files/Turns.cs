namespace Eos.Mount;

/// <summary>Lets requests take turns in the order of their coming. Belongs to the one thread of a mount.</summary>
internal sealed class Turns
{
    private Task _last = Task.CompletedTask;

    public bool IsFree => _last.IsCompleted;

    /// <summary>The turn lasts until the result is disposed.</summary>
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
