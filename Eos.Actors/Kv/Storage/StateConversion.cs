using Eos.Kernel;

namespace Eos.Kv;

/// <summary>
/// Converts files of format 1. There all records are in `rows`, which only makes them slow to find. So the file has
/// today's format as soon as the other tables are there, and its large records are moved to them piece by piece,
/// between other writes. How far that has come is written in the same transaction as each piece.
/// </summary>
internal static class StateConversion
{
    private const int RowsPerStep = 4096;
    private const long BytesPerStep = 1 << 20;

    /// <summary>Cost: constant. An older version refuses the file from here on.</summary>
    public static void Begin(SqliteFile db)
    {
        db.Run("BEGIN IMMEDIATE");
        StateTables.CreateLarge(db);
        db.Run("CREATE TABLE conversion (id INTEGER PRIMARY KEY, reached BLOB NOT NULL)");
        db.Run("INSERT INTO conversion (id, reached) VALUES (1, x'')");
        db.Run($"PRAGMA user_version = {StateDatabase.Format}");
        db.Run("COMMIT");
    }

    public static bool IsUnderWay(SqliteFile db) =>
        db.Number("SELECT count(*) FROM sqlite_master WHERE name = 'conversion'") > 0;

    /// <summary>
    /// Looks at the next rows and moves the large ones, within the running transaction. False: that was the end.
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
    /// The last key of the next piece; null: there is none. The sizes of values are read, not the values.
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
            if (rows.Long(1) is > StateTables.SmallRecord and var size)
                moved += size;
        }
        return last;
    }
}
