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

    /// <summary>
    /// Runs the pairs of a directory. A bucket's folder waits for an object of the same name, because the object's
    /// stored name changes when the folder is created or pruned.
    /// </summary>
    public async Task RunAllAsync(List<SyncPair> pairs, Func<SyncPair, Task> run, CancellationToken cancel)
    {
        var files = pairs.Where(pair => !IsFolder(pair)).Select(pair => pair.Name).ToHashSet();
        var waiting = pairs.ToLookup(pair => IsFolder(pair) && files.Contains(pair.Name));
        await RunTogetherAsync(waiting[false], run, cancel);
        await RunTogetherAsync(waiting[true], run, cancel);

        static bool IsFolder(SyncPair pair) => (pair.Entry ?? pair.Existing!).IsDirectory;
    }

    public void Dispose()
    {
        _large.Dispose();
        _small.Dispose();
        _walks.Dispose();
    }

    private async Task RunTogetherAsync(IEnumerable<SyncPair> pairs, Func<SyncPair, Task> run, CancellationToken cancel)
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
}
