using System.Buffers.Binary;
using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>
/// Stores snapshots of persistent actors in chunks. Older snapshots remain until the new one has all its chunks. Then
/// the older ones that have the same sequence number or are incomplete are deleted.
/// </summary>
internal sealed class PersistedSnapshots(KeySpace rows, Journals journals)
{
    /// <summary>A snapshot's header row: its key (sequence number and time) and its total and stored chunks.</summary>
    private readonly record struct SnapshotHeader(ReadOnlyMemory<byte> Version, int Chunks, int StoredChunks)
    {
        public long SequenceNr => Version.IsEmpty ? 0 : (long)Keys.Number(Version.Span);
        public long Timestamp => SystemKeys.Time(Version.Span[8..]);
        public bool Complete => StoredChunks == Chunks;

        public static SnapshotHeader Parse(ReadOnlyMemory<byte> version, ReadOnlySpan<byte> row) =>
            new(version, BinaryPrimitives.ReadInt32BigEndian(row), BinaryPrimitives.ReadInt32BigEndian(row[4..]));

        public byte[] ToBytes()
        {
            var row = new byte[8];
            BinaryPrimitives.WriteInt32BigEndian(row, Chunks);
            BinaryPrimitives.WriteInt32BigEndian(row.AsSpan(4), StoredChunks);
            return row;
        }
    }

    public IAnswer Put(PutSnapshot entry, Moment at)
    {
        var id = SystemKeys.Bytes(entry.PersistenceId);
        if (journals.ValidateWriter(id, entry.PersistenceId, entry.Fence, at.Now) is { } refused)
            return refused;
        byte[] version = [.. Keys.Number((ulong)entry.SequenceNr), .. SystemKeys.Time(entry.Timestamp)];
        var head = rows.Get(SystemKeys.Snapshot(id, version)) is { } row
            ? SnapshotHeader.Parse(version, row.Span)
            : new SnapshotHeader(version, entry.Chunks, 0);
        if (head.Chunks != entry.Chunks)
            return new Refused(
                Errno.Invalid,
                $"snapshot {entry.SequenceNr} of '{entry.PersistenceId}' has {head.Chunks} chunks, not {entry.Chunks}"
            );
        var chunk = SystemKeys.Chunk(id, version, entry.Chunk);
        if (rows.Has(chunk))
            return Done.Instance;
        rows.Add(chunk, entry.Bytes.Span);
        head = head with { StoredChunks = head.StoredChunks + 1 };
        rows.Put(SystemKeys.Snapshot(id, version), head.ToBytes());
        if (head.Complete)
            Supersede(id, head);
        return Done.Instance;
    }

    public IAnswer Drop(DropSnapshots entry, Moment at)
    {
        var id = SystemKeys.Bytes(entry.PersistenceId);
        if (journals.ValidateWriter(id, entry.PersistenceId, entry.Fence, at.Now) is { } refused)
            return refused;
        foreach (var head in All(id).ToList())
        {
            if (Within(head, entry.MinSequenceNr, entry.MaxSequenceNr, entry.MinTimestamp, entry.MaxTimestamp))
                Remove(id, head);
        }
        return Done.Instance;
    }

    public IAnswer Find(FindSnapshot question)
    {
        var id = SystemKeys.Bytes(question.PersistenceId);
        var newest = All(id)
            .LastOrDefault(h =>
                h.Complete
                && Within(
                    h,
                    question.MinSequenceNr,
                    question.MaxSequenceNr,
                    question.MinTimestamp,
                    question.MaxTimestamp
                )
            );
        if (newest.Chunks == 0)
            return new SnapshotFound(0, 0, 0);

        var found = new SnapshotFound(newest.SequenceNr, newest.Timestamp, newest.Chunks);
        if (!question.WithBytes || newest.Chunks > 1)
            return found;
        return found with { Bytes = rows.Get(SystemKeys.Chunk(id, newest.Version.Span, 0)).GetValueOrDefault() };
    }

    public IAnswer Read(ReadSnapshot question)
    {
        var id = SystemKeys.Bytes(question.PersistenceId);
        var newest = All(id).LastOrDefault(h => h.Complete && h.SequenceNr == question.SequenceNr);
        return new SnapshotBytes(
            newest.Chunks == 0 ? null : rows.Get(SystemKeys.Chunk(id, newest.Version.Span, question.Chunk))
        );
    }

    /// <summary>
    /// Finds journals with many events after their last snapshot, scanning a bounded number per call.
    /// </summary>
    public IAnswer FindLong(FindLongJournals question)
    {
        const int MaxPolls = 1000;
        var found = ImmutableArray.CreateBuilder<string>();
        var looks = 0;
        var prefix = SystemKeys.Bytes(question.Prefix);
        foreach (var (id, highest) in journals.ListAfter(question.After))
        {
            var name = SystemKeys.Text(id.Span);
            if (
                id.Span.StartsWith(prefix)
                && highest - All(id.ToArray()).LastOrDefault(h => h.Complete).SequenceNr >= question.MinEvents
            )
                found.Add(name);
            if (++looks == MaxPolls)
                return new LongJournalsFound(found.ToImmutable(), name);
        }
        return new LongJournalsFound(found.ToImmutable(), "");
    }

    private void Supersede(byte[] id, SnapshotHeader by)
    {
        foreach (var head in All(id).ToList())
        {
            if (head.Version.Span.SequenceCompareTo(by.Version.Span) >= 0)
                break;
            if (!head.Complete || head.SequenceNr == by.SequenceNr)
                Remove(id, head);
        }
    }

    private void Remove(byte[] id, SnapshotHeader head)
    {
        for (var chunk = 0; chunk < head.Chunks; chunk++)
            rows.Delete(SystemKeys.Chunk(id, head.Version.Span, chunk));
        rows.Delete(SystemKeys.Snapshot(id, head.Version.Span));
    }

    /// <summary>Returns the snapshots of a persistence id, ordered by sequence number and then by time.</summary>
    private IEnumerable<SnapshotHeader> All(byte[] id) =>
        rows.Under(SystemKeys.Snapshots(id)).Select(row => SnapshotHeader.Parse(row.Key, row.Value.Span));

    private static bool Within(SnapshotHeader head, long minNumber, long maxNumber, long minTime, long maxTime) =>
        head.SequenceNr >= minNumber
        && head.SequenceNr <= maxNumber
        && head.Timestamp >= minTime
        && head.Timestamp <= maxTime;
}
