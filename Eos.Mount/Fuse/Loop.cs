namespace Eos.Mount;

/// <summary>
/// Runs the work of a mount, one piece at a time. The thread that reads requests serves them itself while nothing else
/// runs: to wake another costs more than most requests.
/// </summary>
internal sealed class Loop : TaskScheduler, IThreadPoolWorkItem
{
    private readonly Lock _gate = new();
    private readonly Queue<Task> _waiting = new();
    private bool _isRunning;

    /// <summary>The thread that runs the work now; 0: none.</summary>
    private volatile int _runner;

    public override int MaximumConcurrencyLevel => 1;

    /// <summary>Starts work from any thread, without running it there.</summary>
    public TaskFactory Tasks => field ??= new TaskFactory(this);

    /// <summary>Runs it on this thread if nothing else runs, and then all that has come meanwhile.</summary>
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
        _runner == Environment.CurrentManagedThreadId && TryExecuteTask(task);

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
            _runner = _isRunning ? Environment.CurrentManagedThreadId : 0;
            return next;
        }
    }
}
