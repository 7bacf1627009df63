using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Host.Resp;

/// <summary>
/// Runs the pumps of connections that have pending output, one after another on a single pool thread. One log batch
/// completes the requests of many clients, and waking one thread for all is much cheaper than one for each.
/// </summary>
internal sealed class PumpQueue : IThreadPoolWorkItem
{
    private readonly ConcurrentQueue<Connection> _ready = new();
    private int _isRunning;

    public void Add(Connection connection)
    {
        _ready.Enqueue(connection);
        if (Interlocked.Exchange(ref _isRunning, 1) == 0)
            WorkQueue.Shared.Add(this);
    }

    void IThreadPoolWorkItem.Execute()
    {
        do
        {
            while (_ready.TryDequeue(out var connection))
                connection.Pump();
            Interlocked.Exchange(ref _isRunning, 0);
        } while (!_ready.IsEmpty && Interlocked.Exchange(ref _isRunning, 1) == 0);
    }
}
