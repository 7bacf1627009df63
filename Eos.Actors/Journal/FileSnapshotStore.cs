using System.ComponentModel;
using Akka.Configuration;
using Akka.Persistence.Sql.Snapshot;

namespace Eos.Journal;

/// <summary>The snapshot store of Akka.Persistence.Sql, for configurations that name this class.</summary>
/// <param name="config">The plugin configuration, in which <c>file</c> is the database path.</param>
[Obsolete("Use the snapshot store of Akka.Persistence.Sql, which opens the same file.")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FileSnapshotStore(Config config)
    : SqlSnapshotStore(LocalJournal.ForLibrary(config, createsTables: true))
{
    /// <summary>The plugin id.</summary>
    public const string Id = LocalJournal.SnapshotsId;
}
