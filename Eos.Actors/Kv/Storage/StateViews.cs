using System.Diagnostics.CodeAnalysis;

namespace Eos.Kv;

/// <summary>
/// Lets other threads read the system key space of a state file while entries are applied. <see cref="TryRead"/> is
/// thread-safe. All other methods belong to the applying thread, which waits for readers only in <see cref="Dispose"/>.
/// </summary>
internal sealed class StateViews : IDisposable
{
    /// <summary>The max number of concurrent reads. Each has a connection and a share of the page cache.</summary>
    public const int MaxReaders = 8;

    private readonly object _gate = new();
    private readonly Stack<StateReader> _idle = [];
    private readonly List<ChangedRow> _batch = [];
    private volatile Layers _layers = new(new ChangeLayer(), new ChangeLayer());
    private int _busy;
    private bool _isClosed;

    /// <summary>Opens all connections now, so that no query fails for lack of file descriptors.</summary>
    public StateViews(string file, StateSettings settings)
    {
        var pageCache = settings.PageCacheBytes / MaxReaders;
        try
        {
            while (_idle.Count < MaxReaders)
                _idle.Push(new StateReader(StateDatabase.OpenReader(file, settings, pageCache)));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    private sealed record Layers(ChangeLayer Flushing, ChangeLayer Recent);

    /// <summary>Records a change, which stays invisible until <see cref="Seal"/>.</summary>
    public void Set(byte[] key, byte[]? value)
    {
        if (key is [KeySpace.System, ..])
            _batch.Add(new ChangedRow(key, value, IsNew: false));
    }

    public void Seal()
    {
        if (_batch.Count > 0)
            _layers.Recent.Add([.. _batch]);
        _batch.Clear();
    }

    /// <summary>Ends the generation. Call it once the previous flush is committed, before the next starts.</summary>
    public void BeginFlush() => _layers = new Layers(_layers.Recent, new ChangeLayer());

    public void EndFlush() => _layers = _layers with { Flushing = new ChangeLayer() };

    /// <summary>
    /// Runs a query on one state, which includes every batch sealed before this call. Returns false if the file is
    /// closed.
    /// </summary>
    public bool TryRead<T>(Func<IKvStore, T> query, [MaybeNullWhen(false)] out T result)
    {
        result = default;
        if (Rent() is not { } reader)
            return false;
        try
        {
            result = query(OpenView(reader));
            return true;
        }
        finally
        {
            Return(reader);
        }
    }

    /// <summary>Waits for the running queries and closes the connections. It is idempotent.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isClosed = true;
            while (_busy > 0)
                Monitor.Wait(_gate);
            while (_idle.TryPop(out var reader))
                reader.Dispose();
        }
    }

    /// <summary>
    /// Starts a transaction under unchanged layers. It then sees all earlier generations, and none of the recent one.
    /// </summary>
    private StateView OpenView(StateReader reader)
    {
        Layers layers;
        do
        {
            layers = _layers;
            reader.Release();
            reader.Pin();
        } while (!ReferenceEquals(layers, _layers));
        return new StateView(reader, layers.Flushing.Snapshot(), layers.Recent.Snapshot());
    }

    private StateReader? Rent()
    {
        lock (_gate)
        {
            if (_isClosed)
                return null;
            var reader = _idle.Pop();
            _busy++;
            return reader;
        }
    }

    private void Return(StateReader reader)
    {
        try
        {
            reader.Release();
        }
        finally
        {
            lock (_gate)
            {
                _idle.Push(reader);
                _busy--;
                Monitor.Pulse(_gate);
            }
        }
    }
}
