namespace Eos.Tests.Support;

/// <summary>Builds HOCON that stores the journal and snapshots in one SQLite file.</summary>
public static class SqlitePlugins
{
    public static string Hocon(string file) =>
        $$"""
            akka.persistence {
              journal {
                plugin = "akka.persistence.journal.sql"
                sql {
                  class = "Akka.Persistence.Sql.Journal.SqlWriteJournal, Akka.Persistence.Sql"
                  connection-string = "Data Source={{file}}"
                  provider-name = "SQLite.MS"
                }
              }
              snapshot-store {
                plugin = "akka.persistence.snapshot-store.sql"
                sql {
                  class = "Akka.Persistence.Sql.Snapshot.SqlSnapshotStore, Akka.Persistence.Sql"
                  connection-string = "Data Source={{file}}"
                  provider-name = "SQLite.MS"
                }
              }
            }
            """;
}
