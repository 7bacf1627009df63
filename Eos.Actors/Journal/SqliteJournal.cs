using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Sql.Journal;

namespace Eos.Journal;

/// <summary>
/// The Akka.Persistence.Sql journal on a node's local SQLite file. Pending writes share one transaction and sync. The
/// library's own batching has no effect, because the SQLite driver never yields.
/// </summary>
internal sealed class SqliteJournal(Config config)
    : SqlWriteJournal(LocalJournal.ForLibrary(config, createsTables: false))
{
    private readonly JournalFile _file = new(config.GetString("file"));
    private readonly IActorRef _self = Context.Self;
    private List<Write> _waiting = [];

    /// <summary>Completes when all writes so far have been answered. It never faults.</summary>
    private Task _written = Task.CompletedTask;

    /// <summary>Searches from the start, because the library returns 0 if no event follows the number.</summary>
    public override async Task<long> ReadHighestSequenceNrAsync(
        string persistenceId,
        long fromSequenceNr,
        CancellationToken cancellationToken
    )
    {
        await _written.ConfigureAwait(false);
        return await CallAsync(() => base.ReadHighestSequenceNrAsync(persistenceId, 0, cancellationToken))
            .Unwrap()
            .ConfigureAwait(false);
    }

    protected override Task<IImmutableList<Exception>> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages,
        CancellationToken cancellationToken
    )
    {
        var write = new Write([.. messages], new(TaskCreationOptions.RunContinuationsAsynchronously));
        _waiting.Add(write);
        if (_waiting.Count == 1)
            _written = StoreWaitingAsync(_written);
        return write.Done.Task;
    }

    protected override async Task DeleteMessagesToAsync(
        string persistenceId,
        long toSequenceNr,
        CancellationToken cancellationToken
    )
    {
        await _written.ConfigureAwait(false);
        await CallAsync(() => base.DeleteMessagesToAsync(persistenceId, toSequenceNr, cancellationToken))
            .Unwrap()
            .ConfigureAwait(false);
    }

    protected override bool ReceivePluginInternal(object message)
    {
        if (message is not RunWork turn)
            return base.ReceivePluginInternal(message);
        turn.Work.RunSynchronously(TaskScheduler.Default);
        return true;
    }

    protected override void PostStop()
    {
        base.PostStop();
        _file.Dispose();
    }

    private async Task StoreWaitingAsync(Task earlier)
    {
        await earlier.ConfigureAwait(false);
        var batch = await RunInActorAsync(() => Interlocked.Exchange(ref _waiting, [])).ConfigureAwait(false);
        await StoreAsync(batch).ConfigureAwait(false);
    }

    /// <summary>Stores a batch. If that fails, retries each write alone, so that one cannot fail the others.</summary>
    private async Task StoreAsync(List<Write> batch)
    {
        try
        {
            var events = batch.SelectMany(write => write.Events);
            var rejections = await CallAsync(() => base.WriteMessagesAsync(events, CancellationToken.None))
                .Unwrap()
                .ConfigureAwait(false);
            var answered = 0;
            foreach (var write in batch)
            {
                write.Done.SetResult([.. rejections.Skip(answered).Take(write.Events.Length)]);
                answered += write.Events.Length;
            }
        }
        catch (Exception) when (batch.Count > 1)
        {
            foreach (var write in batch)
                await StoreAsync([write]).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            batch[0].Done.SetException(failure);
        }
    }

    /// <summary>Calls the library in the actor's context, after preparing the database file.</summary>
    private Task<T> CallAsync<T>(Func<T> call) =>
        RunInActorAsync(() =>
        {
            _file.Prepare();
            return call();
        });

    /// <summary>Runs the work in the actor, after the messages that are already in its mailbox.</summary>
    private Task<T> RunInActorAsync<T>(Func<T> work)
    {
        var task = new Task<T>(work);
        _self.Tell(new RunWork(task), ActorRefs.NoSender);
        return task;
    }

    /// <param name="Done">Completes with a rejection or null for each atomic write.</param>
    private sealed record Write(
        ImmutableArray<AtomicWrite> Events,
        TaskCompletionSource<IImmutableList<Exception>> Done
    );

    private sealed record RunWork(Task Work) : INoSerializationVerificationNeeded;
}
