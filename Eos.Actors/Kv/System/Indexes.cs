using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Raft;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>
/// Stores named indexes over the contents of journals. Each journal has its own rows, so a directory that removes a
/// file does not delete another directory's row for that file. Readers see one row per key: the newest value, or the
/// sum for numbers. Rows are written in the short encoding from the log entry that raises the format to
/// <see cref="Levels.CompactMetadata"/>. Rows in the long encoding remain until they change.
/// </summary>
internal sealed class Indexes(KeySpace rows, SystemConfiguration configuration)
{
    private const int MaxRows = 10_000;
    private const int MaxPage = 4 << 20;

    private static readonly LongIndexForm Long = new();
    private static readonly ShortIndexForm Short = new();

    /// <summary>If false, lookups of long-encoded rows are skipped. This never affects results.</summary>
    private bool? _mayHaveLong;

    public Feeds Feeds { get; } = new(rows);

    public UndoRows Undo { get; } = new(rows, configuration);

    private bool MayHaveLong => _mayHaveLong ??= rows.Under(LongIndexForm.Mark).Any();

    /// <summary>Rejects changes that a demotion, promotion or snapshot of their tree has overtaken.</summary>
    public Refused? Validate(ImmutableArray<IndexOp> changes) => Feeds.Validate(changes) ?? Undo.Validate(changes);

    public void Apply(ReadOnlySpan<byte> journal, ImmutableArray<IndexOp> changes, LogIndex entry)
    {
        IIndexForm form = configuration.Format >= Levels.CompactMetadata ? Short : Long;
        if (form == Long)
            _mayHaveLong = true;
        foreach (var change in changes)
        {
            if (change.Index == Feeds.Index)
            {
                Feeds.Apply(change);
                continue;
            }

            if (change.Index == UndoRows.Index)
            {
                Undo.Apply(change, entry.Value);
                continue;
            }

            var row = RowAfter(change, journal, entry);
            if (form == Short && MayHaveLong)
                rows.Delete(Long.KeyOf(change.Index, change.Key.Span, journal));
            var key = form.KeyOf(change.Index, change.Key.Span, journal);
            if (row is { } stays)
                rows.Put(key, form.ValueOf(stays, journal));
            else
                rows.Delete(key);
        }
    }

    public IAnswer Scan(ScanIndex question)
    {
        if (question.Index == Feeds.Index)
            return Feeds.Scan(question);
        if (question.Index == UndoRows.Index)
            return Undo.Scan(question);
        var prefix = question.Prefix.ToArray();
        var from = prefix;
        if (question.After.Length > 0)
        {
            if (question.After.Span.StartsWith(prefix))
                from = KeySpace.Successor(question.After);
            else if (question.After.Span.SequenceCompareTo(prefix) > 0)
                return new IndexRows([], false);
        }
        var stored = Short.Read(rows, question.Index, prefix, from);
        if (MayHaveLong)
            stored = MergeSorted(Long.Read(rows, question.Index, prefix, from), stored);

        var found = ImmutableArray.CreateBuilder<KvRow>();
        var max = Math.Clamp(question.MaxRows, 1, MaxRows);
        var room = MaxPage;
        foreach (var row in CombineByKey(stored))
        {
            if (found.Count == max || (room -= row.Key.Length + row.Value.Length) < 0)
                return new IndexRows(found.ToImmutable(), true);
            found.Add(new KvRow(row.Key, row.Value));
        }
        return new IndexRows(found.ToImmutable(), false);
    }

    /// <summary>Returns the journal's row for the key after the change, or null if no row remains.</summary>
    private IndexRow? RowAfter(IndexOp change, ReadOnlySpan<byte> journal, LogIndex entry)
    {
        switch (change.Change)
        {
            case IndexChange.Set:
                return new IndexRow(change.Key.ToArray(), IsNumber: false, entry.Value, change.Value);
            case IndexChange.Delete:
                return null;
            case IndexChange.Add:
                var sum = unchecked(change.Number + NumberIn(Long, change, journal) + NumberIn(Short, change, journal));
                return sum == 0
                    ? null
                    : new IndexRow(change.Key.ToArray(), IsNumber: true, entry.Value, Keys.Number((ulong)sum));
            default:
                throw new InvalidOperationException($"unhandled index change {change.Change}");
        }
    }

    private long NumberIn(IIndexForm form, IndexOp change, ReadOnlySpan<byte> journal)
    {
        var key = form.KeyOf(change.Index, change.Key.Span, journal);
        return rows.Get(key) is { } value && form.Parse(key, value) is { IsNumber: true } row ? Number(row) : 0;
    }

    private static IEnumerable<IndexRow> MergeSorted(IEnumerable<IndexRow> some, IEnumerable<IndexRow> others)
    {
        using var other = others.GetEnumerator();
        var hasOther = other.MoveNext();
        foreach (var row in some)
        {
            for (; hasOther && other.Current.Key.AsSpan().SequenceCompareTo(row.Key) < 0; hasOther = other.MoveNext())
                yield return other.Current;
            yield return row;
        }
        for (; hasOther; hasOther = other.MoveNext())
            yield return other.Current;
    }

    /// <summary>Merges rows that are sorted by key into one row per key.</summary>
    private static IEnumerable<IndexRow> CombineByKey(IEnumerable<IndexRow> found)
    {
        IndexRow? open = null;
        foreach (var row in found)
        {
            if (open is not { } before)
                open = row;
            else if (!before.Key.AsSpan().SequenceEqual(row.Key))
            {
                yield return before;
                open = row;
            }
            else if (row.IsNumber && before.IsNumber)
                open = row with { Value = Keys.Number((ulong)unchecked(Number(before) + Number(row))) };
            else if (row.Entry > before.Entry)
                open = row;
        }
        if (open is { } last)
            yield return last;
    }

    private static long Number(IndexRow row) => (long)Keys.Number(row.Value.Span);
}
