using Akka.Actor;
using Eos.Api;
using Eos.Journal;
using Eos.Kernel;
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

    /// <summary>The senders whose events are being persisted, each with the reply to send on failure.</summary>
    private readonly Queue<(IActorRef Asker, object? Unknown)> _unstored = new();

    /// <summary>Holds the result of processing one message.</summary>
    /// <param name="Stored">The events as they are passed to the journal.</param>
    private sealed record Turn(Decision Decision, PendingReports Reports, List<object> Stored, DirectoryState After)
    {
        /// <summary>Whether the turn changes the <c>stat</c> result of the directory or an entry.</summary>
        public bool IsVisible { get; init; }

        /// <summary>Whether the reply acknowledges no change that a lease could hide.</summary>
        public bool IsQuery { get; init; }

        /// <summary>Whether the directory compacts its journal after this turn.</summary>
        public bool IsCompaction { get; init; }

        /// <summary>Whether the resulting state has opens that are not persisted yet.</summary>
        public bool HasUnstoredOpens { get; init; }
    }

    private sealed record CompactJournal;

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
        Turn turn;
        try
        {
            if (!_pager.Try(() => Decide(message), out turn!))
                return false;
        }
        catch (NumbersAwayException)
        {
            DeferUntilIndexed(message, asker);
            return true;
        }

        _state = turn.After;
        _reports = turn.Reports;
        if (message is TotalsTick)
            _reportsDue = null;
        if (message is Condense)
            _snapshots.RequestSnapshot();
        _unstored.Enqueue((asker, UnknownOf(message)));
        var stored = _opens.Take(message, turn.Decision, turn.Stored);
        Store(stored);
        DeferAsync(turn with { Stored = stored, HasUnstoredOpens = _opens.HasBufferedEvents }, HandleStored);
        _pager.EvictUnusedPages();
        return true;
    }

    private void Store(List<object> events)
    {
        if (events.Count > 0)
            PersistAllAsync(events, _ => { });
    }

    /// <summary>Computes the result of a message without side effects, so that it can be retried.</summary>
    private Turn Decide(object message)
    {
        var state = _state;
        var (reports, decided) = Decide(state, message);
        decided = TreeRules.Guard(state, message, decided, _dependencies.View, Facts);
        decided = TreeSnapshotGuard.Check(state, message, decided, _dependencies.View, Facts);
        var decision = TotalsRules.WithDueMark(state, decided, _dependencies.Clock.Now);
        (decision, var stored, state) = StoredEvents.Build(state, message, decision, _dependencies, Facts);
        return new Turn(OpenStateRules.SpareOpenFiles(decision, state, _dependencies.Clock.Now), reports, stored, state)
        {
            IsCompaction = message is CompactJournal or Condense,
            IsQuery = message is IQuery or OpenStateProtocol.Hold { Kind: not (HoldKind.Delegate or HoldKind.Reserve) },
            IsVisible =
                stored.Count > 0
                && (
                    !OpenStateRules.CanDefer(decided.Events)
                    || message is OpenStateProtocol.Hold { Kind: HoldKind.Delegate or HoldKind.Reserve }
                )
                && !(
                    ReferenceEquals(state.Entries, _state.Entries)
                    && ReferenceEquals(state.Self, _state.Self)
                    && state.Life == _state.Life
                ),
        };
    }

    private (PendingReports Reports, Decision Decision) Decide(DirectoryState state, object message) =>
        message switch
        {
            TotalsProtocol.ReportTotals m => TotalsRules.HandleReport(_reports, state, m),
            TotalsProtocol.TotalsKept m => (TotalsRules.HandleKept(_reports, state, m), Decision.Nothing),
            TotalsProtocol.ReportDue => (_reports, Decision.Nothing), // Activation is enough.
            Condense m => (_reports, Decision.Answer(new Done(m.Directory, m.Op))), // The turn compacts.
            CompactJournal => (_reports, Decision.Nothing),
            TotalsTick => TotalsRules.HandleTick(
                _reports,
                state,
                _dependencies.Settings.Totals,
                _dependencies.Clock.Now
            ),
            IForDirectory m => (_reports, _opens.Decide(state, m, Facts)),
            RemovalDecided answer => (_reports, RemovalRules.HandleDecided(state, answer, Facts)),
            MoveDecided answer => (_reports, MoveRules.HandleDecided(state, answer, Facts)),
            IReply answer => (_reports, HandoverRules.HandleReply(state, answer, Facts)),
            RepeatHandovers => (_reports, HandoverRules.Repeat(state)),
            Tick => (_reports, DirectoryRules.Tick(state, Facts, _ops.Next())),
            _ => throw new InvalidOperationException($"unhandled message {message.GetType().Name}"),
        };

    /// <summary>Completes a turn once its events and all earlier events are persisted.</summary>
    private void HandleStored(Turn turn)
    {
        var (asker, unknown) = _unstored.Dequeue();
        var decision = turn.Decision;
        _dependencies.Awake.Publish(_id, Self, turn.After);
        if (turn.IsVisible)
            _recall = _dependencies.Changed(_id);
        if (decision.Until is { } handover)
            ReplyAfterHandover(handover, asker, decision.Reply, unknown);
        else
            SendReply(asker, decision.Reply, unknown, turn.IsQuery);
        foreach (var effect in decision.Effects)
            RunEffect(effect);
        if (turn.IsCompaction)
            _snapshots.BeginIdleCleanup(turn.After);
        if (!turn.HasUnstoredOpens)
            _snapshots.Stored(turn.Stored.Count, turn.After, LastSequenceNr);
        if (turn.IsCompaction)
            HandleCompacted();
        else if (turn.Stored.Count > 0)
            StartIdleTimer();
    }
}
