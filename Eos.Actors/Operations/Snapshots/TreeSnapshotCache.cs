using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Operations;

/// <summary>A gateway's cache of what it has read about snapshots, by key and type of value. Thread-safe.</summary>
internal sealed class TreeSnapshotCache
{
    private const int MaxItems = 20_000;

    private static readonly TimeSpan PastTimeToLive = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<(Type, object), (object Value, Instant Until)> _items = new();
    private int _additions;

    public T? Find<T>(object key, Instant now)
        where T : class =>
        _items.TryGetValue((typeof(T), key), out var item) && now < item.Until ? (T)item.Value : null;

    /// <summary>Caches a part of a snapshot, which cannot change.</summary>
    public T AddPast<T>(object key, T value, Instant now)
        where T : class => Add(key, value, now + PastTimeToLive);

    /// <summary>Caches a directory's present state.</summary>
    public PresentDirectory AddPresent(PresentDirectory value, Instant until) => Add(value.Id, value, until);

    public void Forget(DirectoryId directory) => _items.TryRemove((typeof(PresentDirectory), directory), out _);

    public void Clear()
    {
        _items.Clear();
        Volatile.Write(ref _additions, 0);
    }

    private T Add<T>(object key, T value, Instant until)
        where T : class
    {
        if (Interlocked.Increment(ref _additions) > MaxItems)
            Clear();
        _items[(typeof(T), key)] = (value, until);
        return value;
    }
}
