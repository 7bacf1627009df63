using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Microsoft.Data.Sqlite;
using Settings = Eos.Kernel.Settings;

namespace Eos.Journal;

/// <summary>Names and settings of the plugins that store what is a node's own.</summary>
internal static class OwnJournal
{
    public const string JournalId = "eos.persistence.journal.file";
    public const string SnapshotsId = "eos.persistence.snapshot-store.file";

    /// <summary>Both plugins, without their file.</summary>
    public static Config Plugins { get; } = Settings.Embedded("journal.conf");

    /// <summary>Both plugins, on that file.</summary>
    public static Config At(string file) =>
        ConfigurationFactory
            .ParseString($"{JournalId}.file = {Quote(file)}\n{SnapshotsId}.file = {Quote(file)}")
            .WithFallback(Plugins);

    /// <summary>
    /// Has the library build its queries now, on its own thread. That takes half a second, which the first filesystem
    /// would wait for.
    /// </summary>
    public static void WarmUp(ActorSystem system)
    {
        const string unused = "nobody";
        var persistence = Persistence.Instance.Apply(system);
        var load = new LoadSnapshot(unused, SnapshotSelectionCriteria.Latest, long.MaxValue);
        persistence.SnapshotStoreFor(SnapshotsId).Tell(load, ActorRefs.Nobody);
        persistence.JournalFor(JournalId).Tell(new ReplayMessages(1, 1, 1, unused, ActorRefs.Nobody), ActorRefs.Nobody);
    }

    /// <summary>Turns a plugin's `file` into what Akka.Persistence.Sql reads.</summary>
    /// <param name="createsTables">The library does, when it starts.</param>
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
