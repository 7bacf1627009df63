using System.Buffers.Binary;
using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>
/// The tables of a Raft log: one checksummed row per batch, and one row of hard state (term, vote and log base). Not
/// thread-safe.
/// </summary>
internal sealed partial class RaftLogRows(SqliteFile db)
{
    public const int PageSize = 4096;

    private const string Select = "SELECT first, count, term, time, kind, payload, crc FROM batches ";

    /// <summary>The hard state and the end of the log.</summary>
    public readonly record struct LogBounds(
        Term Term,
        MemberId? Vote,
        LogPosition Base,
        TimeSpan BaseTime,
        LogPosition Last,
        TimeSpan LastTime,
        LogPosition Expected
    )
    {
        /// <summary>Checks whether two states are equal, ignoring how far the log was trimmed.</summary>
        public bool Agrees(LogBounds other) => this with { Base = other.Base, BaseTime = other.BaseTime } == other;
    }

    private LogBounds _bounds;
    private bool _hasVacuumed;
    private long _walBytes;

    public LogBounds Current => _bounds;

    public static void Create(SqliteFile db)
    {
        // With rowids, an append writes one page. The same statements work on older logs, which have no rowids.
        db.Run(
            "CREATE TABLE batches (first INTEGER PRIMARY KEY, count INTEGER NOT NULL, term INTEGER NOT NULL, time "
                + "INTEGER NOT NULL, kind INTEGER NOT NULL, payload BLOB NOT NULL, crc INTEGER NOT NULL)"
        );
        db.Run($"CREATE INDEX memberships ON batches (first) WHERE kind = {(int)BatchKind.Membership}");
        db.Run("CREATE TABLE terms (term INTEGER PRIMARY KEY, first INTEGER NOT NULL) WITHOUT ROWID");
        db.Run(
            "CREATE TABLE hard (id INTEGER PRIMARY KEY, term INTEGER NOT NULL, vote TEXT, base_term INTEGER NOT "
                + "NULL, base INTEGER NOT NULL, base_time INTEGER NOT NULL, expected_term INTEGER NOT NULL, "
                + "expected INTEGER NOT NULL, crc INTEGER NOT NULL) WITHOUT ROWID"
        );
        db.Run(
            "CREATE TABLE traces (member TEXT PRIMARY KEY, folder TEXT NOT NULL, epoch INTEGER NOT NULL, term "
                + "INTEGER NOT NULL, last_term INTEGER NOT NULL, last INTEGER NOT NULL) WITHOUT ROWID"
        );
        new RaftLogRows(db).SaveHardState();
    }

    /// <summary>Loads the hard state and the end of the log, in constant time.</summary>
    public void Load()
    {
        using (
            var rows = db.Query(
                    "SELECT term, vote, base_term, base, base_time, expected_term, expected, crc FROM hard WHERE id = 1"
                )
                .Rows()
        )
        {
            if (!rows.Next())
                throw Damage("the row of term and vote is missing");
            var at = new LogPosition(new Term(rows.ULong(2)), new LogIndex(rows.ULong(3)));
            var time = TimeSpan.FromTicks(rows.Long(4));
            _bounds = new LogBounds(
                new Term(rows.ULong(0)),
                rows.IsNull(1) ? null : new MemberId(rows.Text(1)),
                at,
                time,
                at,
                time,
                new LogPosition(new Term(rows.ULong(5)), new LogIndex(rows.ULong(6)))
            );
            if (rows.Long(7) != HardStateChecksum(_bounds))
                throw Damage("the row of term and vote has a wrong checksum");
        }
        LoadLast();
        if (_bounds.Last == _bounds.Base)
            return;
        using var first = db.Query(Select + "ORDER BY first LIMIT 1").Rows();
        if (!first.Next() || Batch(first).First != _bounds.Base.Index.Next)
            throw Damage($"its entries do not begin after {_bounds.Base.Index}");
    }

    /// <summary>Returns the random folder id that was generated when the log was created.</summary>
    public string Folder()
    {
        using var row = db.Query("SELECT folder FROM identity WHERE id = 1").Rows();
        return row.Next() ? row.Text(0) : throw Damage("its identity row is missing");
    }

    /// <summary>Returns the last known log state of each other member.</summary>
    public ImmutableDictionary<MemberId, MemberTrace> Traces()
    {
        var traces = ImmutableDictionary.CreateBuilder<MemberId, MemberTrace>();
        using var rows = db.Query("SELECT member, folder, epoch, term, last_term, last FROM traces").Rows();
        while (rows.Next())
            traces.Add(
                new MemberId(rows.Text(0)),
                new MemberTrace(
                    rows.Text(1),
                    rows.ULong(2),
                    new Term(rows.ULong(3)),
                    new LogPosition(new Term(rows.ULong(4)), new LogIndex(rows.ULong(5)))
                )
            );
        return traces.ToImmutable();
    }

    /// <summary>Stores or deletes the trace of another member. Must run in a transaction.</summary>
    public LogPosition Trace(MemberId member, MemberTrace? trace)
    {
        if (trace is null)
            db.Query("DELETE FROM traces WHERE member = ?1").Bind(1, member.Value).Run();
        else
        {
            db.Query(
                    "INSERT OR REPLACE INTO traces (member, folder, epoch, term, last_term, last) VALUES (?1, ?2, "
                        + "?3, ?4, ?5, ?6)"
                )
                .Bind(1, member.Value)
                .Bind(2, trace.Folder)
                .Bind(3, trace.Epoch)
                .Bind(4, trace.Term.Value)
                .Bind(5, trace.Last.Term.Value)
                .Bind(6, trace.Last.Index.Value)
                .Run();
        }
        return _bounds.Last;
    }

    /// <summary>Reads a member's initial state, without batches, in time linear in terms and memberships.</summary>
    public RaftLogContents Contents()
    {
        var terms = ImmutableArray.CreateBuilder<(Term Term, LogIndex First)>();
        using (var rows = db.Query("SELECT term, first FROM terms ORDER BY term").Rows())
            while (rows.Next())
                terms.Add(
                    (new Term(rows.ULong(0)), LogIndex.Max(new LogIndex(rows.ULong(1)), _bounds.Base.Index.Next))
                );
        var known = _bounds.Last == _bounds.Base ? [] : terms.ToImmutable();
        if (_bounds.Last != _bounds.Base && (known.IsEmpty || known[^1].Term != _bounds.Last.Term))
            throw Damage("its table of terms does not match its entries");
        var view = new LogView(_bounds.Base, known, [], _bounds.Last);
        VerifyTerms(view);
        var memberships = ImmutableArray.CreateBuilder<(LogIndex, Membership)>();
        using (var rows = db.Query(Select + $"WHERE kind = {(int)BatchKind.Membership} ORDER BY first").Rows())
            while (rows.Next())
                memberships.Add((Batch(rows).First, Batch(rows).Membership!));
        return new RaftLogContents(
            _bounds.Term,
            _bounds.Vote,
            view,
            memberships.ToImmutable(),
            _bounds.LastTime,
            _bounds.Expected,
            Folder(),
            Traces()
        );
    }

    /// <summary>Applies a write and returns the new end of the log. Must run in a transaction.</summary>
    public LogPosition Put(Persist what)
    {
        if (what.TruncateFrom is { } from && from <= _bounds.Last.Index)
            Truncate(from);
        foreach (var batch in what.Batches)
            if (batch.First > _bounds.Base.Index)
                Insert(batch);
        if (what.Term == _bounds.Term && what.Vote == _bounds.Vote)
            return _bounds.Last;
        _bounds = _bounds with { Term = what.Term, Vote = what.Vote };
        SaveHardState();
        return _bounds.Last;
    }

    /// <summary>
    /// Records that a snapshot at this position is about to replace the state. <see cref="StartAfter"/> follows if the
    /// snapshot is installed.
    /// </summary>
    public LogPosition Expect(LogPosition position)
    {
        if (position == _bounds.Expected)
            return _bounds.Last;
        _bounds = _bounds with { Expected = position };
        SaveHardState();
        return _bounds.Last;
    }

    /// <summary>
    /// Makes the log start after an installed snapshot. The log is emptied if it does not contain that position.
    /// </summary>
    public LogPosition StartAfter(LogPosition position, TimeSpan logTime)
    {
        if (position.Index <= _bounds.Base.Index)
            return _bounds.Last;
        if (LastUpTo(position.Index) is { } found && found.Position == position)
        {
            DropUpTo(found);
            return _bounds.Last;
        }
        db.Run("DELETE FROM batches");
        db.Run("DELETE FROM terms");
        _bounds = _bounds with { Base = position, BaseTime = logTime, Last = position, LastTime = logTime };
        SaveHardState();
        return _bounds.Last;
    }

    /// <summary>
    /// Returns free pages to the file system when they outnumber the used ones. Returns true if more remain.
    /// </summary>
    public bool Vacuum(int max)
    {
        const int slack = 256;
        var free = db.Number("PRAGMA freelist_count");
        var pages = db.Number("PRAGMA page_count");
        var give = free - Math.Max(slack, pages - free);
        if (give <= 0)
            return false;
        db.Run($"PRAGMA incremental_vacuum({Math.Min(give, max)})");
        _hasVacuumed = true;
        return give > max;
    }

    /// <summary>
    /// Moves the write-ahead file into the database when a checkpoint is due, or when <see cref="Vacuum"/> has
    /// finished, since the database shrinks only then. Must run outside a transaction.
    /// </summary>
    public void Checkpoint(long after, bool givesMore)
    {
        _walBytes += db.TakePagesWritten() * PageSize;
        if (!db.IsCheckpointDue(_walBytes, after) && (!_hasVacuumed || givesMore))
            return;
        db.Run("PRAGMA wal_checkpoint(PASSIVE)");
        _hasVacuumed = false;
        _walBytes = 0;
    }

    /// <summary>Restores the cached state after a rollback.</summary>
    public void RevertTo(LogBounds before) => _bounds = before;

    private void SaveHardState() =>
        db.Query(
                "INSERT OR REPLACE INTO hard (id, term, vote, base_term, base, base_time, expected_term, expected, "
                    + "crc) VALUES (1, ?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)"
            )
            .Bind(1, _bounds.Term.Value)
            .Bind(2, _bounds.Vote?.Value)
            .Bind(3, _bounds.Base.Term.Value)
            .Bind(4, _bounds.Base.Index.Value)
            .Bind(5, _bounds.BaseTime.Ticks)
            .Bind(6, _bounds.Expected.Term.Value)
            .Bind(7, _bounds.Expected.Index.Value)
            .Bind(8, HardStateChecksum(_bounds))
            .Run();

    private static uint Checksum(ulong first, ulong count, ulong term, long time, long kind, ReadOnlySpan<byte> payload)
    {
        Span<byte> head = stackalloc byte[40];
        BinaryPrimitives.WriteUInt64LittleEndian(head, first);
        BinaryPrimitives.WriteUInt64LittleEndian(head[8..], count);
        BinaryPrimitives.WriteUInt64LittleEndian(head[16..], term);
        BinaryPrimitives.WriteInt64LittleEndian(head[24..], time);
        BinaryPrimitives.WriteInt64LittleEndian(head[32..], kind);
        return ~Castagnoli.Update(Castagnoli.Update(Castagnoli.Start, head), payload);
    }

    private static uint HardStateChecksum(LogBounds e)
    {
        var vote = System.Text.Encoding.UTF8.GetBytes(e.Vote?.Value ?? "");
        var expected = Checksum(e.Expected.Term.Value, e.Expected.Index.Value, 0, 0, 0, vote);
        return Checksum(
            e.Term.Value,
            e.Base.Term.Value,
            e.Base.Index.Value,
            e.BaseTime.Ticks,
            e.Vote is null ? 0 : 1,
            BitConverter.GetBytes(expected)
        );
    }

    private RaftLogRefused Damage(string what) => RaftLogRefused.Damaged(db.Path, what);
}
