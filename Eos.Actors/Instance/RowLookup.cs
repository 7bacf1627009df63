using System.Collections.Immutable;

namespace Eos.Instance;

/// <summary>Maps each key to the ids of its rows, both in ordinal order. Immutable.</summary>
/// <typeparam name="TKey">What rows are found by.</typeparam>
/// <typeparam name="TId">An unsigned number or a string, so that its default sorts first.</typeparam>
internal sealed class RowLookup<TKey, TId>
{
    private static readonly IComparer<TKey> KeyOrder = OrderOf<TKey>();
    private static readonly IComparer<TId> IdOrder = OrderOf<TId>();

    private readonly ImmutableSortedSet<(TKey Key, TId Id)> _pairs;

    private RowLookup(ImmutableSortedSet<(TKey Key, TId Id)> pairs) => _pairs = pairs;

    public static RowLookup<TKey, TId> Empty { get; } =
        new(
            ImmutableSortedSet<(TKey Key, TId Id)>.Empty.WithComparer(
                Comparer<(TKey Key, TId Id)>.Create(
                    (a, b) =>
                        KeyOrder.Compare(a.Key, b.Key) is var order and not 0 ? order : IdOrder.Compare(a.Id, b.Id)
                )
            )
        );

    public int Count => _pairs.Count;

    public IEnumerable<(TKey Key, TId Id)> All => _pairs;

    public IEnumerable<TId> this[TKey key]
    {
        get
        {
            for (
                var at = IndexOf(key);
                at < Count && _pairs[at] is var pair && KeyOrder.Compare(pair.Key, key) == 0;
                at++
            )
                yield return pair.Id;
        }
    }

    /// <summary>Returns the pairs whose key is at least the given one.</summary>
    public IEnumerable<(TKey Key, TId Id)> From(TKey key)
    {
        for (var at = IndexOf(key); at < Count; at++)
            yield return _pairs[at];
    }

    /// <summary>Returns the ids whose key is at most the given one.</summary>
    public IEnumerable<TId> UpTo(TKey key) =>
        _pairs.TakeWhile(pair => KeyOrder.Compare(pair.Key, key) <= 0).Select(pair => pair.Id);

    public RowLookup<TKey, TId> Set(TKey key, TId id, bool isPresent) =>
        new(isPresent ? _pairs.Add((key, id)) : _pairs.Remove((key, id)));

    private static IComparer<T> OrderOf<T>() =>
        typeof(T) == typeof(string) ? (IComparer<T>)StringComparer.Ordinal : Comparer<T>.Default;

    private int IndexOf(TKey key) => _pairs.IndexOf((key, default!)) is var at && at < 0 ? ~at : at;
}
