namespace Eos.Kernel;

/// <summary>
/// Keeps a short request on one thread, through all the actors that it asks, while the process is otherwise idle.
/// Waking a thread for each step would cost more than the steps. In a busy process it uses the pool as usual.
/// </summary>
internal sealed class OneThreadContext(WorkQueue queue) : SynchronizationContext
{
    /// <summary>For one request.</summary>
    public OneThreadContext()
        : this(WorkQueue.Shared) { }

    private WorkQueue Queue => queue;

    /// <summary>For a web server, which holds no lock. It may return only when the request waits for others.</summary>
    public async Task RunAsync<T>(Func<T, Task> serve, T request)
    {
        await queue.LendThread(held: this);
        await Begin(serve, request);
    }

    /// <summary>For an actor: the work begins outside of its turn, so it may wait for a disk.</summary>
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

    /// <summary>For a reader that has lent its thread itself, and reads on meanwhile.</summary>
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
        if (queue.MayKeep(this))
            queue.Add(step);
        else
            ThreadPool.UnsafeQueueUserWorkItem(static step => step.Lend(), step, preferLocal: false);
    }

    public override SynchronizationContext CreateCopy() => this;

    /// <summary>It ends outside of the context: else whoever awaits it would go on in another thread.</summary>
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

        /// <summary>Actors that run next on this thread must not find the context.</summary>
        public void Execute()
        {
            SetSynchronizationContext(context);
            act(state);
            SetSynchronizationContext(null);
        }
    }
}
