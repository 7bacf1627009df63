using System.Collections.Immutable;
using static Eos.Kv.SystemProtocol;

namespace Eos.Journal;

/// <summary>A serialized atomic write, or the reason for its rejection.</summary>
/// <param name="First">The sequence number of its first event.</param>
internal sealed record WriteBytes(
    long First,
    ImmutableArray<ReadOnlyMemory<byte>> Events,
    ImmutableArray<IndexOp> Index,
    Exception? Rejection
)
{
    public long Size { get; } = Events.Sum(e => (long)e.Length) + Index.Sum(i => (long)i.Key.Length + i.Value.Length);
}

/// <summary>Pure functions that group the writes of one actor into Raft log entries.</summary>
internal static class WritePlan
{
    /// <summary>
    /// Returns the number of writes before the first rejected one; later writes would leave a gap in the journal.
    /// Returns 0 if the sequence numbers are not consecutive, because the writer has then lost its position.
    /// </summary>
    public static int Storable(IReadOnlyList<WriteBytes> writes)
    {
        var next = writes.Count > 0 ? writes[0].First : 0;
        for (var i = 0; i < writes.Count; i++)
        {
            if (writes[i].Rejection is not null)
                return i;
            if (writes[i].First != next)
                return 0;
            next += writes[i].Events.Length;
        }
        return writes.Count;
    }

    /// <summary>
    /// Splits the first <paramref name="count"/> writes into one range per log entry. Each range has as many whole
    /// writes as fit, and at least one.
    /// </summary>
    public static IEnumerable<Range> Entries(IReadOnlyList<WriteBytes> writes, int count, long entryBytes)
    {
        for (int start = 0, end; start < count; start = end)
        {
            var size = writes[start].Size;
            for (end = start + 1; end < count && size + writes[end].Size <= entryBytes; end++)
                size += writes[end].Size;
            yield return start..end;
        }
    }
}
