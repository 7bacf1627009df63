using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Microsoft.Data.Sqlite;
using Settings = Eos.Kernel.Settings;

namespace Eos.Journal;

/// <summary>Ids and configuration of the persistence plugins that store a node's local state.</summary>
internal static class LocalJournal
{
    public const string JournalId = "eos.persistence.journal.file";
    public const string SnapshotsId = "eos.persistence.snapshot-store.file";

    /// <summary>The configuration of both plugins, without the <c>file</c> setting.</summary>
    public static Config Plugins { get; } = Settings.Embedded("journal.conf");

    /// <summary>Returns the configuration of both plugins for the given database file.</summary>
    public static Config At(string file) =>
        ConfigurationFactory
            .ParseString($"{JournalId}.file = {Quote(file)}\n{SnapshotsId}.file = {Quote(file)}")
            .WithFallback(Plugins);

    /// <summary>
    /// Makes Akka.Persistence.Sql compile its queries in the background. Otherwise the first filesystem would wait half
    /// a second for that.
    /// </summary>
    public static void WarmUp(ActorSystem system)
    {
        const string unused = "nobody";
        var persistence = Persistence.Instance.Apply(system);
        var load = new LoadSnapshot(unused, SnapshotSelectionCriteria.Latest, long.MaxValue);
        persistence.SnapshotStoreFor(SnapshotsId).Tell(load, ActorRefs.Nobody);
        persistence.JournalFor(JournalId).Tell(new ReplayMessages(1, 1, 1, unused, ActorRefs.Nobody), ActorRefs.Nobody);
    }

    /// <summary>Converts a plugin's <c>file</c> setting to the settings of Akka.Persistence.Sql.</summary>
    /// <param name="createsTables">Whether the library creates its tables at startup.</param>
    public static Config ForLibrary(Config plugin, bool createsTables) =>
        ConfigurationFactory
            .ParseString(
                $"""
                provider-name = "SQLite.MS"
                connection-string = {Quote(ConnectionTo(plugin.GetString("file")))}
                auto-initialize = {(createsTables ? "on" : "off")}

                # Reads take no write lock. Without a shared cache they see only what is committed.
                read-isolation-level = read-uncommitted
                """
            )
            .WithFallback(plugin);

    public static string ConnectionTo(string file) =>
        new SqliteConnectionStringBuilder { DataSource = file }.ConnectionString;

    private static string Quote(string text) => $"\"{text.Replace(@"\", @"\\").Replace("\"", "\\\"")}\"";
}
