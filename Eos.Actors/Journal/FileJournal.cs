using System.ComponentModel;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Sql.Journal;

namespace Eos.Journal;

/// <summary>The journal of Akka.Persistence.Sql, for configurations that name this class.</summary>
/// <param name="config">The plugin configuration, in which <c>file</c> is the database path.</param>
[Obsolete("Use the journal of Akka.Persistence.Sql, which opens the same file.")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FileJournal(Config config) : SqlWriteJournal(LocalJournal.ForLibrary(config, createsTables: true))
{
    /// <summary>The plugin id.</summary>
    public const string Id = LocalJournal.JournalId;

    public override Task<long> ReadHighestSequenceNrAsync(
        string persistenceId,
        long fromSequenceNr,
        CancellationToken cancellationToken
    ) => base.ReadHighestSequenceNrAsync(persistenceId, fromSequenceNr, cancellationToken);

    public override Task ReplayMessagesAsync(
        IActorContext context,
        string persistenceId,
        long fromSequenceNr,
        long toSequenceNr,
        long max,
        Action<IPersistentRepresentation> recoveryCallback
    ) => base.ReplayMessagesAsync(context, persistenceId, fromSequenceNr, toSequenceNr, max, recoveryCallback);
}
