using Eos.Kernel;

namespace Eos.Kv;

/// <summary>
/// Where rows lie in a state's file. To compare a key SQLite reads the whole record that it is part of, so one large
/// record slows down every search that passes it. `rows` therefore holds small records only, in the order of their
/// keys; `large_rows` holds larger ones, found by an index of their keys; `long_key_rows` holds those whose keys are
/// long themselves. Each key is in one table at most.
/// </summary>
internal static class StateTables
{
    /// <summary>
    /// Largest record of `rows`: bytes of key and value. Readers look in both tables, so it may be changed.
    /// </summary>
    public const int SmallRecord = 200;

    /// <summary>
    /// Longest key of `large_rows`, in bytes: with 4 KiB pages an entry of the index then needs no second page. Part of
    /// the format.
    /// </summary>
    public const int ShortKey = 900;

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

    /// <summary>The tables that files of format 1 lack.</summary>
    public static void CreateLarge(SqliteFile db)
    {
        db.Run($"CREATE TABLE {Large.Name} (k BLOB PRIMARY KEY, v BLOB NOT NULL)");
        db.Run($"CREATE TABLE {LongKey.Name} (k BLOB PRIMARY KEY, v BLOB NOT NULL)");
    }

    public static byte[]? Get(SqliteFile db, ReadOnlySpan<byte> key) =>
        Get(db, Small, key) ?? Get(db, LargeFor(key), key);

    public static bool IsSmall(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        key.Length + value.Length <= SmallRecord;

    /// <summary>Whether there is any record outside of `rows`.</summary>
    public static bool HasLarge(SqliteFile db) =>
        db.Number($"SELECT EXISTS (SELECT 1 FROM {Large.Name}) OR EXISTS (SELECT 1 FROM {LongKey.Name})") != 0;

    /// <summary>For a record whose key no other table has.</summary>
    public static void PutInOwnTable(SqliteFile db, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        db.Query((IsSmall(key, value) ? Small : LargeFor(key)).Put).Bind(1, key).Bind(2, value).Run();

    /// <summary>A statement for so many small records. It never aborts, so it needs no statement journal.</summary>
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

    /// <summary>Keys and values in the order of keys.</summary>
    public static SqliteRows All(SqliteFile db) => db.Query(AllRows).Rows();

    /// <summary>The first rows with from &lt;= key &lt; until.</summary>
    public static SqliteRows Range(SqliteFile db, ReadOnlySpan<byte> from, ReadOnlySpan<byte> until, int max) =>
        db.Query(RangeRows).Bind(1, from).Bind(2, until).Bind(3, max).Rows();

    /// <summary>
    /// Moves what is too large for `rows` out of a part of it: keys behind <paramref name="after"/> up to
    /// <paramref name="last"/>.
    /// </summary>
    public static void MoveLarge(SqliteFile db, ReadOnlySpan<byte> after, ReadOnlySpan<byte> last)
    {
        var from = $"FROM {Small.Name} WHERE k > ?1 AND k <= ?2 AND length(k) + length(v) > {SmallRecord}";
        Run(db, $"INSERT INTO {Large.Name} (k, v) SELECT k, v {from} AND length(k) <= {ShortKey}", after, last);
        Run(db, $"INSERT INTO {LongKey.Name} (k, v) SELECT k, v {from} AND length(k) > {ShortKey}", after, last);
        Run(db, $"DELETE {from}", after, last);
    }

    private static void Run(SqliteFile db, string sql, ReadOnlySpan<byte> after, ReadOnlySpan<byte> last) =>
        db.Query(sql).Bind(1, after).Bind(2, last).Run();

    private static Table LargeFor(ReadOnlySpan<byte> key) => key.Length <= ShortKey ? Large : LongKey;

    private static byte[]? Get(SqliteFile db, Table table, ReadOnlySpan<byte> key)
    {
        using var rows = db.Query(table.Get).Bind(1, key).Rows();
        return rows.Next() ? rows.Blob(0) : null;
    }

    private static void Delete(SqliteFile db, Table table, ReadOnlySpan<byte> key) =>
        db.Query(table.Delete).Bind(1, key).Run();

    /// <summary>SQLite merges the tables by their keys; it sorts nothing.</summary>
    private static string Merged(string where) =>
        string.Join(
            " UNION ALL ",
            new[] { Small, Large, LongKey }.Select(table => $"SELECT k, v FROM {table.Name}{where}")
        ) + " ORDER BY k";
}
