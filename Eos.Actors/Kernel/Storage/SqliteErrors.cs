using SQLitePCL;

namespace Eos.Kernel;

/// <summary>Words the result codes of SQLite for users.</summary>
internal static class SqliteErrors
{
    /// <summary>Returns null for a code that points to a wrong statement or schema, and not to the file.</summary>
    /// <param name="code">A primary or extended result code.</param>
    public static string? Describe(int code) =>
        (code & 0xff) switch
        {
            _ when code == raw.SQLITE_IOERR_SHORT_READ => "the database is truncated",
            raw.SQLITE_BUSY or raw.SQLITE_LOCKED => "the database is locked by another process or connection",
            raw.SQLITE_FULL => "the disk is full",
            raw.SQLITE_CORRUPT => "the database is corrupt",
            raw.SQLITE_NOTADB => "the file is not a database, or its header is damaged",
            raw.SQLITE_IOERR => "the disk reported an I/O error",
            raw.SQLITE_CANTOPEN => "the database cannot be opened; check its folder and permissions",
            raw.SQLITE_READONLY or raw.SQLITE_PERM => "the database is read-only; check its permissions and its disk",
            raw.SQLITE_NOMEM => "there is not enough memory",
            _ => null,
        };
}
