using System.ComponentModel;
using System.Globalization;
using Akka.Actor;
using Akka.Event;
using Eos.Journal;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>The stores from which unloaded directories are read.</summary>
/// <param name="Patience">The read timeout, after which the response is <c>Unknown</c>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SleepStores(IActorRef Snapshots, IEventReader Events, IPageStore Pages, TimeSpan Patience);

/// <summary>
/// Answers queries for the unloaded directories of one shard, and forwards those for loaded ones. It is an entity of
/// that shard, so it runs on the same node. The manifest of a large directory has the totals of all subdirectories, so
/// consecutive queries, such as the pages of a walk, share one <see cref="UnloadedDirectory"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SleepReader : ReceiveActor, IWithTimers
{
    /// <summary>The prefix of the entity id, followed by the shard number.</summary>
    public const char Mark = '~';

    /// <summary>The max number of directories that are read concurrently.</summary>
    private const int MaxConcurrent = 8;

    /// <summary>The max number of directories that are kept between queries. The largest ones stay.</summary>
    private const int MaxIdle = 4;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);

    private readonly DirectoryParts _dependencies;
    private readonly SleepStores _stores;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Queue<(ISleepQuery Question, IActorRef Asker)> _waiting = new();
    private readonly Dictionary<DirectoryId, UnloadedDirectory> _directories = [];
    private ITimerScheduler _timers = null!;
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
            Release(said.Directory, mayBeReadAgain: said.Reply is not Page { More: false });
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
            Release(failed.Directory, mayBeReadAgain: false);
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
        Receive<Expire>(expire =>
        {
            if (_directories.GetValueOrDefault(expire.Directory) is { Queries: 0 } idle)
                Forget(idle);
        });
        Receive<Stop>(_ => Context.Stop(Self));
    }

    ITimerScheduler IWithTimers.Timers
    {
        get => _timers;
        set => _timers = value;
    }

    private sealed record Expire(DirectoryId Directory) : INoSerializationVerificationNeeded;

    private sealed record QueryAnswered(
        UnloadedDirectory Directory,
        ISleepQuery Question,
        IActorRef Asker,
        object Reply
    ) : INoSerializationVerificationNeeded;

    private sealed record Failed(UnloadedDirectory Directory, ISleepQuery Question, IActorRef Asker, Exception Cause)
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
            if (!_directories.TryGetValue(question.Directory, out var directory))
                _directories[question.Directory] = directory = new(question.Directory, _dependencies, _stores);
            directory.Queries++;
            directory
                .AnswerAsync(question)
                .WaitAsync(_stores.Patience)
                .PipeTo(
                    Self,
                    ActorRefs.NoSender,
                    reply => new QueryAnswered(directory, question, asker, reply),
                    cause => new Failed(directory, question, asker, cause)
                );
        }
    }

    /// <summary>Ends a query, and keeps the state of a large directory for the next one.</summary>
    private void Release(UnloadedDirectory directory, bool mayBeReadAgain)
    {
        _reading--;
        directory.Queries--;
        if (!mayBeReadAgain || directory.EntryCount <= EntryPages.MaxEntries)
        {
            Forget(directory);
            return;
        }

        if (directory.Queries > 0)
            return;
        directory.UnloadPages();
        _timers.StartSingleTimer(directory.Id, new Expire(directory.Id), IdleTimeout);
        if (_directories.Values.Where(one => one.Queries == 0).ToList() is { Count: > MaxIdle } idle)
            Forget(idle.MinBy(one => one.EntryCount)!);
    }

    private void Forget(UnloadedDirectory directory)
    {
        if (_directories.GetValueOrDefault(directory.Id) == directory)
            _directories.Remove(directory.Id);
    }
}
