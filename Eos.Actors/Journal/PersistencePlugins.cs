using System.ComponentModel;
using Akka.Actor;
using Akka.Configuration;
using Settings = Eos.Kernel.Settings;

namespace Eos.Journal;

/// <summary>
/// Ids of the plugins of Akka.Persistence that keep what Eos's persistent actors store: `eos.persistence`.
/// </summary>
/// <param name="Journal">For actors that may run on any node: directories, numbers, the configuration without a
/// group.</param>
/// <param name="Snapshots">For the same.</param>
/// <param name="FilesystemJournal">For filesystems, which never leave their node.</param>
/// <param name="FilesystemSnapshots">For the same.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PersistencePlugins(
    string Journal,
    string Snapshots,
    string FilesystemJournal,
    string FilesystemSnapshots
) : IExtension
{
    /// <summary>Those of an actor system, read once.</summary>
    public static PersistencePlugins Find(ActorSystem system) => new Provider().Apply(system);

    /// <param name="all">Names the engine's default plugins, which count where a setting is empty.</param>
    public static PersistencePlugins From(Settings s, Config all) =>
        new(
            Or(s.Text("journal-plugin"), all, "akka.persistence.journal.plugin"),
            Or(s.Text("snapshot-plugin"), all, "akka.persistence.snapshot-store.plugin"),
            s.Text("filesystem-journal-plugin"),
            s.Text("filesystem-snapshot-plugin")
        );

    private static string Or(string chosen, Config all, string defaultValue) =>
        chosen.Length > 0 ? chosen : all.GetString(defaultValue, "");

    private sealed class Provider : ExtensionIdProvider<PersistencePlugins>
    {
        public override PersistencePlugins CreateExtension(ExtendedActorSystem system) =>
            From(new Settings(system.Settings.Config, "eos.persistence"), system.Settings.Config);
    }
}
