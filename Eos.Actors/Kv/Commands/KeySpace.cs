namespace Eos.Kv;

/// <summary>Wraps a store and keeps its digest up to date. All changes must go through this class.</summary>
internal sealed class DigestTrackingStore(IKvStore store)
{
    public IKvStore Store => store;

    public KvDigest Digest { get; private set; } = store.Mark.Digest;

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (store.Get(key) is { } old)
            Digest = Digest.Without(key, old.Span);
        Digest = Digest.With(key, value);
        store.Put(key, value);
    }

    /// <summary>Adds a row that is known not to exist, without reading the store.</summary>
    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Digest = Digest.With(key, value);
        store.Add(key, value);
    }

    public bool Delete(ReadOnlySpan<byte> key)
    {
        if (store.Get(key) is not { } old)
            return false;
        Delete(key, old.Span);
        return true;
    }

    /// <summary>Deletes a row whose value is known, without reading the store.</summary>
    public void Delete(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Digest = Digest.Without(key, value);
        store.Delete(key);
    }
}

/// <summary>
/// The user or the system part of the store. Every key is prefixed with the space's own byte, so one space cannot reach
/// the other.
/// </summary>
internal sealed class KeySpace(DigestTrackingStore rows, byte space)
{
    public const byte User = (byte)'u';
    public const byte System = (byte)'s';

    private const int MaxBatchRows = 4096;
    private const long MaxBatchBytes = 1 << 20;

    private byte[] _key = new byte[256];

    public ReadOnlyMemory<byte>? Get(ReadOnlySpan<byte> key) => rows.Store.Get(WithSpacePrefix(key));

    public bool Has(ReadOnlySpan<byte> key) => Get(key) is not null;

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => rows.Put(WithSpacePrefix(key), value);

    /// <summary>Adds a row that is known not to exist, without reading the store.</summary>
    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => rows.Add(WithSpacePrefix(key), value);

    /// <summary>Deletes a row and returns whether it existed.</summary>
    public bool Delete(ReadOnlySpan<byte> key) => rows.Delete(WithSpacePrefix(key));

    /// <summary>Deletes a row whose value is known.</summary>
    public void Delete(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => rows.Delete(WithSpacePrefix(key), value);

    /// <summary>
    /// Lazily enumerates the rows under <paramref name="prefix"/>, starting at <paramref name="from"/>, with the prefix
    /// removed. Copy the result to a list before changing rows.
    /// </summary>
    public IEnumerable<KvRow> Under(byte[] prefix, ReadOnlyMemory<byte> from = default)
    {
        var first = new byte[1 + prefix.Length + from.Length];
        first[0] = space;
        prefix.CopyTo(first, 1);
        from.CopyTo(first.AsMemory(1 + prefix.Length));
        var after = PrefixEnd(first.AsSpan(0, 1 + prefix.Length));
        foreach (var row in rows.Store.Range(first, after))
            yield return new KvRow(row.Key[(1 + prefix.Length)..], row.Value);
    }

    /// <summary>
    /// Returns the next batch of rows, limited in count and bytes, or an empty list at the end. The caller may change
    /// the rows while using the list.
    /// </summary>
    public List<KvRow> ReadBatch(byte[] prefix, ReadOnlyMemory<byte> from, DeletionBudget allowance)
    {
        var piece = new List<KvRow>();
        var bytes = 0L;
        foreach (var row in Under(prefix, from))
        {
            piece.Add(row);
            bytes += DeletionBudget.SizeOf(row);
            if (
                piece.Count >= Math.Min(MaxBatchRows, allowance.Rows)
                || bytes >= Math.Min(MaxBatchBytes, allowance.Bytes)
            )
                break;
        }
        return piece;
    }

    /// <summary>
    /// Deletes rows under the prefix in key order until the budget is spent, and returns their count. A single pass
    /// also reads the values that the digest needs.
    /// </summary>
    /// <param name="gone">Called for each deleted row.</param>
    public ulong Clear(byte[] prefix, DeletionBudget allowance, Action<KvRow>? gone = null)
    {
        var count = 0ul;
        for (
            ReadOnlyMemory<byte> from = default;
            !allowance.IsSpent && ReadBatch(prefix, from, allowance) is { Count: > 0 } piece;
            from = Successor(piece[^1].Key)
        )
            foreach (var row in piece)
            {
                if (allowance.IsSpent)
                    return count;
                Delete([.. prefix, .. row.Key.Span], row.Value.Span);
                allowance.Take(row);
                gone?.Invoke(row);
                count++;
            }
        return count;
    }

    /// <summary>Returns the smallest key greater than <c>key</c>.</summary>
    public static byte[] Successor(ReadOnlyMemory<byte> key) => [.. key.Span, 0];

    /// <summary>Returns the key with the space's prefix. It is valid until the next call.</summary>
    private ReadOnlySpan<byte> WithSpacePrefix(ReadOnlySpan<byte> key)
    {
        if (_key.Length <= key.Length)
            _key = new byte[2 * key.Length];
        _key[0] = space;
        key.CopyTo(_key.AsSpan(1));
        return _key.AsSpan(0, 1 + key.Length);
    }

    /// <summary>
    /// Returns the smallest key after all keys with the prefix. It exists, as a space's byte is never 255.
    /// </summary>
    private static byte[] PrefixEnd(ReadOnlySpan<byte> prefix)
    {
        var length = prefix.Length;
        while (prefix[length - 1] == 255)
            length--;
        var after = prefix[..length].ToArray();
        after[length - 1]++;
        return after;
    }
}
