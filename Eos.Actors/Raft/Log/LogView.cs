using System.Collections.Immutable;
using System.ComponentModel;

namespace Eos.Raft;

/// <summary>The Raft rules' in-memory view of the log: its bounds, its terms and its newest batches.</summary>
/// <param name="Base">The last position that is in a snapshot and may have been trimmed.</param>
/// <param name="Terms">The first index of each term above <paramref name="Base"/>, ascending.</param>
/// <param name="Tail">The newest batches: whole, contiguous and ascending.</param>
/// <param name="Last">The position of the last entry.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LogView(
    LogPosition Base,
    ImmutableArray<(Term Term, LogIndex First)> Terms,
    ImmutableList<LogBatch> Tail,
    LogPosition Last
)
{
    public static readonly LogView Empty = new(LogPosition.Start, [], [], LogPosition.Start);

    /// <summary>The total size of the payloads in <see cref="Tail"/>, in bytes.</summary>
    public long TailBytes { get; private init; }

    /// <summary>The first index in <see cref="Tail"/>, or the last index plus one if the tail is empty.</summary>
    public LogIndex TailFirst => Tail.IsEmpty ? Last.Index.Next : Tail[0].First;

    /// <summary>
    /// Returns the term of the entry at an index, or null if the entry was trimmed or is beyond the end of the log. The
    /// cost is logarithmic in the number of terms.
    /// </summary>
    public Term? TermAt(LogIndex index)
    {
        if (index == Base.Index)
            return Base.Term;
        if (index < Base.Index || index > Last.Index)
            return null;
        var low = 0;
        var high = Terms.Length - 1;
        while (low < high)
        {
            var mid = (low + high + 1) / 2;
            if (Terms[mid].First <= index)
                low = mid;
            else
                high = mid - 1;
        }
        return Terms[low].Term;
    }

    public bool Has(LogPosition position) => TermAt(position.Index) == position.Term;

    /// <summary>
    /// Returns the last position at or below <paramref name="index"/> whose term is <paramref name="term"/> or earlier.
    /// </summary>
    public LogPosition LastNotAfter(Term term, LogIndex index)
    {
        var at = LogIndex.Min(index, Last.Index);
        if (at <= Base.Index)
            return Base;
        for (var i = Terms.Length - 1; i >= 0; i--)
        {
            if (Terms[i].First > at)
                continue;
            if (Terms[i].Term <= term)
                return new LogPosition(Terms[i].Term, at);
            at = Terms[i].First.Previous;
            if (at <= Base.Index)
                return Base;
        }
        return Base;
    }

    public LogView Append(LogBatch batch)
    {
        if (batch.First != Last.Index.Next)
            throw new InvalidOperationException($"batch {batch.First} does not follow {Last.Index}");
        var terms = Terms.IsEmpty || Terms[^1].Term != batch.Term ? Terms.Add((batch.Term, batch.First)) : Terms;
        return this with
        {
            Terms = terms,
            Tail = Tail.Add(batch),
            TailBytes = TailBytes + batch.Payload.Length,
            Last = batch.Position,
        };
    }

    /// <summary>Removes all entries at or after an index, which must be the first index of a batch.</summary>
    public LogView TruncateFrom(LogIndex from)
    {
        var terms = Terms;
        while (!terms.IsEmpty && terms[^1].First >= from)
            terms = terms.RemoveAt(terms.Length - 1);
        var tail = Tail;
        var bytes = TailBytes;
        while (!tail.IsEmpty && tail[^1].First >= from)
        {
            bytes -= tail[^1].Payload.Length;
            tail = tail.RemoveAt(tail.Count - 1);
        }
        var cut = this with { Terms = terms, Tail = tail, TailBytes = bytes };
        var last = from.Previous;
        return cut with { Last = last == Base.Index ? Base : new LogPosition(terms[^1].Term, last) };
    }

    /// <summary>
    /// Drops old batches from the in-memory tail once it exceeds twice the count or size to keep. They stay on disk.
    /// </summary>
    public LogView Shorten(int keep, long keepBytes)
    {
        if (Tail.Count <= 2 * keep && TailBytes <= 2 * keepBytes)
            return this;
        var drop = 0;
        var bytes = TailBytes;
        while (Tail.Count - drop > 1 && (Tail.Count - drop > keep || bytes > keepBytes))
            bytes -= Tail[drop++].Payload.Length;
        return this with { Tail = Tail.RemoveRange(0, drop), TailBytes = bytes };
    }

    /// <summary>Returns a view that starts after a snapshot's position.</summary>
    public LogView StartAfter(LogPosition position)
    {
        if (position.Index <= Base.Index)
            return this;
        if (position.Index >= Last.Index || !Has(position))
            return new LogView(position, [], [], position);
        var terms = Terms;
        while (terms.Length > 1 && terms[1].First <= position.Index.Next)
            terms = terms.RemoveAt(0);
        if (terms[0].First <= position.Index)
            terms = terms.SetItem(0, (terms[0].Term, position.Index.Next));
        var tail = Tail;
        var drop = 0;
        var bytes = TailBytes;
        while (drop < tail.Count && tail[drop].Last <= position.Index)
            bytes -= tail[drop++].Payload.Length;
        return this with { Base = position, Terms = terms, Tail = tail.RemoveRange(0, drop), TailBytes = bytes };
    }

    /// <summary>
    /// Returns the batches after an index, up to a size limit but at least one. Returns null if the tail does not reach
    /// back that far.
    /// </summary>
    public ImmutableArray<LogBatch>? After(LogIndex index, ulong maxBytes)
    {
        if (index >= Last.Index)
            return [];
        if (index.Next < TailFirst)
            return null;
        var low = 0;
        var high = Tail.Count - 1;
        while (low < high)
        {
            var mid = (low + high) / 2;
            if (Tail[mid].Last > index)
                high = mid;
            else
                low = mid + 1;
        }
        return FirstOf(Tail, low, maxBytes);
    }

    /// <summary>Returns the batches from <c>first</c> on, up to a size limit but at least one.</summary>
    internal static ImmutableArray<LogBatch> FirstOf(IReadOnlyList<LogBatch> batches, int first, ulong maxBytes)
    {
        var found = ImmutableArray.CreateBuilder<LogBatch>();
        ulong bytes = 0;
        for (var i = first; i < batches.Count; i++)
        {
            bytes += (ulong)batches[i].Payload.Length + 64;
            if (found.Count > 0 && bytes > maxBytes)
                break;
            found.Add(batches[i]);
        }
        return found.ToImmutable();
    }
}
