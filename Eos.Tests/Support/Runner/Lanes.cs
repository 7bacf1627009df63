namespace Eos.Tests.Support;

/// <summary>Limits how many collections run at a time. The lowest waiting rank is next.</summary>
internal sealed class Lanes(int count)
{
    private readonly Lock _lock = new();
    private readonly PriorityQueue<TaskCompletionSource, (int Rank, int Arrival)> _waiting = new();
    private int _count = count;
    private int _arrivals;

    public int Taken { get; private set; }

    /// <summary>Waits for a free lane, and holds it while the work runs.</summary>
    public async Task<T> RunAsync<T>(int rank, Func<Task<T>> work)
    {
        await EnterAsync(rank);
        try
        {
            return await work();
        }
        finally
        {
            Exit();
        }
    }

    public Task EnterAsync(int rank)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            _waiting.Enqueue(turn, (rank, _arrivals++));
            Admit();
        }
        return turn.Task;
    }

    public void Exit()
    {
        lock (_lock)
        {
            Taken--;
            Admit();
        }
    }

    /// <summary>Changes the limit. Collections that exceed it run to their end.</summary>
    public void Resize(int count)
    {
        lock (_lock)
        {
            _count = count;
            Admit();
        }
    }

    private void Admit()
    {
        while (Taken < _count && _waiting.TryDequeue(out var next, out _))
        {
            Taken++;
            next.SetResult();
        }
    }
}
