using System.Collections.Immutable;

namespace Eos.Kv;

/// <summary>The rows at the end of one log batch: a read transaction on the file, and the changes after it.</summary>
/// <param name="flushing">The changes of the running flush, which the transaction may or may not see.</param>
/// <param name="recent">The changes since that flush began.</param>
internal sealed class StateView(StateReader file, ImmutableList<ChangedRow> flushing, ImmutableList<ChangedRow> recent)
    : IKvStore
{
    /// <summary>A view has no mark, because only entries need one.</summary>
    public KvMark Mark => default;

    public ReadOnlyMemory<byte>? Get(ReadOnlySpan<byte> key)
    {
        var probe = new ChangedRow(key.ToArray(), null, IsNew: false);
        var value = (Find(recent, probe) ?? Find(flushing, probe)) is { } change ? change.Value : file.Get(key);
        return value is null ? default(ReadOnlyMemory<byte>?) : value;
    }

    public IEnumerable<KvRow> Range(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> until)
    {
        var first = from.ToArray();
        var end = until.ToArray();
        var flushed = Overlay(file.Range(first, end), Between(flushing, first, end));
        return Overlay(flushed, Between(recent, first, end));
    }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => throw ReadOnly();

    public void Delete(ReadOnlySpan<byte> key) => throw ReadOnly();

    public void Commit(KvMark mark) => throw ReadOnly();

    private static InvalidOperationException ReadOnly() => new("a query must not change the state");

    private static ChangedRow? Find(ImmutableList<ChangedRow> changes, ChangedRow probe) =>
        changes.BinarySearch(probe) is >= 0 and var index ? changes[index] : null;

    private static IEnumerable<ChangedRow> Between(ImmutableList<ChangedRow> changes, byte[] from, byte[] until)
    {
        var end = PositionOf(changes, until);
        for (var index = PositionOf(changes, from); index < end; index++)
            yield return changes[index];
    }

    private static int PositionOf(ImmutableList<ChangedRow> changes, byte[] key)
    {
        var index = changes.BinarySearch(new ChangedRow(key, null, IsNew: false));
        return index >= 0 ? index : ~index;
    }

    /// <summary>Applies sorted changes to sorted rows.</summary>
    private static IEnumerable<KvRow> Overlay(IEnumerable<KvRow> rows, IEnumerable<ChangedRow> changes)
    {
        using var row = rows.GetEnumerator();
        var hasRow = row.MoveNext();
        foreach (var (key, value, _) in changes)
        {
            for (; hasRow && row.Current.Key.Span.SequenceCompareTo(key) < 0; hasRow = row.MoveNext())
                yield return row.Current;
            if (value is not null)
                yield return new KvRow(key, value);
            if (hasRow && row.Current.Key.Span.SequenceEqual(key))
                hasRow = row.MoveNext();
        }
        for (; hasRow; hasRow = row.MoveNext())
            yield return row.Current;
    }
}
