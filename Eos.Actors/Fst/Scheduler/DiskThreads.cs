using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// The threads for all disk calls of the process. A thread switch costs more than a cached read, so a few calls may
/// run on shared threads. All others get a dedicated thread; the schedulers limit their number.
/// </summary>
internal sealed class DiskThreads : IDiskThreads
{
    /// <summary>The max number of shared threads that all disks together can block.</summary>
    public const int MaxShared = 8;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(20);

    private readonly Queue<IThreadPoolWorkItem> _work = [];
    private int _idleThreads;
    private int _borrowed;

    public static DiskThreads Instance { get; } = new();

    public bool TryBorrowShared()
    {
        if (Interlocked.Increment(ref _borrowed) <= MaxShared)
            return true;
        ReturnShared();
        return false;
    }

    public void ReturnShared() => Interlocked.Decrement(ref _borrowed);

    public void RunShared(IThreadPoolWorkItem work)
    {
        if (WorkQueue.Shared.CanRunInline(owner: null))
            WorkQueue.Shared.Add(work);
        else
            ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: true);
    }

    public void RunDedicated(IThreadPoolWorkItem work)
    {
        lock (_work)
        {
            if (_work.Count < _idleThreads)
            {
                _work.Enqueue(work);
                Monitor.Pulse(_work);
                return;
            }
        }
        new Thread(Serve) { IsBackground = true, Name = "disk" }.UnsafeStart(work);
    }

    private void Serve(object? first)
    {
        for (var work = (IThreadPoolWorkItem?)first; work is not null; work = WaitForWork())
            work.Execute();
    }

    private IThreadPoolWorkItem? WaitForWork()
    {
        lock (_work)
        {
            _idleThreads++;
            var isSignaled = true;
            while (_work.Count == 0 && isSignaled)
                isSignaled = Monitor.Wait(_work, IdleTimeout);
            _idleThreads--;
            return _work.TryDequeue(out var work) ? work : null;
        }
    }
}
