using Akka.Actor;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <remarks>This part handles background work. Timers run only while work is pending.</remarks>
public sealed partial class DirectoryActor
{
    private Instant? _reportsDue;
    private Instant _memoryReported = Instant.Epoch;
    private bool _isIdleTimerRunning;

    /// <summary>A timer message for detecting that the journal has not grown beyond this sequence number.</summary>
    private sealed record IdleCheck(long SequenceNr) : INoSerializationVerificationNeeded;

    private void StartTimers()
    {
        StartReportTimer();
        var hasOrders =
            !_state.Opens.IsEmpty || !_state.Unlinked.IsEmpty || !_state.Prepared.IsEmpty || _state.Life == Life.Sealed;
        var facts = Facts;
        if (
            !Timers.IsTimerActive("tick") && (hasOrders || !_state.Locked.IsEmpty || OpenRules.HasBookingsBelow(_state))
        )
            Timers.StartSingleTimer(
                "tick",
                new Tick(),
                OpenRules.TimeToNextIdle(_state, facts, _dependencies.Settings.TickInterval)
            );
        if (
            !_state.Kept.IsEmpty
            && !Timers.IsTimerActive("kept")
            && _state.Kept.Any(kept => kept.Value > facts.Now || _state.UnlinkedOf(kept.Key).IsEmpty)
        )
            Timers.StartSingleTimer("kept", new Tick(), OpenStateRules.Grace);

        var hasLeaving = !_state.Outbox.IsEmpty || !_state.Moves.IsEmpty;
        if (hasLeaving && !Timers.IsTimerActive("handovers"))
            Timers.StartSingleTimer("handovers", new RepeatHandovers(), _dependencies.Settings.HandoverInterval);
    }

    /// <summary>Schedules the next totals tick, unless an earlier one is already scheduled.</summary>
    private void StartReportTimer()
    {
        var now = _dependencies.Clock.Now;
        if (TotalsRules.TimeToNextTick(_reports, _state, _dependencies.Settings.Totals, now) is not { } wait)
            return;
        if (_reportsDue is { } due && due <= now + wait)
            return;
        _reportsDue = now + wait;
        Timers.StartSingleTimer("totals", new TotalsTick(), wait);
    }

    private void StartIdleTimer()
    {
        if (_isIdleTimerRunning || _dependencies.Settings.RestAfter is not { } wait)
            return;
        _isIdleTimerRunning = true;
        Timers.StartSingleTimer("rest", new IdleCheck(LastSequenceNr), wait);
    }

    private void HandleIdleCheck(IdleCheck quiet)
    {
        _isIdleTimerRunning = false;
        if (quiet.SequenceNr != LastSequenceNr)
            StartIdleTimer();
        else if (_snapshots.NeedsCleanup)
            Enqueue(new CompactJournal());
    }

    /// <summary>Reports the directory's memory use, at most once per interval.</summary>
    private void ReportMemory()
    {
        var now = _dependencies.Clock.Now;
        if (
            _passivation != PassivationStep.Awake
            || _dependencies.Memory.Keeper.IsNobody()
            || now - _memoryReported < _dependencies.Memory.Interval
        )
            return;
        _memoryReported = now;
        _dependencies.Memory.Keeper.Tell(new DirectoryMemory.Uses(_state.Bytes));
    }
}
