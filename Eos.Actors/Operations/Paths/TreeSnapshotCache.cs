using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Operations;

/// <summary>A gateway's cache of what it has read about snapshots. Thread-safe.</summary>
internal sealed class TreeSnapshotCache
{
    private const int MaxItems = 20_000;

    private readonly ConcurrentDictionary<object, (object Value, Instant Until)> _items = new();
    private int _additions;

    public T? Find<T>(object key, Instant now)
        where T : class => _items.TryGetValue(key, out var item) && now < item.Until ? (T)item.Value : null;

    /// <summary>Removes a directory's present state, whose key is the directory's id.</summary>
    public void Forget(DirectoryId directory) => _items.TryRemove(directory, out _);

    public void Clear()
    {
        _items.Clear();
        Volatile.Write(ref _additions, 0);
    }

    public T Add<T>(object key, T value, Instant until)
        where T : class
    {
        if (Interlocked.Increment(ref _additions) > MaxItems)
            Clear();
        _items[key] = (value, until);
        return value;
    }
}
