using Eos.Kernel;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Kv;

/// <summary>
/// A state's progress: the end of the last complete batch, the membership at that point, and the state machine's mark.
/// </summary>
/// <param name="LogTime">The log time of that batch.</param>
internal sealed record StateMark(LogPosition Position, TimeSpan LogTime, Membership Membership, KvMark Machine)
{
    public SnapshotInfo Info(ulong size = 0) => new(Position, LogTime, Membership, size);

    /// <summary>Writes the mark in the current transaction.</summary>
    public void Save(SqliteFile db)
    {
        var members = RaftWire.Members.Encode(Membership);
        db.Query(
                "INSERT OR REPLACE INTO mark (id, term, position, time, members, applied, applied_time, high, low, "
                    + "rows, crc) VALUES (1, ?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10)"
            )
            .Bind(1, Position.Term.Value)
            .Bind(2, Position.Index.Value)
            .Bind(3, LogTime.Ticks)
            .Bind(4, members)
            .Bind(5, Machine.Applied.Value)
            .Bind(6, Machine.LogTime.Ticks)
            .Bind(7, Machine.Digest.High)
            .Bind(8, Machine.Digest.Low)
            .Bind(9, Machine.Digest.Rows)
            .Bind(10, ComputeChecksum(members))
            .Run();
    }

    /// <exception cref="StateRefused">The mark is missing or corrupt.</exception>
    public static StateMark Load(SqliteFile db)
    {
        using var row = db.Query(
                "SELECT term, position, time, members, applied, applied_time, high, low, rows, crc FROM mark WHERE "
                    + "id = 1"
            )
            .Rows();
        if (!row.Next())
            throw StateRefused.Damaged(db.Path, "the row with its log position is missing");
        var members = row.Blob(3);
        var machine = new KvMark(
            new LogIndex(row.ULong(4)),
            TimeSpan.FromTicks(row.Long(5)),
            new KvDigest(row.ULong(6), row.ULong(7), row.Long(8))
        );
        var mark = new StateMark(
            new LogPosition(new Term(row.ULong(0)), new LogIndex(row.ULong(1))),
            TimeSpan.FromTicks(row.Long(2)),
            Membership.FromVoters([]),
            machine
        );
        if (row.Long(9) != mark.ComputeChecksum(members))
            throw StateRefused.Damaged(db.Path, "the row with its log position has a wrong checksum");
        return mark with { Membership = RaftWire.Members.Decode(members) };
    }

    private long ComputeChecksum(byte[] members)
    {
        Span<long> numbers =
        [
            (long)Position.Term.Value,
            (long)Position.Index.Value,
            LogTime.Ticks,
            (long)Machine.Applied.Value,
            Machine.LogTime.Ticks,
            (long)Machine.Digest.High,
            (long)Machine.Digest.Low,
            Machine.Digest.Rows,
        ];
        var crc = Castagnoli.Update(Castagnoli.Start, System.Runtime.InteropServices.MemoryMarshal.AsBytes(numbers));
        return ~Castagnoli.Update(crc, members);
    }
}
