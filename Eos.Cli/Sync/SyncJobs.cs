namespace Eos.Cli.Sync;

/// <summary>Limits how many files and directories of a sync are processed in parallel.</summary>
internal sealed class SyncJobs(int jobs) : IDisposable
{
    private const int MaxSmallSize = 64 << 10,
        SmallPerJob = 4;

    private readonly SemaphoreSlim _large = new(jobs);

    /// <summary>The slots for small files. The limit is higher so that the batches they are sent in fill up.</summary>
    private readonly SemaphoreSlim _small = new(SmallPerJob * jobs);

    /// <summary>The slots for directories. A directory that finds none is traversed by its parent's task.</summary>
    private readonly SemaphoreSlim _walks = new(Math.Max(1, jobs / 4));

    public async Task RunAllAsync(IEnumerable<SyncPair> pairs, Func<SyncPair, Task> run, CancellationToken cancel)
    {
        var running = new List<Task>();
        try
        {
            foreach (var pair in pairs)
            {
                var isWalk = pair.Entry is { IsDirectory: true };
                var slots = pair.Entry is { Size: <= MaxSmallSize } ? _small : _large;
                if (!isWalk)
                    await slots.WaitAsync(cancel);
                if (isWalk && !await _walks.WaitAsync(0, cancel))
                    await run(pair);
                else
                    running.Add(RunAsync(pair, isWalk ? _walks : slots));
                if (running.Count > 2 * SmallPerJob * jobs)
                    running.RemoveAll(task => task.IsCompletedSuccessfully);
                if (running.Exists(task => task.IsFaulted))
                    break;
            }
        }
        finally
        {
            await Task.WhenAll(running);
        }

        async Task RunAsync(SyncPair pair, SemaphoreSlim slots)
        {
            try
            {
                await Task.Yield();
                await run(pair);
            }
            finally
            {
                slots.Release();
            }
        }
    }

    public void Dispose()
    {
        _large.Dispose();
        _small.Dispose();
        _walks.Dispose();
    }
}
