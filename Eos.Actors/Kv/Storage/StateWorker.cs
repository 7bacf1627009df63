namespace Eos.Kv;

/// <summary>
/// Background threads for tasks on the state, which start in order. A worker with one thread runs the long tasks:
/// snapshots, verification and copies. While it is paused, none starts, so no task has a connection to the file open.
/// </summary>
internal sealed class StateWorker : IDisposable
{
    private readonly object _gate = new();
    private readonly Action<Exception> _failed;
    private readonly Thread[] _threads;
    private Queue<Action> _tasks = [];
    private bool _isPaused;
    private bool _closing;

    /// <param name="failed">Receives any exception that escapes from a task.</param>
    public StateWorker(Action<Exception> failed, string name, int threads)
    {
        _failed = failed;
        _threads = [.. Enumerable.Range(0, threads).Select(_ => new Thread(Run) { IsBackground = true, Name = name })];
        foreach (var thread in _threads)
            thread.Start();
    }

    /// <summary>Whether the thread is stopping. Long tasks poll this and abort.</summary>
    public bool IsClosing => Volatile.Read(ref _closing);

    public void Run(Action errand)
    {
        lock (_gate)
        {
            _tasks.Enqueue(errand);
            Monitor.Pulse(_gate);
        }
    }

    /// <summary>Pauses the queue until <see cref="Resume"/>. Call it from a running task.</summary>
    public void Pause()
    {
        lock (_gate)
            _isPaused = true;
    }

    /// <param name="first">Tasks to run before the queued ones.</param>
    public void Resume(params Action[] first)
    {
        lock (_gate)
        {
            _tasks = new Queue<Action>([.. first, .. _tasks]);
            _isPaused = false;
            Monitor.Pulse(_gate);
        }
    }

    /// <summary>Waits for the running tasks and discards the queued ones.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _closing = true;
            Monitor.PulseAll(_gate);
        }
        foreach (var thread in _threads)
            thread.Join();
    }

    private void Run()
    {
        while (Take() is { } errand)
        {
            try
            {
                errand();
            }
            catch (Exception e)
            {
                _failed(e);
            }
        }
    }

    private Action? Take()
    {
        lock (_gate)
        {
            while (!_closing && (_isPaused || _tasks.Count == 0))
                Monitor.Wait(_gate);
            return _closing ? null : _tasks.Dequeue();
        }
    }
}
