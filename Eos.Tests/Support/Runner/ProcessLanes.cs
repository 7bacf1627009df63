namespace Eos.Tests.Support;

/// <summary>Limits how many collections that start processes run at a time. The lowest waiting rank is next.</summary>
internal sealed class ProcessLanes(int count)
{
    private readonly Lock _lock = new();
    private readonly PriorityQueue<TaskCompletionSource, int> _waiting = new();

    public int Taken { get; private set; }

    public Task EnterAsync(int rank)
    {
        lock (_lock)
        {
            if (Taken < count)
            {
                Taken++;
                return Task.CompletedTask;
            }

            var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue(turn, rank);
            return turn.Task;
        }
    }

    public void Exit()
    {
        lock (_lock)
        {
            if (_waiting.TryDequeue(out var next, out _))
                next.SetResult();
            else
                Taken--;
        }
    }
}
