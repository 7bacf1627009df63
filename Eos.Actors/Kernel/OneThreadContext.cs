namespace Eos.Kernel;

/// <summary>
/// Keeps a short request on one thread across all the actors it calls, while the process is otherwise idle. Waking a
/// thread for each step would cost more than the steps. A busy process uses the thread pool.
/// </summary>
internal sealed class OneThreadContext(WorkQueue queue) : SynchronizationContext
{
    /// <summary>Creates the context for one request.</summary>
    public OneThreadContext()
        : this(WorkQueue.Shared) { }

    private WorkQueue Queue => queue;

    /// <summary>
    /// Runs a request on the web server's thread, which must hold no lock. The call may not return until the request
    /// first waits.
    /// </summary>
    public async Task RunAsync<T>(Func<T, Task> serve, T request)
    {
        await queue.LendThread(held: this);
        await Begin(serve, request);
    }

    /// <summary>Runs an actor's work outside its message handler, so that the work may block on a disk.</summary>
    public async Task<T> RunLaterAsync<T>(Func<Task<T>> work)
    {
        var result = default(T)!;
        await Begin(WorkAsync, work);
        return result;

        async Task WorkAsync(Func<Task<T>> later)
        {
            await Task.Yield();
            result = await later();
        }
    }

    /// <summary>Starts a request for a connection reader that has already lent its thread and keeps reading.</summary>
    public Task Begin<T>(Func<T, Task> serve, T request)
    {
        var before = Current;
        SetSynchronizationContext(this);
        try
        {
            return ServeAsync(serve, request);
        }
        finally
        {
            SetSynchronizationContext(before);
        }
    }

    public override void Post(SendOrPostCallback d, object? state)
    {
        var step = new Step(this, d, state);
        if (queue.CanRunInline(this))
            queue.Add(step);
        else
            ThreadPool.UnsafeQueueUserWorkItem(static step => step.Lend(), step, preferLocal: false);
    }

    public override SynchronizationContext CreateCopy() => this;

    /// <summary>Clears the context before completing; otherwise the awaiter would resume on another thread.</summary>
    private static async Task ServeAsync<T>(Func<T, Task> serve, T request)
    {
        try
        {
            await serve(request);
        }
        finally
        {
            SetSynchronizationContext(null);
        }
    }

    private sealed class Step(OneThreadContext context, SendOrPostCallback act, object? state) : IThreadPoolWorkItem
    {
        public void Lend()
        {
            var lent = context.Queue.LendThread();
            if (lent.IsCompleted)
                Execute();
            else
                lent.OnCompleted(Execute);
        }

        /// <summary>
        /// Runs the step, then clears the context so that later actors on this thread do not inherit it.
        /// </summary>
        public void Execute()
        {
            SetSynchronizationContext(context);
            act(state);
            SetSynchronizationContext(null);
        }
    }
}
