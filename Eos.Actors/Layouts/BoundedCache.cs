using System.Collections.Concurrent;

namespace Eos.Layouts;

/// <summary>Caches recomputable values. A full cache is cleared, since few keys are in use at a time.</summary>
internal sealed class BoundedCache<TKey, TValue>(int capacity)
    where TKey : notnull
{
    private readonly ConcurrentDictionary<TKey, TValue> _values = new();

    public TValue GetOrAdd(TKey key, Func<TKey, TValue> create)
    {
        if (_values.TryGetValue(key, out var value))
            return value;
        if (_values.Count >= capacity)
            _values.Clear();
        return _values.GetOrAdd(key, create);
    }
}
