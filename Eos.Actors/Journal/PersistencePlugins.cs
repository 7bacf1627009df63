using System.ComponentModel;
using Akka.Actor;
using Akka.Configuration;
using Settings = Eos.Kernel.Settings;

namespace Eos.Journal;

/// <summary>The ids of the Akka.Persistence plugins that Eos uses, as configured in <c>eos.persistence</c>.</summary>
/// <param name="Journal">For actors on any node: directories, id allocation, configuration without Raft.</param>
/// <param name="Snapshots">The snapshot store that goes with <c>Journal</c>.</param>
/// <param name="FilesystemJournal">For filesystem actors, which never leave their node.</param>
/// <param name="FilesystemSnapshots">The snapshot store of filesystem actors.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PersistencePlugins(
    string Journal,
    string Snapshots,
    string FilesystemJournal,
    string FilesystemSnapshots
) : IExtension
{
    /// <summary>Returns the plugin ids of an actor system. They are read only once.</summary>
    public static PersistencePlugins Find(ActorSystem system) => new Provider().Apply(system);

    /// <param name="all">The full configuration, whose default Akka plugins apply if a setting is empty.</param>
    public static PersistencePlugins From(Settings s, Config all) =>
        new(
            OrDefault(s.Text("journal-plugin"), all, "akka.persistence.journal.plugin"),
            OrDefault(s.Text("snapshot-plugin"), all, "akka.persistence.snapshot-store.plugin"),
            s.Text("filesystem-journal-plugin"),
            s.Text("filesystem-snapshot-plugin")
        );

    private static string OrDefault(string chosen, Config all, string defaultValue) =>
        chosen.Length > 0 ? chosen : all.GetString(defaultValue, "");

    private sealed class Provider : ExtensionIdProvider<PersistencePlugins>
    {
        public override PersistencePlugins CreateExtension(ExtendedActorSystem system) =>
            From(new Settings(system.Settings.Config, "eos.persistence"), system.Settings.Config);
    }
}
