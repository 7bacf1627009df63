using System.ComponentModel;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Persistence;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// The actor of one directory. It decides on the newest state, persists the events, and replies once they and all
/// earlier events are stored. A failed write stops the actor, and outstanding requests get Unknown. Replies after the
/// node's session has expired are also Unknown, because another node may have activated and changed the directory.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class DirectoryActor : ReceivePersistentActor, IWithTimers
{
    private readonly DirectoryId _id;
    private readonly DirectoryParts _dependencies;
    private readonly OpSource _ops = OpSource.Fresh();
    private readonly DeletionGate _deletion = DeletionGate.Of(Context.System);
    private readonly DirectoryPager _pager;
    private readonly DirectorySnapshots _snapshots;
    private readonly NameGate? _names;
    private readonly QuotaReservations _reservations = new();
    private DirectoryState _state = DirectoryState.Unborn;
    private PendingReports _reports = PendingReports.None;
    private BufferedOpens _opens = new(0, 0);
    private PassivationStep _passivation;

    public DirectoryActor(DirectoryId id, DirectoryParts parts)
    {
        (_id, _dependencies) = (id, parts);
        var plugins = PersistencePlugins.Find(Context.System);
        JournalPluginId = plugins.Journal;
        SnapshotPluginId = plugins.Snapshots;
        var pages = parts.Pages ?? new LocalPageStore(SnapshotStore);
        _pager = new DirectoryPager(PersistenceId, pages, Self, parts.MostClean);
        _snapshots = new DirectorySnapshots(
            PersistenceId,
            pages,
            SnapshotStore,
            Self,
            parts.Settings.SnapshotEvery,
            FirstPageKey(_ops)
        );
        _names = parts.Holders is { } holders ? new(id, Self, holders, FirstPageKey(_ops)) : null;
        RecoverState();
        HandleMessages();
        HandleStorage();
    }

    /// <summary>The steps of passivation. A directory first takes a snapshot and deletes older data.</summary>
    private enum PassivationStep
    {
        Awake,
        Told,
        Resting,
        Leaving,
    }

    public override string PersistenceId => DirectorySharding.PersistenceIdOf(_id);

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(string entityId, DirectoryParts parts) =>
        // Avoid the expression overload, which would compile an expression for every activation.
        Akka.Actor.Props.Create<DirectoryActor>(DirectorySharding.DirectoryOf(entityId), parts);

    private void RecoverState()
    {
        Recover<SnapshotOffer>(offer =>
        {
            _state = (DirectoryState)offer.Snapshot;
            _snapshots.Restored(_state, offer.Metadata.SequenceNr);
        });
        Recover<IEvent>(e =>
        {
            _replayed.Enqueue(e);
            if (_replayed.Count == 1)
                ApplyReplayed();
        });
        Recover<RecoveryCompleted>(_ =>
        {
            _opens = new BufferedOpens(LastSequenceNr, FirstPageKey(_ops));
            _dependencies.Awake.Add(_id, Self, _dependencies.Holds);
            if (_state.Counts.Directories > 0 || _replayed.Count > 0)
                _names?.InheritLeases();
            FetchPagesOfReplayed();
            StartIdleTimer();
            RunTurns();
        });
    }

    private void HandleMessages()
    {
        Command<IForDirectory>(Enqueue);
        Command<IReply>(Enqueue);
        Command<TotalsTick>(Enqueue);
        Command<RepeatHandovers>(Enqueue);
        Command<StoreHandovers>(Enqueue);
        Command<Tick>(Enqueue);
        Command<Stop>(Enqueue);
        Command<NameGate.RecallEnded>(ended =>
        {
            _names!.End(ended, _waiting);
            RunTurns();
        });
        Command<IdleCheck>(HandleIdleCheck);
        Command<SendDrops>(_ => SendQueuedDrops());
        Command<Sleep>(_ => BeginPassivation());
        Command<DirectoryMemory.Sleep>(_ => BeginPassivation());
    }

    private void HandleStorage()
    {
        Command<DirectoryPager.Read>(read =>
        {
            _pager.AddToMemory(read);
            RunTurns();
        });
        Command<DirectoryPager.Failed>(f =>
            throw new InvalidOperationException($"directory {_id}: failed to read its pages", f.Cause)
        );
        Command<DirectoryPager.NumbersRead>(HandleNumbersRead);
        Command<DirectoryPager.NumbersNotRead>(HandleNumbersNotRead);
        Command<DropIdIndex>(_ => DropIdleIdIndex());

        Command<DirectorySnapshots.PagesStored>(stored =>
        {
            _snapshots.SaveManifest(stored);
            foreach (var (page, _) in stored.Pages)
                _pager.MarkClean(page);
        });
        Command<DirectorySnapshots.NotStored>(f => HandleSnapshotFailed(f.Cause));
        Command<SaveSnapshotSuccess>(saved => DeleteBefore(_snapshots.Saved(saved.Metadata.SequenceNr)));
        Command<SaveSnapshotFailure>(f => HandleSnapshotFailed(f.Cause));

        Command<DeleteMessagesSuccess>(_ => { });
        Command<DeleteMessagesFailure>(f => Warn("failed to delete old events", f.Cause));
        Command<DeleteSnapshotsSuccess>(_ =>
        {
            _snapshots.ManifestsDeleted();
            PassivateIfReady();
        });
        Command<DeleteSnapshotsFailure>(f =>
        {
            Warn("failed to delete old snapshots", f.Cause);
            PassivateIfReady();
        });
        Command<DirectorySnapshots.Listed>(_snapshots.DropUnreferenced);
        Command<DirectorySnapshots.Dropped>(d => Warn("failed to delete unused pages", d.Cause));
    }

    /// <summary>Stops the actor, since a rejected write would leave unpersisted state and a false reply.</summary>
    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
    {
        Log.Error(cause, "directory {0}: event {1} was rejected by the journal", _id, sequenceNr);
        Context.Stop(Self);
    }

    /// <summary>If the tree has changed since a decision, lets the next activation decide again.</summary>
    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        if (cause is not TreeChangedException)
        {
            base.OnPersistFailure(cause, @event, sequenceNr);
            return;
        }

        Context.Parent.Tell(new Passivate(new Stop())); // The shard keeps new messages until this actor has stopped.
        UnansweredRequests.Resend(_unstored, Context.System.Scheduler, _dependencies.Directories());
        UnansweredRequests.Resend(_waiting, Context.System.Scheduler, _dependencies.Directories());
    }

    /// <summary>Stops after a fault, before a new instance reuses the sequence numbers of events in flight.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
        base.PreRestart(reason, message);
        Context.Stop(Self);
    }

    protected override void PostStop()
    {
        _dependencies.Awake.Remove(_id, Self);
        if (_unstored.Count > 0)
            _ = _dependencies.Changed(_id, 0); // The pending events may have been persisted.
        ReplyUnknownToAll();
    }

    /// <summary>Deletes the events covered by the given snapshot, and older snapshots. Zero deletes nothing.</summary>
    private void DeleteBefore(long snapshot)
    {
        if (snapshot == 0)
        {
            PassivateIfReady();
            return;
        }
        DeleteMessages(snapshot);
        DeleteSnapshots(new SnapshotSelectionCriteria(snapshot - 1));
    }

    private void BeginPassivation()
    {
        if (_passivation != PassivationStep.Awake)
            return;
        _passivation = PassivationStep.Told;
        Enqueue(new CompactJournal());
    }

    private void HandleCompacted()
    {
        if (_passivation == PassivationStep.Told)
            _passivation = PassivationStep.Resting;
        DeleteBefore(_snapshots.EndIdleCleanup());
    }

    private void PassivateIfReady()
    {
        if (_passivation != PassivationStep.Resting || _snapshots.IsSaving)
            return;
        _passivation = PassivationStep.Leaving;
        Context.Parent.Tell(new Passivate(new Stop()));
    }

    private void HandleSnapshotFailed(Exception cause)
    {
        _snapshots.Failed();
        Warn("failed to save a snapshot", cause);
        PassivateIfReady();
    }

    private void Warn(string what, Exception? cause)
    {
        if (cause is not null)
            Log.Warning("directory {0}: {1}: {2}", _id, what, cause.Message);
    }

    /// <summary>Returns a page key below 2^62 that is far from the keys of any other activation.</summary>
    private static ulong FirstPageKey(OpSource ops) =>
        BitConverter.ToUInt64(ops.Next().Client.ToByteArray(), 8) >> 2 & ~0xffffffUL;

    private Facts Facts => _dependencies.ReadFacts(_deletion);
}
