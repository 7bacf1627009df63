using System.ComponentModel;
using SQLitePCL;

namespace Eos.Kernel;

/// <summary>Wraps an open SQLite file and its prepared statements. Only one thread may use it at a time.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SqliteFile : IDisposable
{
    private const int NoCheckpointOnClose = 1006; // SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE
    private const int PagesWritten = 9; // SQLITE_DBSTATUS_CACHE_WRITE
    private const int InstructionsPerPoll = 10_000;
    private const int FreeSpaceDivisor = 8;
    private static readonly object TempDirectoryLock = new();

    private readonly sqlite3 _handle;
    private readonly Dictionary<string, SqliteQuery> _queries = [];

    static SqliteFile() => Batteries_V2.Init();

    private SqliteFile(string path, sqlite3 handle)
    {
        Path = path;
        _handle = handle;
    }

    public string Path { get; }

    /// <summary>The path as SQLite passes it to its VFS: absolute, and without symbolic links.</summary>
    internal string ResolvedPath => raw.sqlite3_db_filename(_handle, "main").utf8_to_string();

    public bool InTransaction => raw.sqlite3_get_autocommit(_handle) == 0;

    /// <summary>Opens or creates the file. Throws <see cref="SqliteFailure"/> on error.</summary>
    /// <param name="patience">How long to wait for another process's lock.</param>
    public static SqliteFile Open(string path, bool create, TimeSpan patience) => Open(path, create, patience, null);

    /// <summary>Opens the file with verification of every page read; see <see cref="PageChecksums"/>.</summary>
    internal static SqliteFile OpenVerified(string path, bool create, TimeSpan timeout) =>
        Open(path, create, timeout, ChecksumVfs.Name);

    /// <summary>Returns the total size of a database and its WAL, in bytes.</summary>
    internal static long SizeOf(string path) =>
        new[] { new FileInfo(path), new FileInfo(path + "-wal") }.Where(file => file.Exists).Sum(file => file.Length);

    private static SqliteFile Open(string path, bool create, TimeSpan timeout, string? vfs)
    {
        LostBlocks.Clear(path + "-wal");
        var code = raw.sqlite3_open_v2(
            path,
            out var handle,
            raw.SQLITE_OPEN_READWRITE | raw.SQLITE_OPEN_NOMUTEX | (create ? raw.SQLITE_OPEN_CREATE : 0),
            vfs
        );
        if (code != raw.SQLITE_OK)
        {
            handle?.Dispose();
            throw new SqliteFailure(
                path,
                code,
                SqliteErrors.Describe(code) ?? raw.sqlite3_errstr(code).utf8_to_string()
            );
        }
        raw.sqlite3_extended_result_codes(handle, 1);
        raw.sqlite3_busy_timeout(handle, (int)timeout.TotalMilliseconds);
        return new SqliteFile(path, handle);
    }

    /// <summary>Returns the cached prepared statement for the SQL text.</summary>
    public SqliteQuery Query(string sql)
    {
        if (_queries.TryGetValue(sql, out var known))
            return known;
        return _queries[sql] = Prepare(sql);
    }

    /// <summary>Runs a statement. Pragmas are not cached, because SQLite runs some while preparing them.</summary>
    public void Run(string sql)
    {
        if (!sql.StartsWith("PRAGMA ", StringComparison.Ordinal))
        {
            Query(sql).Run();
            return;
        }
        var pragma = Prepare(sql);
        try
        {
            pragma.Run();
        }
        finally
        {
            pragma.Close();
        }
    }

    /// <summary>Returns the first column of the first row, or 0 if there is no row.</summary>
    public long Number(string sql)
    {
        using var rows = Query(sql).Rows();
        return rows.Next() ? rows.Long(0) : 0;
    }

    /// <summary>Reads all pages and returns the first error in their structure, or null if there is none.</summary>
    internal string? FindCorruption()
    {
        using var rows = Query("PRAGMA quick_check(1)").Rows();
        return rows.Next() && rows.Text(0) is not "ok" and var error ? error.ReplaceLineEndings(" ") : null;
    }

    /// <summary>Returns the number of pages written to the WAL since the last call.</summary>
    public int TakePagesWritten()
    {
        var code = raw.sqlite3_db_status(_handle, PagesWritten, out var pages, out _, 1);
        return code == raw.SQLITE_OK ? pages : throw Failure(code);
    }

    /// <summary>
    /// Checks whether a WAL of <c>ahead</c> bytes needs a checkpoint. On a nearly full disk it is due early: the
    /// checkpoint needs space too, and lets the WAL be reused.
    /// </summary>
    /// <param name="defaultValue">The threshold in bytes if there is enough free space.</param>
    internal bool IsCheckpointDue(long ahead, long defaultValue)
    {
        try
        {
            return ahead >= defaultValue || ahead >= new DriveInfo(Path).AvailableFreeSpace / FreeSpaceDivisor;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false; // The next write reports the disk error.
        }
    }

    /// <summary>
    /// Disables the checkpoint that the last connection runs in <see cref="Dispose"/>, which does not report errors.
    /// </summary>
    public void LeaveWriteAhead() => _ = raw.sqlite3_db_config(_handle, NoCheckpointOnClose, 1, out _);

    /// <summary>Makes long statements poll the condition and fail once it is true.</summary>
    internal void InterruptWhen(Func<bool> condition) =>
        raw.sqlite3_progress_handler(_handle, InstructionsPerPoll, _ => condition() ? 1 : 0, null);

    /// <summary>Closes the file without a checkpoint.</summary>
    public void Abandon()
    {
        LeaveWriteAhead();
        Dispose();
    }

    /// <summary>The number of rows changed by the last INSERT, UPDATE or DELETE.</summary>
    public int Changes => raw.sqlite3_changes(_handle);

    private SqliteQuery Prepare(string sql)
    {
        var code = raw.sqlite3_prepare_v2(_handle, sql, out var statement);
        return code == raw.SQLITE_OK ? new SqliteQuery(this, statement) : throw Failure(code);
    }

    /// <summary>
    /// Compacts the database. The temporary file goes in the same folder, because SQLite's default location may be
    /// small or in memory.
    /// </summary>
    public void Vacuum()
    {
        var folder = System.IO.Path.GetDirectoryName(System.IO.Path.GetFullPath(Path))!;
        lock (TempDirectoryLock) // The setting is process-wide.
        {
            Run($"PRAGMA temp_store_directory = '{folder.Replace("'", "''", StringComparison.Ordinal)}'");
            try
            {
                Run("VACUUM");
            }
            finally
            {
                Run("PRAGMA temp_store_directory = ''");
            }
        }
    }

    internal SqliteFailure Failure(int code) =>
        code == ChecksumVfs.ChecksumMismatch
            ? new(Path, code, "a page has a wrong checksum")
            : new(Path, code, SqliteErrors.Describe(code) ?? raw.sqlite3_errmsg(_handle).utf8_to_string());

    public void Dispose()
    {
        foreach (var query in _queries.Values)
            query.Close();
        _queries.Clear();
        _handle.Dispose();
    }
}

/// <summary>A prepared <see cref="SqliteFile"/> statement. Parameters count from 1, columns from 0.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SqliteQuery
{
    private readonly SqliteFile _file;
    private readonly sqlite3_stmt _statement;

    internal SqliteQuery(SqliteFile file, sqlite3_stmt statement)
    {
        _file = file;
        _statement = statement;
    }

    public SqliteQuery Bind(int index, long value) => Checked(raw.sqlite3_bind_int64(_statement, index, value));

    public SqliteQuery Bind(int index, ulong value) => Bind(index, (long)value);

    public SqliteQuery Bind(int index, string? value) =>
        Checked(
            value is null ? raw.sqlite3_bind_null(_statement, index) : raw.sqlite3_bind_text(_statement, index, value)
        );

    /// <summary>Binds a blob. An empty one is special-cased, since SQLite treats a null pointer as NULL.</summary>
    public SqliteQuery Bind(int index, ReadOnlySpan<byte> value) =>
        Checked(
            value.IsEmpty
                ? raw.sqlite3_bind_zeroblob(_statement, index, 0)
                : raw.sqlite3_bind_blob(_statement, index, value)
        );

    public void Run()
    {
        using var rows = Rows();
        while (rows.Next()) { }
    }

    /// <summary>Returns a cursor over the rows. Dispose it before reusing the statement.</summary>
    public SqliteRows Rows() => new(this);

    internal bool Step()
    {
        var code = raw.sqlite3_step(_statement);
        if (code == raw.SQLITE_ROW)
            return true;
        if (code == raw.SQLITE_DONE)
            return false;
        throw _file.Failure(code);
    }

    internal void Reset()
    {
        raw.sqlite3_reset(_statement);
        raw.sqlite3_clear_bindings(_statement);
    }

    internal void Close() => _statement.Dispose();

    internal sqlite3_stmt Statement => _statement;

    private SqliteQuery Checked(int code) => code == raw.SQLITE_OK ? this : throw _file.Failure(code);
}

/// <summary>A cursor over the rows of a running statement.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly struct SqliteRows(SqliteQuery query) : IDisposable
{
    public bool Next() => query.Step();

    public bool IsNull(int column) => raw.sqlite3_column_type(query.Statement, column) == raw.SQLITE_NULL;

    public long Long(int column) => raw.sqlite3_column_int64(query.Statement, column);

    public ulong ULong(int column) => (ulong)Long(column);

    public string Text(int column) => raw.sqlite3_column_text(query.Statement, column).utf8_to_string() ?? "";

    public byte[] Blob(int column) => raw.sqlite3_column_blob(query.Statement, column).ToArray();

    public void Dispose() => query.Reset();
}

/// <summary>The exception thrown for a SQLite error. Its message names the file.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SqliteFailure(string file, int code, string text)
    : Exception($"SQLite file {file}: {text} (code {code})")
{
    /// <summary>The extended result code. Its low byte is the primary code.</summary>
    public int Code { get; } = code;

    /// <summary>Whether another process has locked the file.</summary>
    public bool IsBusy => (Code & 0xff) is raw.SQLITE_BUSY or raw.SQLITE_LOCKED;

    /// <summary>Whether the disk is full, which may be temporary.</summary>
    public bool IsFull => (Code & 0xff) == raw.SQLITE_FULL;

    /// <summary>Whether the file is corrupt or truncated. Other errors may be transient.</summary>
    public bool IsDamage =>
        (Code & 0xff) is raw.SQLITE_CORRUPT or raw.SQLITE_NOTADB
        || Code is raw.SQLITE_IOERR_SHORT_READ or ChecksumVfs.ChecksumMismatch;
}
