using System.ComponentModel;
using Akka.Configuration;
using Akka.Persistence.Sql.Snapshot;

namespace Eos.Journal;

/// <summary>The snapshot store of Akka.Persistence.Sql, for configurations that name this class.</summary>
/// <param name="config">`file`: the path.</param>
[Obsolete("Use the snapshot store of Akka.Persistence.Sql, which opens the same file.")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FileSnapshotStore(Config config)
    : SqlSnapshotStore(OwnJournal.ForLibrary(config, createsTables: true))
{
    /// <summary>Its name as a plugin.</summary>
    public const string Id = OwnJournal.SnapshotsId;
}
