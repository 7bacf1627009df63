namespace Eos.Mount;

/// <summary>
/// Runs the tasks of a mount one at a time. While the scheduler is idle, the thread that reads requests runs them
/// itself, because waking another thread costs more than most requests.
/// </summary>
internal sealed class MountScheduler : TaskScheduler, IThreadPoolWorkItem
{
    private readonly Lock _gate = new();
    private readonly Queue<Task> _waiting = new();
    private bool _isRunning;

    /// <summary>The id of the thread that is running tasks, or 0 if there is none.</summary>
    private volatile int _runningThreadId;

    public override int MaximumConcurrencyLevel => 1;

    /// <summary>A factory that queues tasks from any thread without running them inline.</summary>
    public TaskFactory Tasks => field ??= new TaskFactory(this);

    /// <summary>Queues an action. If the scheduler is idle, drains the queue on the calling thread.</summary>
    public void Run(Action work)
    {
        bool isFree;
        lock (_gate)
        {
            isFree = !_isRunning;
            _isRunning = true;
            new Task(work).Start(this);
        }

        if (isFree)
            Execute();
    }

    public void Execute()
    {
        while (TakeNext() is { } task)
            TryExecuteTask(task);
    }

    protected override void QueueTask(Task task)
    {
        lock (_gate)
        {
            _waiting.Enqueue(task);
            if (_isRunning)
                return;
            _isRunning = true;
        }

        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) =>
        _runningThreadId == Environment.CurrentManagedThreadId && TryExecuteTask(task);

    protected override IEnumerable<Task> GetScheduledTasks()
    {
        lock (_gate)
            return [.. _waiting];
    }

    private Task? TakeNext()
    {
        lock (_gate)
        {
            _isRunning = _waiting.TryDequeue(out var next);
            _runningThreadId = _isRunning ? Environment.CurrentManagedThreadId : 0;
            return next;
        }
    }
}
