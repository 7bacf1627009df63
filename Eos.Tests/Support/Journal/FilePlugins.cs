using Eos.Journal;

namespace Eos.Tests.Support;

/// <summary>Builds HOCON that makes a node's own file the default journal and snapshot store.</summary>
public static class FilePlugins
{
    private const string AsDefault = $$"""
        akka.persistence {
          journal.plugin = "{{LocalJournal.JournalId}}"
          snapshot-store.plugin = "{{LocalJournal.SnapshotsId}}"
        }
        """;

    public static string Hocon(string file) =>
        $$"""
            {{File.ReadAllText(RepositoryFile.Path("hocon/journal.conf"))}}
            {{AsDefault}}
            {{LocalJournal.JournalId}}.file = "{{file}}"
            {{LocalJournal.SnapshotsId}}.file = "{{file}}"
            """;

    /// <summary>Returns the same configuration with the class names used at commit <c>cf1843e</c>.</summary>
    public static string ByEarlierClasses(string file) =>
        $$"""
            {{AsDefault}}
            eos.persistence.journal.file { class = "Eos.Journal.FileJournal, Eos.Actors", file = "{{file}}" }
            eos.persistence.snapshot-store.file {
              class = "Eos.Journal.FileSnapshotStore, Eos.Actors"
              file = "{{file}}"
            }
            """;
}
