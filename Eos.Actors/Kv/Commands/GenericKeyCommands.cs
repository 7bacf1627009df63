namespace Eos.Kv;

/// <summary>The commands that apply to keys of any type, or to all keys.</summary>
internal static class GenericKeyCommands
{
    public static readonly Command[] Commands =
    [
        new("del", Arity.AtLeast(2), Access.Write, (space, r) => Count(r, key => space.Remove(key.Span))),
        new("exists", Arity.AtLeast(2), Access.Read, (space, r) =>
            Count(r, key => space.TypeOf(key.Span) != KeyType.None)
        ),
        new("type", Arity.Exactly(2), Access.Read, (space, r) => Reply.Simple(KeyDescriptor.Name(space.TypeOf(r[1])))),
        new("keys", Arity.Exactly(2), Access.Read, AllKeys),
        new("scan", Arity.AtLeast(2), Access.Read, Scan),
        new("flushall", Arity.Exactly(1), Access.Write, FlushAll),
        new("raw-scan", Arity.Between(1, 4), Access.Read, RawScan),
        new("raw-scan-tombstones", Arity.Between(1, 4), Access.Read, RawScan),
        new("raw-get-all-versions", Arity.Exactly(2), Access.Read, RawVersions),
    ];

    private const int RawDefault = 50;
    private const int RawMax = 1_000_000;

    private static Reply Count(Request r, Func<ReadOnlyMemory<byte>, bool> holds)
    {
        var count = 0;
        foreach (var key in r.Words.AsSpan()[1..])
            if (holds(key))
                count++;
        return Reply.Integer(count);
    }

    private static Reply AllKeys(UserSpace space, Request r)
    {
        var pattern = r.Words[1];
        return space.Array(
            Matching(space, pattern, default)
                .Where(row => Pattern.Fits(pattern.Span, row.Key.Span))
                .Select(row => Reply.Bulk(row.Key))
        );
    }

    private static Reply Scan(UserSpace space, Request r)
    {
        if (Paging.ReadScan(r, 1, out var paging) is { } wrong)
            return wrong;
        var pattern = paging.Match ?? "*"u8.ToArray();
        return paging.Scan(
            space,
            from => Matching(space, pattern, from),
            row => IsMeant(row) ? [Reply.Bulk(row.Key)] : []
        );

        bool IsMeant(KvRow row) => paging.Matches(row.Key.Span) && paging.Matches((KeyType)row.Value.Span[0]);
    }

    /// <summary>
    /// Returns the keys at or after <c>from</c> that have the pattern's literal prefix, with their descriptors.
    /// </summary>
    private static IEnumerable<KvRow> Matching(UserSpace space, ReadOnlyMemory<byte> pattern, ReadOnlyMemory<byte> from)
    {
        var literal = Pattern.Literal(pattern.Span).ToArray();
        if (from.Span.StartsWith(literal))
            from = from[literal.Length..];
        else if (from.Span.SequenceCompareTo(literal) > 0)
            yield break;
        else
            from = default;
        foreach (var row in space.Rows.Under([.. Keys.Descriptors, .. literal], from))
            yield return new KvRow((byte[])[.. literal, .. row.Key.Span], row.Value);
    }

    /// <summary>
    /// Deletes everything but the configuration in one step, for use in transactions. Otherwise the endpoint deletes in
    /// batches with <see cref="KvProtocol.ClearKeys"/>.
    /// </summary>
    private static Reply FlushAll(UserSpace space, Request r)
    {
        foreach (var kind in "kfdie"u8)
            space.Rows.Clear([kind], DeletionBudget.Everything);
        return Reply.Ok;
    }

    /// <summary>
    /// Returns the value of a <see cref="RawScan"/> key, for debugging. A row has one version, or none once deleted.
    /// </summary>
    private static Reply RawVersions(UserSpace space, Request r) =>
        space.Rows.Get(r[1]) is { } value
            ? Reply.Array(
                Reply.Bulk((byte[])[.. "KEY: "u8, .. r[1]]),
                Reply.Bulk((byte[])[.. "VALUE: "u8, .. value.Span]),
                Reply.Bulk("SEQUENCE: 0"),
                Reply.Bulk("TYPE: 1")
            )
            : Reply.Array();

    /// <summary>Lists the raw rows of the user key space, for debugging. There are no tombstones.</summary>
    private static Reply RawScan(UserSpace space, Request r)
    {
        var count = (long)RawDefault;
        if (r.Count == 3 || (r.Count == 4 && !r.Is(2, "COUNT")))
            return Reply.Err("syntax error");
        if (r.Count == 4 && (!r.TryInteger(3, out count) || count < 1))
            return Reply.Err("syntax error");
        var rows = Paging.TakePage(space.Rows.Under([], r.Count > 1 ? r.Words[1] : default), row =>
            row.Key.Length + row.Value.Length + 2L * 88
        );
        return space.Array(rows.Take((int)Math.Min(count, RawMax)).SelectMany(Hashes.Pair));
    }
}
