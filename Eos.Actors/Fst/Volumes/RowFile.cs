using Eos.Kernel;

namespace Eos.Fst;

/// <summary>A file of values sorted by integer key. Methods throw <c>DiskFault</c>. Not thread-safe.</summary>
internal interface IRowFile : IDisposable
{
    /// <summary>Creates the error for a corrupt file.</summary>
    static DiskFault Damage(string text) => new(Errno.InputOutput, text) { IsDamage = true };

    byte[]? Find(long key);

    /// <summary>Returns the first rows strictly between two keys, in key order.</summary>
    List<(long Key, byte[] Value)> Read(long after, long before, int max);

    /// <summary>Returns the nearest rows before and after a key that has no row.</summary>
    List<(long Key, byte[] Value)> ReadNeighbours(long key);

    /// <summary>Applies all changes atomically and durably. A null value removes its row.</summary>
    void Write(IReadOnlyList<(long Key, byte[]? Value)> rows);
}

/// <summary>A SQLite file with one table. It has a rollback journal, so that a read-only disk can be read.</summary>
internal sealed class SqliteRowFile(SqliteFile file) : IRowFile
{
    public const string JournalSuffix = "-journal";

    /// <summary>SQLITE_ERROR. The statements are constant, so it can only mean a damaged schema.</summary>
    private const int SqlError = 1;

    private const int CannotOpen = 14,
        ReadOnly = 8;

    /// <summary>How long to wait for the disk's previous filesystem actor to close the file.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Opens a row file. Fails with ENOENT if it is missing and <c>creates</c> is false.</summary>
    public static SqliteRowFile Open(string path, bool creates) => Guarded(path, () =>
        {
            var file = SqliteFile.Open(path, creates, Timeout);
            try
            {
                file.Run("PRAGMA locking_mode = EXCLUSIVE");
                file.Run("PRAGMA journal_mode = TRUNCATE");
                file.Run("PRAGMA synchronous = FULL");
                file.Run("CREATE TABLE IF NOT EXISTS rows (key INTEGER PRIMARY KEY, value BLOB NOT NULL)");
                return new SqliteRowFile(file);
            }
            catch
            {
                file.Dispose();
                throw;
            }
        });

    public byte[]? Find(long key) => Guarded(file.Path, () =>
        {
            using var rows = file.Query("SELECT value FROM rows WHERE key = ?1").Bind(1, key).Rows();
            return rows.Next() ? rows.Blob(0) : null;
        });

    public List<(long Key, byte[] Value)> Read(long after, long before, int max) => Guarded(file.Path, () =>
        {
            var query = file.Query("SELECT key, value FROM rows WHERE key > ?1 AND key < ?2 ORDER BY key LIMIT ?3");
            using var rows = query.Bind(1, after).Bind(2, before).Bind(3, max).Rows();
            var found = new List<(long, byte[])>();
            while (rows.Next())
                found.Add((rows.Long(0), rows.Blob(1)));
            return found;
        });

    public List<(long Key, byte[] Value)> ReadNeighbours(long key) => Guarded(file.Path, () =>
        {
            var found = new List<(long, byte[])>(2);
            Add("SELECT key, value FROM rows WHERE key < ?1 ORDER BY key DESC LIMIT 1", side: -1);
            Add("SELECT key, value FROM rows WHERE key > ?1 ORDER BY key LIMIT 1", side: 1);
            return found;

            void Add(string query, int side)
            {
                using var rows = file.Query(query).Bind(1, key).Rows();
                if (!rows.Next())
                    return;
                if (Math.Sign(rows.Long(0).CompareTo(key)) != side)
                    throw IRowFile.Damage($"the rows of {file.Path} are out of order");
                found.Add((rows.Long(0), rows.Blob(1)));
            }
        });

    /// <remarks>After a failure, the file is closed, which rolls back the changes.</remarks>
    public void Write(IReadOnlyList<(long Key, byte[]? Value)> rows) => Guarded(file.Path, () =>
        {
            file.Run("BEGIN IMMEDIATE");
            foreach (var (key, value) in rows)
                if (value is null)
                    file.Query("DELETE FROM rows WHERE key = ?1").Bind(1, key).Run();
                else
                    file.Query("INSERT OR REPLACE INTO rows VALUES (?1, ?2)").Bind(1, key).Bind(2, value).Run();
            file.Run("COMMIT");
            return 0;
        });

    public void Dispose() => file.Dispose();

    private static T Guarded<T>(string path, Func<T> work)
    {
        try
        {
            return work();
        }
        catch (SqliteFailure failure)
        {
            var why = (failure.Code & 0xff) switch
            {
                _ when failure.IsFull => Errno.NoSpace,
                _ when failure.IsBusy => Errno.TryAgain,
                ReadOnly => Errno.ReadOnly,
                CannotOpen => File.Exists(path) ? Errno.TryAgain : Errno.NoEntry, // out of file descriptors
                _ => Errno.InputOutput,
            };
            var isDamage = failure.IsDamage || (failure.Code & 0xff) == SqlError;
            throw new DiskFault(why, failure.Message, failure)
            {
                IsDamage = isDamage,
                HResult = isDamage ? 0 : (int)why,
            };
        }
    }
}
