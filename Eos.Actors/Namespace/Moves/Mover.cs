using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using Eos.Journal;
using Eos.Kernel;
using static Eos.Namespace.MoverProtocol;

namespace Eos.Namespace;

/// <summary>
/// Moves directories between parents, one at a time. The cluster has a single instance, the sharded entity
/// <c>mover</c>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Mover : ReceivePersistentActor, IWithTimers
{
    /// <summary>The shard type, entity id and persistence id. Must never change.</summary>
    public const string Name = "mover";

    private const long SnapshotEvery = 100;

    private readonly IActorRef _directories;
    private readonly TimeSpan _retryInterval;
    private readonly OpSource _ops = OpSource.Fresh();
    private readonly Queue<MoveDirectory> _waiting = new();
    private readonly Dictionary<OpId, IActorRef> _senders = [];
    private MoverState _state = MoverState.Idle;
    private MoverRules? _rules;
    private IEnumerator<MoverQuestion>? _steps;

    /// <param name="retry">The interval after which an unanswered request is resent.</param>
    public Mover(IActorRef directories, TimeSpan retry)
    {
        _directories = directories;
        _retryInterval = retry;
        var plugins = PersistencePlugins.Find(Context.System);
        JournalPluginId = plugins.Journal;
        SnapshotPluginId = plugins.Snapshots;

        Recover<SnapshotOffer>(offer => _state = (MoverState)offer.Snapshot);
        Recover<IEvent>(e => _state = _state.Apply(e));
        Recover<RecoveryCompleted>(_ => RunMove());

        Command<MoveDirectory>(HandleMoveRequest);
        Command<DirectoryProtocol.IReply>(HandleReply);
        Command<Repeat>(_ => SendCurrentStep());
        Command<DirectoryProtocol.Stop>(stop => DeferAsync(stop, _ => Context.Stop(Self)));
        Command<SaveSnapshotSuccess>(s => DeleteMessages(s.Metadata.SequenceNr));
        Command<SaveSnapshotFailure>(f =>
            Log.Warning("failed to save a snapshot of the directory mover: {0}", f.Cause.Message)
        );
        Command<DeleteMessagesSuccess>(_ => { });
        Command<DeleteMessagesFailure>(f =>
            Log.Warning("failed to delete old events of the directory mover: {0}", f.Cause.Message)
        );
    }

    public override string PersistenceId => Name;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IActorRef directories, TimeSpan retry) =>
        Akka.Actor.Props.Create(() => new Mover(directories, retry));

    /// <summary>Stops the actor, because a move that was not persisted could run twice concurrently.</summary>
    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => Context.Stop(Self);

    /// <summary>Stops instead: a restart would reuse the sequence numbers of events in flight.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
        base.PreRestart(reason, message);
        Context.Stop(Self);
    }

    private void HandleMoveRequest(MoveDirectory order)
    {
        if (_state.AnswerTo(order.Call.Op) is { } earlier)
        {
            Sender.Tell(earlier);
            return;
        }
        var isNew = _state.Current?.Call.Op != order.Call.Op && !_senders.ContainsKey(order.Call.Op);
        _senders[order.Call.Op] = Sender;
        if (!isNew)
            return;
        _waiting.Enqueue(order);
        StartNextMove();
    }

    private void StartNextMove()
    {
        if (_state.Current is not null || !_waiting.TryDequeue(out var order))
            return;
        var begun = _state.Next(order);
        _state = _state.Apply(begun);
        Persist(begun, _ => RunMove());
    }

    /// <summary>Runs the current move from its first step. Completed steps return their earlier replies.</summary>
    private void RunMove()
    {
        if (_state.Current is not { } order)
            return;
        _rules = new MoverRules(order, _ops.Next);
        _steps = _rules.Run().GetEnumerator();
        RunNextStep();
    }

    private void RunNextStep()
    {
        if (_steps!.MoveNext())
        {
            SendCurrentStep();
            return;
        }

        Timers.Cancel("repeat");
        _steps.Dispose();
        _steps = null;
        StoreEnd(_rules!.End);
    }

    private void StoreEnd(MoveEnded end)
    {
        _state = _state.Apply(end);
        Persist(end, _ =>
        {
            if (_senders.Remove(end.Op, out var asker))
                asker.Tell(MoverState.ReplyOf(end));
            if (LastSequenceNr % SnapshotEvery == 0)
                SaveSnapshot(_state);
            StartNextMove();
        });
    }

    private void SendCurrentStep()
    {
        if (_steps?.Current is not { } question)
            return;
        _directories.Tell(question.Message);
        Timers.StartSingleTimer("repeat", new Repeat(), _retryInterval);
    }

    /// <summary>Continues the move with a reply. <c>Unknown</c> is ignored, so that the request is resent.</summary>
    private void HandleReply(DirectoryProtocol.IReply reply)
    {
        if (_steps?.Current is not { Answer: null } question || reply is DirectoryProtocol.Unknown)
            return;
        if (reply.Directory != question.Message.Directory || reply.Op != question.Op)
            return;
        question.Answer = reply;
        RunNextStep();
    }

    /// <summary>A local timer message that resends the unanswered request.</summary>
    private sealed record Repeat;
}
