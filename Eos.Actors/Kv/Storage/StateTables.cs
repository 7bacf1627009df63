using Eos.Kernel;

namespace Eos.Kv;

/// <summary>
/// The tables of a state file. SQLite reads a whole record to compare its key, so one large record slows every search
/// that passes it. <c>rows</c> therefore holds only small records, in key order; <c>large_rows</c> holds larger ones,
/// with a key index; <c>long_key_rows</c> holds those with long keys. Each key is in at most one table.
/// </summary>
internal static class StateTables
{
    /// <summary>
    /// The max size of key plus value in <c>rows</c>, in bytes. It can be changed, as readers check both tables.
    /// </summary>
    public const int MaxSmallRecordBytes = 200;

    /// <summary>
    /// The max key size in <c>large_rows</c>, in bytes, so that an index entry needs no overflow page with 4 KiB pages.
    /// It is part of the format.
    /// </summary>
    public const int MaxShortKeyBytes = 900;

    private static readonly Table Small = new("rows"),
        Large = new("large_rows"),
        LongKey = new("long_key_rows");

    public static readonly string AllRows = Merged("");
    public static readonly string RangeRows = Merged(" WHERE k >= ?1 AND k < ?2") + " LIMIT ?3";

    private sealed class Table(string name)
    {
        public string Name => name;

        public string Get { get; } = $"SELECT v FROM {name} WHERE k = ?1";

        public string Put { get; } =
            $"INSERT INTO {name} (k, v) VALUES (?1, ?2) ON CONFLICT (k) DO UPDATE SET v = excluded.v";

        public string Delete { get; } = $"DELETE FROM {name} WHERE k = ?1";
    }

    public static void CreateSmall(SqliteFile db) =>
        db.Run($"CREATE TABLE {Small.Name} (k BLOB PRIMARY KEY, v BLOB NOT NULL) WITHOUT ROWID");

    /// <summary>Creates the tables that format 1 lacks.</summary>
    public static void CreateLarge(SqliteFile db)
    {
        db.Run($"CREATE TABLE {Large.Name} (k BLOB PRIMARY KEY, v BLOB NOT NULL)");
        db.Run($"CREATE TABLE {LongKey.Name} (k BLOB PRIMARY KEY, v BLOB NOT NULL)");
    }

    public static byte[]? Get(SqliteFile db, ReadOnlySpan<byte> key) =>
        Get(db, Small, key) ?? Get(db, LargeFor(key), key);

    public static bool IsSmall(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        key.Length + value.Length <= MaxSmallRecordBytes;

    /// <summary>Checks whether any record is outside <c>rows</c>.</summary>
    public static bool HasLarge(SqliteFile db) =>
        db.Number($"SELECT EXISTS (SELECT 1 FROM {Large.Name}) OR EXISTS (SELECT 1 FROM {LongKey.Name})") != 0;

    /// <summary>Writes a record whose key is known not to be in another table.</summary>
    public static void PutInOwnTable(SqliteFile db, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        db.Query((IsSmall(key, value) ? Small : LargeFor(key)).Put).Bind(1, key).Bind(2, value).Run();

    /// <summary>Returns SQL that inserts small records. It never aborts, so it needs no statement journal.</summary>
    public static string InsertSmall(int count) =>
        $"INSERT OR IGNORE INTO {Small.Name} (k, v) VALUES {string.Join(", ", Enumerable.Repeat("(?, ?)", count))}";

    public static void Put(SqliteFile db, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Delete(db, IsSmall(key, value) ? LargeFor(key) : Small, key);
        PutInOwnTable(db, key, value);
    }

    public static void Delete(SqliteFile db, ReadOnlySpan<byte> key)
    {
        Delete(db, Small, key);
        if (db.Changes == 0)
            Delete(db, LargeFor(key), key);
    }

    /// <summary>Returns all keys and values in key order.</summary>
    public static SqliteRows All(SqliteFile db) => db.Query(AllRows).Rows();

    /// <summary>Returns up to <c>max</c> rows with <c>from &lt;= key &lt; until</c>.</summary>
    public static SqliteRows Range(SqliteFile db, ReadOnlySpan<byte> from, ReadOnlySpan<byte> until, int max) =>
        db.Query(RangeRows).Bind(1, from).Bind(2, until).Bind(3, max).Rows();

    /// <summary>
    /// Moves oversized records out of <c>rows</c>, for the keys with <c>after &lt; key &lt;= last</c>.
    /// </summary>
    public static void MoveLarge(SqliteFile db, ReadOnlySpan<byte> after, ReadOnlySpan<byte> last)
    {
        var from = $"FROM {Small.Name} WHERE k > ?1 AND k <= ?2 AND length(k) + length(v) > {MaxSmallRecordBytes}";
        Run(db, $"INSERT INTO {Large.Name} (k, v) SELECT k, v {from} AND length(k) <= {MaxShortKeyBytes}", after, last);
        Run(
            db,
            $"INSERT INTO {LongKey.Name} (k, v) SELECT k, v {from} AND length(k) > {MaxShortKeyBytes}",
            after,
            last
        );
        Run(db, $"DELETE {from}", after, last);
    }

    private static void Run(SqliteFile db, string sql, ReadOnlySpan<byte> after, ReadOnlySpan<byte> last) =>
        db.Query(sql).Bind(1, after).Bind(2, last).Run();

    private static Table LargeFor(ReadOnlySpan<byte> key) => key.Length <= MaxShortKeyBytes ? Large : LongKey;

    private static byte[]? Get(SqliteFile db, Table table, ReadOnlySpan<byte> key)
    {
        using var rows = db.Query(table.Get).Bind(1, key).Rows();
        return rows.Next() ? rows.Blob(0) : null;
    }

    private static void Delete(SqliteFile db, Table table, ReadOnlySpan<byte> key) =>
        db.Query(table.Delete).Bind(1, key).Run();

    /// <summary>Builds a query over all tables, which SQLite merges by key without sorting.</summary>
    private static string Merged(string where) =>
        string.Join(
            " UNION ALL ",
            new[] { Small, Large, LongKey }.Select(table => $"SELECT k, v FROM {table.Name}{where}")
        ) + " ORDER BY k";
}
