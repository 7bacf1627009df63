using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Sql.Snapshot;

namespace Eos.Journal;

/// <summary>The Akka.Persistence.Sql snapshot store, in the same file as <see cref="SqliteJournal"/>.</summary>
internal sealed class SqliteSnapshotStore(Config config)
    : SqlSnapshotStore(LocalJournal.ForLibrary(config, createsTables: false))
{
    private readonly JournalFile _file = new(config.GetString("file"));

    /// <summary>Applies the lower bounds of the criteria, which the library ignores.</summary>
    protected override async Task<SelectedSnapshot?> LoadAsync(
        string persistenceId,
        SnapshotSelectionCriteria criteria,
        CancellationToken cancellationToken
    )
    {
        _file.Prepare();
        var found = await base.LoadAsync(persistenceId, criteria, cancellationToken).ConfigureAwait(false);
        var isTooOld =
            found?.Metadata.SequenceNr < criteria.MinSequenceNr || found?.Metadata.Timestamp < criteria.MinTimestamp;
        return isTooOld ? null : found;
    }

    protected override async Task SaveAsync(
        SnapshotMetadata metadata,
        object snapshot,
        CancellationToken cancellationToken
    )
    {
        _file.Prepare();
        await base.SaveAsync(metadata, snapshot, cancellationToken).ConfigureAwait(false);
    }

    protected override async Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken)
    {
        _file.Prepare();
        await base.DeleteAsync(metadata, cancellationToken).ConfigureAwait(false);
    }

    protected override async Task DeleteAsync(
        string persistenceId,
        SnapshotSelectionCriteria criteria,
        CancellationToken cancellationToken
    )
    {
        _file.Prepare();
        await base.DeleteAsync(persistenceId, criteria, cancellationToken).ConfigureAwait(false);
    }

    protected override void PostStop()
    {
        base.PostStop();
        _file.Dispose();
    }
}
