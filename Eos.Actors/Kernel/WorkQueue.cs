using System.Collections.Concurrent;
using System.ComponentModel;
using System.Runtime.CompilerServices;

namespace Eos.Kernel;

/// <summary>
/// Runs short work items on a few pool threads. The thread pool wakes a thread for each item, which costs more than
/// most actor messages. In this queue, a thread goes on to run the items it has added.
/// </summary>
/// <remarks>
/// Work that arrives at an idle queue starts on a <see cref="StandbyThread"/>. If a work item blocks, the watchdog
/// starts another thread within two intervals.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WorkQueue
{
    /// <summary>The max number of items that wait for the adding thread before another thread is woken.</summary>
    private const int MaxPendingPerThread = 2;

    /// <summary>The max items a thread runs before returning to the pool, which sockets and timers also need.</summary>
    private const int MaxConsecutive = 256;

    /// <summary>The max items run on a lent thread: enough for one request.</summary>
    private const int MaxOnLentThread = 32;

    [ThreadStatic]
    private static WorkQueue? _currentQueue;

    /// <summary>The caller that is blocked until this thread stops serving the queue, or null.</summary>
    [ThreadStatic]
    private static object? _blockedCaller;

    private readonly ConcurrentQueue<IThreadPoolWorkItem> _work = new();
    private readonly int _maxThreads;
    private readonly WatchdogTimer _timer;
    private readonly StandbyThread _standby;
    private long _added;
    private long _taken;
    private long _addedAtLastCheck;
    private int _threads;
    private int _starting;
    private bool _isWatched;

    public WorkQueue(int mostThreads)
    {
        _maxThreads = mostThreads;
        _timer = new WatchdogTimer(CheckProgress);
        _standby = new StandbyThread("work-queue", ServeOnOwnThread);
    }

    public static WorkQueue Shared { get; } = new(Math.Max(2, Environment.ProcessorCount));

    internal TimeSpan WatchdogInterval { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>Queues a work item, which must not throw.</summary>
    public void Add(IThreadPoolWorkItem work)
    {
        _work.Enqueue(work);
        var waiting = Interlocked.Increment(ref _added) - Volatile.Read(ref _taken);
        if (waiting <= MaxPendingPerThread && (_currentQueue == this || Volatile.Read(ref _starting) > 0))
            Watch();
        else
            StartThreadOrWatch();
    }

    /// <summary>Returns an awaitable that resumes after the queued work.</summary>
    public Awaitable Yield() => new(this, lendsThread: false);

    /// <summary>
    /// Returns an awaitable that resumes at once. In an idle process, the thread then runs the work that the caller
    /// queued before its next wait. For connection readers, which hold no lock.
    /// </summary>
    public Awaitable LendThread() => new(this, lendsThread: true);

    /// <summary>Lends the thread when an outer caller, such as a web server's loop, needs it back.</summary>
    internal Awaitable LendThread(object held) => new(this, lendsThread: true) { Held = held };

    /// <summary>
    /// Hands this thread's queue, if any, to other threads until disposed. Call it before blocking on a disk.
    /// </summary>
    internal static BlockingSection EnterBlockingSection()
    {
        if (_currentQueue is not { } queue)
            return default;
        queue.Leave();
        return new BlockingSection(queue);
    }

    /// <summary>
    /// Checks whether this thread may run work that can block on a disk. A hung disk must not stall other work.
    /// </summary>
    /// <param name="owner">The work's owner, as passed to <see cref="LendThread(object)"/>.</param>
    internal bool CanRunInline(object? owner) => IsServedAlone && (_blockedCaller is null || _blockedCaller == owner);

    /// <summary>Whether only this thread serves the queue, and little work is waiting in the queue or pool.</summary>
    private bool IsServedAlone =>
        _currentQueue == this
        && Volatile.Read(ref _threads) == 1
        && Volatile.Read(ref _added) - Volatile.Read(ref _taken) < MaxPendingPerThread
        && ThreadPool.PendingWorkItemCount == 0;

    private bool IsIdle => Volatile.Read(ref _threads) == 0 && ThreadPool.PendingWorkItemCount == 0;

    private void StartThreadOrWatch()
    {
        if (Volatile.Read(ref _threads) < _maxThreads)
            StartThread();
        else
            Watch();
    }

    private void StartThread()
    {
        var isFirst = Interlocked.Increment(ref _threads) == 1;
        Interlocked.Increment(ref _starting);
        if (isFirst && _standby.TryRun())
            return;
        ThreadPool.UnsafeQueueUserWorkItem(static queue => queue.ServeOnOwnThread(), this, preferLocal: false);
    }

    private void ServeOnOwnThread()
    {
        Interlocked.Decrement(ref _starting);
        Serve(first: null, MaxConsecutive);
    }

    private void ServeOnLentThread(Action first, object? held)
    {
        var before = _blockedCaller;
        _blockedCaller = held ?? before;
        Interlocked.Increment(ref _threads);
        Serve(first, MaxOnLentThread);
        _blockedCaller = before;
    }

    private void Serve(Action? first, int max)
    {
        _currentQueue = this;
        first?.Invoke();
        for (var i = 0; i < max && _work.TryDequeue(out var work); i++)
        {
            Interlocked.Increment(ref _taken);
            work.Execute();
        }
        Leave();
    }

    private void Leave()
    {
        _currentQueue = null;
        var isLast = Interlocked.Decrement(ref _threads) == 0;
        if (!_work.IsEmpty)
            StartThreadOrWatch();
        else if (isLast && Volatile.Read(ref _isWatched))
            StopWatching();
    }

    private void Watch()
    {
        if (!Volatile.Read(ref _isWatched) && !Interlocked.Exchange(ref _isWatched, true))
            _timer.Change(WatchdogInterval);
    }

    /// <summary>Stops the watchdog, then rechecks the queue, because new work may have relied on the timer.</summary>
    private void StopWatching()
    {
        _timer.Change(Timeout.InfiniteTimeSpan);
        Interlocked.Exchange(ref _isWatched, false);
        if (!_work.IsEmpty)
            Watch();
    }

    /// <summary>Starts another thread if work has been waiting since the last check.</summary>
    private void CheckProgress()
    {
        if (Volatile.Read(ref _taken) < _addedAtLastCheck)
            StartThread();
        _addedAtLastCheck = Volatile.Read(ref _added);
        Interlocked.Exchange(ref _isWatched, false);
        if (!_work.IsEmpty)
            Watch();
    }

    public readonly struct Awaitable(WorkQueue queue, bool lendsThread) : INotifyCompletion
    {
        public bool IsCompleted => lendsThread && !queue.IsIdle;

        internal object? Held { get; init; }

        public Awaitable GetAwaiter() => this;

        public void OnCompleted(Action continuation)
        {
            if (lendsThread)
                queue.ServeOnLentThread(continuation, Held);
            else
                queue.Add(new Continuation(continuation));
        }

        public void GetResult() { }
    }

    internal readonly ref struct BlockingSection(WorkQueue? queue)
    {
        public void Dispose()
        {
            if (queue is null)
                return;
            Interlocked.Increment(ref queue._threads);
            _currentQueue = queue;
        }
    }

    private sealed class Continuation(Action action) : IThreadPoolWorkItem
    {
        public void Execute() => action();
    }
}
