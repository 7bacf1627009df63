using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Runs disk jobs one at a time, outside message handlers and without blocking actors. This is the only place that
/// converts disk errors to messages.
/// </summary>
internal sealed class DiskJobQueue
{
    private readonly Lock _appending = new();
    private Task _last = Task.CompletedTask;

    /// <summary>
    /// Queues a job. Returns its result, or the message that <paramref name="failed"/> creates for a disk error. Any
    /// other exception faults the task.
    /// </summary>
    public Task<object> Run(Func<object> job, Func<Refusal, object> failed)
    {
        using var alone = _appending.EnterScope();
        var next = _last.ContinueWith(
            _ =>
            {
                using var absence = WorkQueue.EnterBlockingSection();
                return Guarded(job, failed);
            },
            CancellationToken.None,
            TaskContinuationOptions.HideScheduler,
            SameThreadScheduler.Instance
        );
        _last = next;
        return next;
    }

    public static object Guarded(Func<object> job, Func<Refusal, object> failed)
    {
        try
        {
            return job();
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            var fault = DiskFault.From(failure);
            return failed(new Refusal(fault.Why, fault.Message));
        }
    }

    /// <summary>Runs a job on the actor's thread after its handler when idle, or else on the pool.</summary>
    private sealed class SameThreadScheduler : TaskScheduler
    {
        public static SameThreadScheduler Instance { get; } = new();

        protected override void QueueTask(Task task)
        {
            if (WorkQueue.Shared.CanRunInline(owner: null))
                WorkQueue.Shared.Add(new Job(task));
            else
                ThreadPool.UnsafeQueueUserWorkItem(new Job(task), preferLocal: false);
        }

        protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

        protected override IEnumerable<Task> GetScheduledTasks() => throw new NotSupportedException();

        private sealed class Job(Task task) : IThreadPoolWorkItem
        {
            public void Execute() => Instance.TryExecuteTask(task);
        }
    }
}
