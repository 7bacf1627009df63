using Eos.Kernel;
using Microsoft.Data.Sqlite;

namespace Eos.Journal;

/// <summary>
/// Makes a node's own file ready for Akka.Persistence.Sql. The library would restart without a pause on a disk that
/// refuses its tables. Here only the request fails, and the next one tries again.
/// </summary>
internal sealed class JournalFile(string path) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private static readonly string[] Tables =
    [
        """
            CREATE TABLE IF NOT EXISTS journal (
              ordering INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT, created INTEGER NOT NULL, deleted Bit NOT NULL,
              persistence_id NVarChar(255) NOT NULL, sequence_number INTEGER NOT NULL, message VarBinary NOT NULL,
              manifest NVarChar(500) NULL, identifier INTEGER NULL, writer_uuid NVarChar(128) NULL)
            """,
        "CREATE UNIQUE INDEX IF NOT EXISTS journal_uq ON journal (persistence_id, sequence_number)",
        """
            CREATE TABLE IF NOT EXISTS snapshot (
              persistence_id NVarChar(255) NOT NULL, sequence_number INTEGER NOT NULL, created INTEGER NOT NULL,
              snapshot VarBinary NULL, manifest NVarChar(500) NULL, serializer_id INTEGER NULL,
              PRIMARY KEY (persistence_id, sequence_number))
            """,
    ];

    /// <summary>Stays empty, but the library deletes from it.</summary>
    private const string Tags = """
        CREATE TABLE IF NOT EXISTS tags (
          ordering_id INTEGER NOT NULL, tag NVarChar(64) NOT NULL, sequence_nr INTEGER NOT NULL,
          persistence_id NVarChar(255) NOT NULL, PRIMARY KEY (ordering_id, tag))
        """;

    /// <summary>Keeps the write-ahead files while the library has no connection: a full disk can't make them.</summary>
    private SqliteFile? _file;
    private bool _isReady;

    /// <exception cref="SqliteFailure">The file can't be used now.</exception>
    public void Prepare()
    {
        if (_isReady)
            return;
        _file ??= Open();
        _isReady = RunIfRoom(_file, Tags);
    }

    /// <summary>Also closes the library's pooled connections, which would outlive the actor system.</summary>
    public void Dispose()
    {
        using var pooled = new SqliteConnection(OwnJournal.ConnectionTo(path));
        SqliteConnection.ClearPool(pooled);
        _file?.Dispose();
    }

    /// <summary>A file of an earlier release can be read also when its disk has no room for a change.</summary>
    private static bool RunIfRoom(SqliteFile file, string change)
    {
        try
        {
            file.Run(change);
            return true;
        }
        catch (SqliteFailure full) when (full.IsFull)
        {
            return false;
        }
    }

    private SqliteFile Open()
    {
        var file = SqliteFile.Open(path, create: true, Timeout);
        try
        {
            RunIfRoom(file, "PRAGMA journal_mode = WAL"); // one sync a commit, instead of several
            foreach (var table in Tables)
                file.Run(table);
            StableStorage.FlushFolder(Path.GetDirectoryName(Path.GetFullPath(path))!);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }
}
