namespace Eos.Client;

/// <summary>Runs asynchronous work to completion for synchronous .NET interfaces.</summary>
/// <remarks>
/// The work needs pool threads, and the pool replaces blocked ones at only a few per second. So while a pool thread
/// waits here, the pool's minimum is one higher, which makes a replacement available at once.
/// </remarks>
internal static class Blocking
{
    /// <summary>The max number of threads added to the minimum. Beyond it, the pool grows at its own pace.</summary>
    private const int MaxAddedThreads = 512;

    private static readonly Lock Gate = new();
    private static int _blocked;
    private static int _applicationMinimum;

    /// <summary>The minimum after the last change here. Any other value was set by the application since.</summary>
    private static int _lastMinimum = -1;

    /// <summary>Runs the work on the thread pool, independent of the caller's synchronization context.</summary>
    public static T Run<T>(Func<Task<T>> work)
    {
        var task = Task.Run(work);
        Wait(task);
        return task.GetAwaiter().GetResult();
    }

    /// <inheritdoc cref="Run{T}"/>
    public static void Run(Func<Task> work) => Wait(Task.Run(work));

    private static void Wait(Task task)
    {
        var isPoolThread = Thread.CurrentThread.IsThreadPoolThread;
        if (isPoolThread)
            AddBlockedThreads(1);
        try
        {
            task.GetAwaiter().GetResult();
        }
        finally
        {
            if (isPoolThread)
                AddBlockedThreads(-1);
        }
    }

    private static void AddBlockedThreads(int count)
    {
        lock (Gate)
        {
            ThreadPool.GetMinThreads(out var workers, out var completionPorts);
            if (workers != _lastMinimum)
                _applicationMinimum = workers;
            _blocked += count;
            var wanted = _applicationMinimum + Math.Min(_blocked, MaxAddedThreads);
            _lastMinimum = ThreadPool.SetMinThreads(wanted, completionPorts) ? wanted : workers;
        }
    }
}
