using System.Collections.Concurrent;
using System.ComponentModel;
using System.Runtime.CompilerServices;

namespace Eos.Kernel;

/// <summary>
/// Runs short pieces of work on few threads of the pool. The pool wakes a thread for each piece, which costs more than
/// most turns of an actor. Here a thread goes on with what its last piece has added.
/// </summary>
/// <remarks>
/// Work that arrives at an idle queue starts on a <see cref="StandbyThread"/>. If a work item blocks, the watchdog
/// starts another thread within two intervals.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WorkQueue
{
    /// <summary>So many pieces wait for the thread that has added them, before another one is woken.</summary>
    private const int MaxKept = 2;

    /// <summary>A thread goes back to the pool after so many pieces: sockets and timers need it too.</summary>
    private const int MaxConsecutive = 256;

    /// <summary>Enough for one request to pass through its actors.</summary>
    private const int MaxOnLentThread = 32;

    [ThreadStatic]
    private static WorkQueue? _served;

    /// <summary>Who can't go on until this thread has ended its serving; null: nobody.</summary>
    [ThreadStatic]
    private static object? _held;

    private readonly ConcurrentQueue<IThreadPoolWorkItem> _work = new();
    private readonly int _maxThreads;
    private readonly WatchdogTimer _timer;
    private readonly StandbyThread _standby;
    private long _added;
    private long _taken;
    private long _addedAtLook;
    private int _threads;
    private int _starting;
    private bool _isWatched;

    public WorkQueue(int mostThreads)
    {
        _maxThreads = mostThreads;
        _timer = new WatchdogTimer(Look);
        _standby = new StandbyThread("work-queue", ServeOnOwnThread);
    }

    public static WorkQueue Shared { get; } = new(Math.Max(2, Environment.ProcessorCount));

    internal TimeSpan LookInterval { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>Like work of the pool itself, it must not throw.</summary>
    public void Add(IThreadPoolWorkItem work)
    {
        _work.Enqueue(work);
        var waiting = Interlocked.Increment(ref _added) - Volatile.Read(ref _taken);
        if (waiting <= MaxKept && (_served == this || Volatile.Read(ref _starting) > 0))
            Watch();
        else
            StartThreadOrWatch();
    }

    /// <summary>Who awaits this goes on behind the work that waits.</summary>
    public Awaitable Yield() => new(this, lendsThread: false);

    /// <summary>
    /// Who awaits this goes on at once. In a process that is otherwise idle, its thread then runs the work that it has
    /// added up to its next wait. For readers of connections, which hold no lock.
    /// </summary>
    public Awaitable LendThread() => new(this, lendsThread: true);

    /// <summary>The same where a caller further up, such as a web server's loop, needs the thread back.</summary>
    internal Awaitable LendThread(object held) => new(this, lendsThread: true) { Held = held };

    /// <summary>
    /// For a thread that is about to wait for a disk. If it serves a queue, other threads do until this is disposed.
    /// </summary>
    internal static Absence StepAside()
    {
        if (_served is not { } queue)
            return default;
        queue.Leave();
        return new Absence(queue);
    }

    /// <summary>
    /// Whether this thread may go on with work that can wait for a disk. A disk that hangs must hold up nobody else.
    /// </summary>
    /// <param name="owner">Whose work it is, as <see cref="LendThread(object)"/> was told.</param>
    internal bool MayKeep(object? owner) => IsServedAlone && (_held is null || _held == owner);

    /// <summary>This thread serves, no other does, and little waits here or in the pool.</summary>
    private bool IsServedAlone =>
        _served == this
        && Volatile.Read(ref _threads) == 1
        && Volatile.Read(ref _added) - Volatile.Read(ref _taken) < MaxKept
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
        var before = _held;
        _held = held ?? before;
        Interlocked.Increment(ref _threads);
        Serve(first, MaxOnLentThread);
        _held = before;
    }

    private void Serve(Action? first, int max)
    {
        _served = this;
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
        _served = null;
        var isLast = Interlocked.Decrement(ref _threads) == 0;
        if (!_work.IsEmpty)
            StartThreadOrWatch();
        else if (isLast && Volatile.Read(ref _isWatched))
            StopWatching();
    }

    private void Watch()
    {
        if (!Volatile.Read(ref _isWatched) && !Interlocked.Exchange(ref _isWatched, true))
            _timer.Change(LookInterval);
    }

    /// <summary>Work that arrives meanwhile may rely on the stopped timer, so the queue is checked again.</summary>
    private void StopWatching()
    {
        _timer.Change(Timeout.InfiniteTimeSpan);
        Interlocked.Exchange(ref _isWatched, false);
        if (!_work.IsEmpty)
            Watch();
    }

    /// <summary>Starts a further thread if work has waited since the last look.</summary>
    private void Look()
    {
        if (Volatile.Read(ref _taken) < _addedAtLook)
            StartThread();
        _addedAtLook = Volatile.Read(ref _added);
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

    internal readonly ref struct Absence(WorkQueue? queue)
    {
        public void Dispose()
        {
            if (queue is null)
                return;
            Interlocked.Increment(ref queue._threads);
            _served = queue;
        }
    }

    private sealed class Continuation(Action action) : IThreadPoolWorkItem
    {
        public void Execute() => action();
    }
}
