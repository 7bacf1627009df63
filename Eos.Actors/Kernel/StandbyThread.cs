namespace Eos.Kernel;

/// <summary>
/// A thread that runs one action on request, for the lifetime of the process. A request wakes only this thread, whereas
/// an idle thread pool wakes a second worker in case more work follows.
/// </summary>
internal sealed class StandbyThread
{
    private readonly AutoResetEvent _requested = new(initialState: false);
    private readonly Action _action;
    private bool _isBusy;

    public StandbyThread(string name, Action action)
    {
        _action = action;
        new Thread(Run) { IsBackground = true, Name = name }.UnsafeStart();
    }

    /// <summary>Returns false if the thread has not finished the previous request.</summary>
    public bool TryRun()
    {
        if (Interlocked.Exchange(ref _isBusy, true))
            return false;
        _requested.Set();
        return true;
    }

    private void Run()
    {
        // As on the thread pool, no execution or synchronization context may leak from one run into the next.
        var empty = ExecutionContext.Capture()!;
        while (_requested.WaitOne())
        {
            ExecutionContext.Run(empty, static action => ((Action)action!)(), _action);
            Volatile.Write(ref _isBusy, false);
        }
    }
}
