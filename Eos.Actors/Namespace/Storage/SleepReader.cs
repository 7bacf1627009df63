using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using Eos.Journal;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>The stores from which unloaded directories are read.</summary>
/// <param name="Patience">The read timeout, after which the response is <c>Unknown</c>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SleepStores(IActorRef Snapshots, IEventReader Events, IPageStore Pages, TimeSpan Patience);

/// <summary>
/// Answers queries for the unloaded directories of one shard, and forwards those for loaded ones. It is an entity of
/// that shard, so it runs on the same node. It reads the manifest, later events and the pages that the query needs,
/// which covers every acknowledged change.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SleepReader : ReceiveActor
{
    /// <summary>The prefix of the entity id, followed by the shard number.</summary>
    public const char Mark = '~';

    /// <summary>The max number of directories that are read concurrently.</summary>
    private const int MaxConcurrent = 8;

    /// <summary>The max number of attempts to read a directory that keeps changing.</summary>
    private const int MaxTries = 5;

    private readonly DirectoryParts _dependencies;
    private readonly SleepStores _stores;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Queue<(ISleepQuery Question, IActorRef Asker)> _waiting = new();
    private int _reading;

    public SleepReader(DirectoryParts parts, SleepStores stores)
    {
        _dependencies = parts;
        _stores = stores;
        Receive<ISleepQuery>(question =>
        {
            if (_dependencies.Awake.Has(question.Directory))
                _dependencies.Directories().Forward(question.Waking);
            else
                _waiting.Enqueue((question, Sender));
            ReadWaiting();
        });
        Receive<QueryAnswered>(said =>
        {
            _reading--;
            if (said.Reply is Unknown)
                // A change may be in progress. Load the directory, so that it resolves the outcome.
                _dependencies.Directories().Tell(said.Question.Waking, ActorRefs.NoSender);
            said.Asker.Tell(
                _dependencies.Holds() ? said.Reply : new Unknown(said.Question.Directory, said.Question.Op)
            );
            ReadWaiting();
        });
        Receive<Failed>(failed =>
        {
            _reading--;
            ReadWaiting();
            if (failed.Cause.GetBaseException() is NumbersAwayException)
            {
                // Only a loaded directory builds the table of its entry ids.
                _dependencies.Directories().Tell(failed.Question.Waking, failed.Asker);
                return;
            }

            _log.Warning("failed to read unloaded directory {0}: {1}", failed.Question.Directory, failed.Cause.Message);
            failed.Asker.Tell(new Unknown(failed.Question.Directory, failed.Question.Op));
        });
        Receive<Stop>(_ => Context.Stop(Self));
    }

    private sealed record QueryAnswered(ISleepQuery Question, IActorRef Asker, object Reply)
        : INoSerializationVerificationNeeded;

    private sealed record Failed(ISleepQuery Question, IActorRef Asker, Exception Cause)
        : INoSerializationVerificationNeeded;

    public static Props Props(DirectoryParts parts, SleepStores stores) =>
        Akka.Actor.Props.Create(() => new SleepReader(parts, stores));

    public static string NameOf(int shard) => string.Create(CultureInfo.InvariantCulture, $"{Mark}{shard}");

    private void ReadWaiting()
    {
        while (_reading < MaxConcurrent && _waiting.TryDequeue(out var next))
        {
            _reading++;
            var (question, asker) = next;
            AnswerAsync(question)
                .WaitAsync(_stores.Patience)
                .PipeTo(
                    Self,
                    ActorRefs.NoSender,
                    reply => new QueryAnswered(question, asker, reply),
                    cause => new Failed(question, asker, cause)
                );
        }
    }

    private async Task<object> AnswerAsync(ISleepQuery question)
    {
        var id = DirectorySharding.PersistenceIdOf(question.Directory);
        for (var tries = 0; tries < MaxTries; tries++)
        {
            var (state, number) = await LoadManifestAsync(id).ConfigureAwait(false);
            if (await _stores.Events.ReadAsync(id, number).ConfigureAwait(false) is not { } events)
                continue;
            if (await ReplayAsync(id, state, events).ConfigureAwait(false) is not { } current)
                continue;
            var facts = new Facts(_dependencies.Clock.Now, _dependencies.Settings);
            var reply = await TryAsync(id, () => DirectoryRules.Decide(current, question.Waking, facts).Reply!)
                .ConfigureAwait(false);
            if (reply is not null)
                return reply;
        }
        return new Unknown(question.Directory, question.Op);
    }

    /// <summary>Applies the events, or returns null if the directory has changed in the meantime.</summary>
    private async Task<DirectoryState?> ReplayAsync(string id, DirectoryState state, IEnumerable<object> events)
    {
        foreach (var e in events)
        {
            var before = state;
            if (await TryAsync(id, () => before.Apply((IEvent)e)).ConfigureAwait(false) is not { } after)
                return null;
            state = after;
        }
        return state;
    }

    private async Task<(DirectoryState State, long Number)> LoadManifestAsync(string id)
    {
        var answer = await _stores
            .Snapshots.Ask<object>(new LoadSnapshot(id, SnapshotSelectionCriteria.Latest, long.MaxValue))
            .ConfigureAwait(false);
        return answer switch
        {
            LoadSnapshotResult { Snapshot: { } found } => ((DirectoryState)found.Snapshot, found.Metadata.SequenceNr),
            LoadSnapshotResult => (DirectoryState.Unborn, 0),
            LoadSnapshotFailed failure => throw failure.Cause,
            _ => throw new InvalidOperationException(
                $"{id}: unexpected response {answer.GetType().Name} from the snapshot store"
            ),
        };
    }

    /// <summary>
    /// Runs the work, reading the pages that it needs. Returns null if a page is missing because the directory was
    /// loaded and changed.
    /// </summary>
    private async Task<T?> TryAsync<T>(string id, Func<T> work)
        where T : class
    {
        while (true)
        {
            ImmutableArray<EntryPage> away;
            try
            {
                return work();
            }
            catch (PagesAwayException e)
            {
                away = [.. e.Pages.Where(p => !p.IsHere)];
            }
            var rows = await _stores.Pages.ReadAsync(id, [.. away.Select(p => p.Key)]).ConfigureAwait(false);
            foreach (var (page, row) in away.Zip(rows))
            {
                if (row.Bytes.IsEmpty)
                    return null;
                page.Fill(PageStore.Decode(row.Bytes));
            }
        }
    }
}
