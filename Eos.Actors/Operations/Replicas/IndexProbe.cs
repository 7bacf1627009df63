using Eos.Kv;

namespace Eos.Operations;

/// <summary>Looks up index rows by key. Nearby keys share one read.</summary>
internal static class IndexProbe
{
    private const int PageSize = 256;
    private const int SmallestPage = 8;

    private static readonly Comparer<ReadOnlyMemory<byte>> Order = Comparer<ReadOnlyMemory<byte>>.Create(
        (a, b) => a.Span.SequenceCompareTo(b.Span)
    );

    /// <summary>
    /// Returns the items whose row is missing or does not match, or none if the instance stores no index rows.
    /// </summary>
    /// <param name="keyOf">Returns an item's key, which must have the same length as all keys in the index.</param>
    public static async Task<List<T>> FindMissingAsync<T>(
        IOperationContext context,
        string index,
        IEnumerable<T> things,
        Func<T, byte[]> keyOf,
        Func<T, KvRow, bool>? fits = null
    )
    {
        var left = new Queue<(ReadOnlyMemory<byte> Key, T Thing)>(
            things.Select(thing => (Key: (ReadOnlyMemory<byte>)keyOf(thing), thing)).OrderBy(next => next.Key, Order)
        );
        var missing = new List<T>();
        var size = PageSize;
        while (
            left.TryPeek(out var first)
            && await context.ReadRowsAsync(index, default, Before(first.Key), left.Count == 1 ? 1 : size) is { } page
        )
        {
            var keys = page.Rows.Select(row => row.Key).ToList();
            var before = left.Count;
            while (left.TryPeek(out var next) && (!page.More || Order.Compare(next.Key, keys[^1]) <= 0))
            {
                var at = keys.BinarySearch(left.Dequeue().Key, Order);
                if (at < 0 || fits?.Invoke(next.Thing, page.Rows[at]) == false)
                    missing.Add(next.Thing);
            }

            // Read smaller pages when the keys are far apart.
            size = before - left.Count > 1 ? PageSize : Math.Max(size / 2, SmallestPage);
        }

        return missing;
    }

    private static byte[] Before(ReadOnlyMemory<byte> key)
    {
        var before = key.ToArray();
        var last = before.AsSpan().LastIndexOfAnyExcept((byte)0);
        if (last < 0)
            return [];

        before[last]--;
        before.AsSpan(last + 1).Fill(byte.MaxValue);
        return before;
    }
}
