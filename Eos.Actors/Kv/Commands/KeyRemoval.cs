namespace Eos.Kv;

/// <summary>
/// Removes keys and their contents within a deletion budget. A partly removed collection stays consistent with its
/// descriptor. The last key's descriptor and the rows tied to the last row may exceed the budget.
/// </summary>
internal static class KeyRemoval
{
    /// <summary>
    /// Removes keys in order, starting at <c>from</c>. Returns the key to resume at, or null when done.
    /// </summary>
    public static ReadOnlyMemory<byte>? Remove(KeySpace rows, ReadOnlyMemory<byte> from, DeletionBudget allowance)
    {
        while (rows.ReadBatch(Keys.Descriptors, from, allowance) is { Count: > 0 } piece)
        {
            foreach (var (key, descriptor) in piece)
                if (allowance.IsSpent || !Remove(rows, key.Span, descriptor, allowance))
                    return key;
            from = KeySpace.Successor(piece[^1].Key);
        }
        return null;
    }

    /// <summary>Removes one key. Returns false if part of it remains.</summary>
    public static bool Remove(
        KeySpace rows,
        ReadOnlySpan<byte> key,
        ReadOnlyMemory<byte> descriptor,
        DeletionBudget allowance
    )
    {
        var type = (KeyType)descriptor.Span[0];
        if (type == KeyType.Lease)
            RemoveExpiration(rows, Keys.Expiration(Keys.Number(descriptor.Span[1..]), key), allowance);
        else if (type != KeyType.String && !RemoveContents(rows, key, KeyDescriptor.Parse(descriptor.Span), allowance))
            return false;
        var row = new KvRow(Keys.Descriptor(key), descriptor);
        rows.Delete(row.Key.Span, row.Value.Span);
        allowance.Take(row);
        return true;
    }

    private static void RemoveExpiration(KeySpace rows, byte[] place, DeletionBudget allowance)
    {
        if (rows.Delete(place))
            allowance.Take(new KvRow(place, default));
    }

    private static bool RemoveContents(
        KeySpace rows,
        ReadOnlySpan<byte> key,
        KeyDescriptor head,
        DeletionBudget allowance
    )
    {
        var gone =
            head.Type == KeyType.LocalityHash
                ? RemoveLocalityFields(rows, key.ToArray(), allowance)
                : rows.Clear(Keys.Fields(key), allowance);
        if (!allowance.IsSpent || gone >= head.Size)
            return true;
        var first = head.Type == KeyType.Deque ? head.First + gone : head.First; // Deques shrink from the front.
        rows.Put(Keys.Descriptor(key), (head with { Size = head.Size - gone, First = first }).ToBytes());
        return false;
    }

    /// <summary>Deletes the fields of a locality hash, each with its hint row.</summary>
    private static ulong RemoveLocalityFields(KeySpace rows, byte[] key, DeletionBudget allowance) =>
        rows.Clear(Keys.Localities(key), allowance, row =>
        {
            var (hint, field) = Keys.DecodeHintAndField(row.Key.Span);
            var index = new KvRow(Keys.Hint(key, field), hint);
            rows.Delete(index.Key.Span, index.Value.Span);
            allowance.Take(index);
        });
}
