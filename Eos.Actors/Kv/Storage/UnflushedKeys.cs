namespace Eos.Kv;

/// <summary>
/// The set of keys that were written but may not be in the file yet. It is sorted only for range queries.
/// </summary>
internal sealed class UnflushedKeys
{
    private readonly SortedSet<byte[]> _ordered = new(ByteKeyComparer.Instance);
    private readonly List<byte[]> _pending = [];

    public bool IsEmpty => _ordered.Count == 0 && _pending.Count == 0;

    public void Add(byte[] key) => _pending.Add(key);

    /// <summary>Returns the keys with <c>from &lt;= key &lt; until</c>, in ascending order.</summary>
    public IEnumerable<byte[]> Range(byte[] from, byte[] until)
    {
        foreach (var key in _pending)
            _ordered.Add(key);
        _pending.Clear();
        return _ordered.Count == 0 ? [] : Within(_ordered.GetViewBetween(from, until), until);
    }

    private static IEnumerable<byte[]> Within(SortedSet<byte[]> view, byte[] until)
    {
        foreach (var key in view)
        {
            if (key.AsSpan().SequenceEqual(until))
                yield break;
            yield return key;
        }
    }
}
