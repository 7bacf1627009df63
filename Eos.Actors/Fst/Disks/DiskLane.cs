using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Runs disk jobs one after the other, never in an actor's turn, and never in the way of one. The one place that turns
/// a failing disk into a message.
/// </summary>
internal sealed class DiskLane
{
    private readonly Lock _appending = new();
    private Task _last = Task.CompletedTask;

    /// <summary>
    /// Appends a job. Its result, or what <paramref name="failed"/> makes of a disk's refusal; anything else that it
    /// throws is a fault.
    /// </summary>
    public Task<object> Run(Func<object> job, Func<Refusal, object> failed)
    {
        using var alone = _appending.EnterScope();
        var next = _last.ContinueWith(
            _ =>
            {
                using var absence = WorkQueue.StepAside();
                return Guarded(job, failed);
            },
            CancellationToken.None,
            TaskContinuationOptions.HideScheduler,
            NearScheduler.Instance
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

    /// <summary>In an idle process the actor's thread does the job after its turn. Else the pool does.</summary>
    private sealed class NearScheduler : TaskScheduler
    {
        public static NearScheduler Instance { get; } = new();

        protected override void QueueTask(Task task)
        {
            if (WorkQueue.Shared.MayKeep(owner: null))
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
