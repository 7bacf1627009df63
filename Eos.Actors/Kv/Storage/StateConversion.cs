using Eos.Kernel;

namespace Eos.Kv;

/// <summary>
/// Converts state files of format 1, which have all records in the <c>rows</c> table. That only slows lookups, so the
/// file has the current format once the other tables exist. Large records are then moved in batches between other
/// writes, and the progress is committed with each batch.
/// </summary>
internal static class StateConversion
{
    private const int RowsPerStep = 4096;
    private const long BytesPerStep = 1 << 20;

    /// <summary>Starts the conversion in constant time. From then on, older versions reject the file.</summary>
    public static void Begin(SqliteFile db)
    {
        db.Run("BEGIN IMMEDIATE");
        StateTables.CreateLarge(db);
        db.Run("CREATE TABLE conversion (id INTEGER PRIMARY KEY, reached BLOB NOT NULL)");
        db.Run("INSERT INTO conversion (id, reached) VALUES (1, x'')");
        db.Run($"PRAGMA user_version = {StateDatabase.Format}");
        db.Run("COMMIT");
    }

    public static bool IsInProgress(SqliteFile db) =>
        db.Number("SELECT count(*) FROM sqlite_master WHERE name = 'conversion'") > 0;

    /// <summary>
    /// Moves the large records of the next batch, in the current transaction. Returns false when done.
    /// </summary>
    public static bool Step(SqliteFile db)
    {
        var reached = Reached(db);
        if (Next(db, reached) is not { } last)
        {
            db.Run("DROP TABLE conversion");
            return false;
        }
        StateTables.MoveLarge(db, reached, last);
        db.Query("UPDATE conversion SET reached = ?1").Bind(1, last).Run();
        return true;
    }

    private static byte[] Reached(SqliteFile db)
    {
        using var row = db.Query("SELECT reached FROM conversion").Rows();
        return row.Next() ? row.Blob(0) : [];
    }

    /// <summary>
    /// Returns the last key of the next batch, or null if none is left. Reads only the values' sizes.
    /// </summary>
    private static byte[]? Next(SqliteFile db, byte[] reached)
    {
        byte[]? last = null;
        using var rows = db.Query(
                $"SELECT k, length(k) + length(v) FROM rows WHERE k > ?1 ORDER BY k LIMIT {RowsPerStep}"
            )
            .Bind(1, reached)
            .Rows();
        for (var moved = 0L; moved < BytesPerStep && rows.Next(); )
        {
            last = rows.Blob(0);
            if (rows.Long(1) is > StateTables.MaxSmallRecordBytes and var size)
                moved += size;
        }
        return last;
    }
}
