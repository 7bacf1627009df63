using Akka.Actor;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <remarks>
/// Messages have their turns in the order in which they came:
/// <code>
///   waiting --decide, apply--> unstored --journal--> answered, effects carried out
/// </code>
/// A turn that needs pages that are not in memory waits for them, and all behind it wait for it.
/// </remarks>
public sealed partial class DirectoryActor
{
    /// <summary>The replayed events that have not been applied to the state yet, during recovery.</summary>
    private readonly Queue<IEvent> _replayed = new();

    private readonly Queue<(object Message, IActorRef Asker)> _waiting = new();

    /// <summary>The messages whose events, or those of earlier messages, are being persisted.</summary>
    private readonly Queue<(object Message, IActorRef Asker)> _unstored = new();

    /// <summary>A turn that waits for the journal.</summary>
    /// <param name="Written">The number of events that it has written, including buffered ones.</param>
    /// <param name="HasBufferedOpens">Whether the resulting state has opens that are not persisted yet.</param>
    private sealed record PendingTurn(Turn Turn, int Written, bool IsVisible, bool HasBufferedOpens);

    private void Enqueue(object message)
    {
        _waiting.Enqueue((message, Sender));
        if (_waiting.Count == 1)
            RunTurns();
        else if (message is not Stop)
            _pager.Prefetch(() => Decide(message));
    }

    private void RunTurns()
    {
        if (!ApplyReplayed())
            return;
        while (_waiting.TryPeek(out var next) && TryTurn(next.Message, next.Asker))
            _waiting.Dequeue();
        StartTimers();
        ReportMemory();
    }

    /// <summary>Applies the replayed events. Returns false if the next event needs pages that are not loaded.</summary>
    private bool ApplyReplayed()
    {
        while (_replayed.TryPeek(out var e))
        {
            if (!_pager.Try(() => _state.Apply(e), out var next))
                return false;
            _state = next;
            _replayed.Dequeue();
            _snapshots.Replayed();
        }
        return true;
    }

    /// <summary>Prefetches the pages of all queued events. Any other pages are read on demand.</summary>
    private void FetchPagesOfReplayed()
    {
        var touched = _replayed.Select(e => e.TouchedIn(_state)).ToList();
        var entries = touched.SelectMany(t => t.Names).Select(_state.Entries.PageFor);
        var detached = touched
            .SelectMany(t => t.Detached)
            .Select(DirectoryState.DetachedKey)
            .Select(_state.Detached.PageFor);
        _pager.Fetch(entries.OfType<EntryPage>());
        _pager.Fetch(detached.OfType<EntryPage>());
    }

    /// <summary>Processes a message. Returns false if it needs pages that are not loaded.</summary>
    private bool TryTurn(object message, IActorRef asker)
    {
        if (message is Stop)
        {
            Store(_opens.TakeAll([]));
            DeferAsync(message, _ =>
            {
                SendQueuedDrops();
                Context.Stop(Self);
            });
            return true;
        }
        Turn? turn;
        try
        {
            if (!_pager.Try(() => Admit(message, asker), out turn))
                return false;
        }
        catch (NumbersAwayException)
        {
            DeferUntilIndexed(message, asker);
            return true;
        }

        if (turn is null)
            return true;
        var isVisible = turn.IsVisibleChangeOf(_state);
        _state = turn.After;
        _reports = turn.Reports;
        if (message is TotalsTick)
            _reportsDue = null;
        if (message is Condense)
            _snapshots.RequestSnapshot();
        _unstored.Enqueue((message, asker));
        var stored = _opens.TakeEventsToStore(turn);
        Store(stored);
        DeferAsync(new PendingTurn(turn, stored.Count, isVisible, _opens.HasBufferedEvents), HandleStored);
        _pager.EvictUnusedPages();
        return true;
    }

    private void Store(List<object> events)
    {
        if (events.Count > 0)
            PersistAllAsync(events, _ => { });
    }

    /// <summary>Returns the message's turn, or null if it has been set aside until a recall ends.</summary>
    private Turn? Admit(object message, IActorRef asker) =>
        _names is null ? Decide(message) : _names.Admit(_state, _reports, Decide(message), message, asker);

    private Turn Decide(object message) =>
        DirectoryTurn.Run(
            _state,
            TimedCommand.Unwrap(message),
            new TurnContext(Facts, _reports, _opens, _dependencies.View, _ops.Next(), _dependencies.KeepsRows)
        );

    /// <summary>Completes a turn once its events and all earlier events are persisted.</summary>
    private void HandleStored(PendingTurn pending)
    {
        var (message, asker) = _unstored.Dequeue();
        var unknown = UnansweredRequests.UnknownOf(message);
        var turn = pending.Turn;
        var decision = turn.Decision;
        _dependencies.Awake.Publish(_id, Self, turn.After);
        if (pending.IsVisible)
            _recall = _dependencies.Changed(_id, turn.Author);
        if (decision.Until is { } handover)
            ReplyAfterHandover(handover, asker, decision.Reply, unknown);
        else
            SendReply(asker, _reservations.ReplyTo(turn, _dependencies), unknown, turn.IsQuery);
        foreach (var effect in decision.Effects)
            RunEffect(effect);
        if (turn.After.Life == Life.Gone && TombstoneTimer.IsNeeded(turn))
            TombstoneTimer.Start(Context.System, _dependencies.Directories(), new Condense(_id, _ops.Next()));
        if (turn.IsCompaction)
            _snapshots.BeginIdleCleanup(turn.After);
        if (!pending.HasBufferedOpens)
            _snapshots.Stored(pending.Written, turn.After, LastSequenceNr);
        if (turn.IsCompaction)
            HandleCompacted();
        else if (pending.Written > 0)
            StartIdleTimer();
    }
}
