using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Raft;

/// <summary>Reads and writes the batch rows of the log.</summary>
internal sealed partial class RaftLogRows
{
    /// <summary>Deletes up to <c>max</c> whole batches up to an index. Returns true if more remain.</summary>
    public bool Trim(LogIndex upTo, int max)
    {
        LogBatch? last = null;
        var more = false;
        using (
            var rows = db.Query(Select + "WHERE first <= ?1 ORDER BY first LIMIT ?2")
                .Bind(1, upTo.Value)
                .Bind(2, max + 1)
                .Rows()
        )
        {
            for (var seen = 0; rows.Next() && Batch(rows) is var batch && batch.Last <= upTo; seen++)
            {
                if (more = seen == max)
                    break;
                last = batch;
            }
        }
        if (last is not null)
            DropUpTo(last);
        return more;
    }

    /// <summary>
    /// Reads batches, starting with the one that contains an index, up to a size limit but at least one. Returns no
    /// batches if the index has been trimmed or is beyond the end of the log.
    /// </summary>
    public RaftLogSlice Read(LogIndex from, ulong maxBytes)
    {
        if (from <= _bounds.Base.Index || from > _bounds.Last.Index)
            return new RaftLogSlice(LogPosition.Start, []);
        var holder = LastUpTo(from) ?? throw Damage($"entry {from} is missing");
        var previous =
            holder.First.Previous == _bounds.Base.Index
                ? _bounds.Base
                : (
                    LastUpTo(holder.First.Previous) ?? throw Damage($"entry {holder.First.Previous} is missing")
                ).Position;
        var found = ImmutableArray.CreateBuilder<LogBatch>();
        var next = holder.First;
        var bytes = 0ul;
        using var rows = db.Query(Select + "WHERE first >= ?1 ORDER BY first").Bind(1, holder.First.Value).Rows();
        while (rows.Next())
        {
            var batch = Batch(rows);
            if (batch.First != next)
                throw Damage($"entry {next} is missing");
            bytes += (ulong)batch.Payload.Length + 64;
            if (found.Count > 0 && bytes > maxBytes)
                break;
            found.Add(batch);
            next = batch.Last.Next;
        }
        return new RaftLogSlice(previous, found.ToImmutable());
    }

    /// <summary>Checks the structure of the file and every batch. Reads the whole file.</summary>
    public void Verify()
    {
        if (db.FindCorruption() is { } corruption)
            throw Damage(corruption);

        var next = _bounds.Base.Index.Next;
        using var rows = db.Query(Select + "ORDER BY first").Rows();
        while (rows.Next())
            next =
                Batch(rows) is var batch && batch.First == next
                    ? batch.Last.Next
                    : throw Damage($"entry {next} is missing");
    }

    /// <summary>Compares the terms table, which has no checksums, with the batches at each term boundary.</summary>
    private void VerifyTerms(LogView view)
    {
        var edges = view
            .Terms.SelectMany(term => new[] { term.First.Previous, term.First })
            .Append(view.Base.Index.Next);
        foreach (var index in edges.Where(index => index > view.Base.Index && view.Last != view.Base))
            if (LastUpTo(index)?.Term != view.TermAt(index))
                throw Damage("its table of terms does not match its entries");
    }

    private void Insert(LogBatch batch)
    {
        if (batch.First != _bounds.Last.Index.Next)
            throw new InvalidOperationException(
                $"batch {batch.First} does not follow {_bounds.Last.Index}, the end of {db.Path}"
            );
        if (_bounds.Last == _bounds.Base || batch.Term != _bounds.Last.Term)
            db.Query("INSERT OR IGNORE INTO terms (term, first) VALUES (?1, ?2)")
                .Bind(1, batch.Term.Value)
                .Bind(2, batch.First.Value)
                .Run();
        var payload = batch.Membership is { } membership ? RaftWire.Members.Encode(membership) : batch.Payload;
        db.Query(
                "INSERT INTO batches (first, count, term, time, kind, payload, crc) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)"
            )
            .Bind(1, batch.First.Value)
            .Bind(2, batch.Count)
            .Bind(3, batch.Term.Value)
            .Bind(4, batch.LogTime.Ticks)
            .Bind(5, (long)batch.Kind)
            .Bind(6, payload.Span)
            .Bind(
                7,
                Checksum(
                    batch.First.Value,
                    batch.Count,
                    batch.Term.Value,
                    batch.LogTime.Ticks,
                    (long)batch.Kind,
                    payload.Span
                )
            )
            .Run();
        _bounds = _bounds with { Last = batch.Position, LastTime = batch.LogTime };
    }

    private void Truncate(LogIndex from)
    {
        if (from <= _bounds.Base.Index)
            throw new InvalidOperationException(
                $"can't truncate {db.Path} at {from}: the log begins after {_bounds.Base.Index}"
            );
        db.Query("DELETE FROM batches WHERE first >= ?1").Bind(1, from.Value).Run();
        db.Query("DELETE FROM terms WHERE first >= ?1").Bind(1, from.Value).Run();
        LoadLast();
        if (_bounds.Last.Index != from.Previous)
            throw new InvalidOperationException(
                $"can't truncate {db.Path} at {from}: the index is in the middle of a batch"
            );
    }

    private void DropUpTo(LogBatch last)
    {
        db.Query("DELETE FROM batches WHERE first <= ?1").Bind(1, last.First.Value).Run();
        db.Query("DELETE FROM terms WHERE term < (SELECT max(term) FROM terms WHERE first <= ?1)")
            .Bind(1, last.Last.Next.Value)
            .Run();
        _bounds = _bounds with { Base = last.Position, BaseTime = last.LogTime };
        SaveHardState();
    }

    private void LoadLast()
    {
        var batch = LastUpTo(new LogIndex(long.MaxValue));
        _bounds = batch is null
            ? _bounds with
            {
                Last = _bounds.Base,
                LastTime = _bounds.BaseTime,
            }
            : _bounds with
            {
                Last = batch.Position,
                LastTime = batch.LogTime,
            };
    }

    private LogBatch? LastUpTo(LogIndex index)
    {
        using var rows = db.Query(Select + "WHERE first <= ?1 ORDER BY first DESC LIMIT 1").Bind(1, index.Value).Rows();
        return rows.Next() ? Batch(rows) : null;
    }

    private LogBatch Batch(SqliteRows row)
    {
        var first = row.ULong(0);
        var count = row.ULong(1);
        var term = row.ULong(2);
        var time = row.Long(3);
        var kind = row.Long(4);
        var payload = row.Blob(5);
        if (row.Long(6) != Checksum(first, count, term, time, kind, payload))
            throw Damage($"the row of entry {first} has a wrong checksum");
        var membership = kind == (long)BatchKind.Membership ? RaftWire.Members.Decode(payload) : null;
        return new LogBatch(
            new Term(term),
            new LogIndex(first),
            (uint)count,
            TimeSpan.FromTicks(time),
            (BatchKind)kind,
            membership is null ? payload : default,
            membership
        );
    }
}
