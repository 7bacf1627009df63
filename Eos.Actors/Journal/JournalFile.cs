using Eos.Kernel;
using Microsoft.Data.Sqlite;

namespace Eos.Journal;

/// <summary>
/// Prepares a node's local database for Akka.Persistence.Sql. The library would restart in a tight loop if it could not
/// create its tables. With this class, only the request fails, and the next one retries.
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

    /// <summary>The tags table, which stays empty but must exist because the library deletes from it.</summary>
    private const string Tags = """
        CREATE TABLE IF NOT EXISTS tags (
          ordering_id INTEGER NOT NULL, tag NVarChar(64) NOT NULL, sequence_nr INTEGER NOT NULL,
          persistence_id NVarChar(255) NOT NULL, PRIMARY KEY (ordering_id, tag))
        """;

    /// <summary>A connection that keeps the WAL files open, since a full disk could not recreate them.</summary>
    private SqliteFile? _file;
    private bool _isReady;

    /// <exception cref="SqliteFailure">The file is currently unusable.</exception>
    public void Prepare()
    {
        if (_isReady)
            return;
        _file ??= Open();
        _isReady = RunUnlessDiskFull(_file, Tags);
    }

    /// <summary>Also closes the library's pooled connections, which would outlive the actor system.</summary>
    public void Dispose()
    {
        using var pooled = new SqliteConnection(LocalJournal.ConnectionTo(path));
        SqliteConnection.ClearPool(pooled);
        _file?.Dispose();
    }

    /// <summary>Runs a change, or returns false if the disk is full, so an older file stays readable.</summary>
    private static bool RunUnlessDiskFull(SqliteFile file, string change)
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
            RunUnlessDiskFull(file, "PRAGMA journal_mode = WAL"); // One sync per commit instead of several.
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
