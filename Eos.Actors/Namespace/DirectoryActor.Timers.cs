using Akka.Actor;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <remarks>This part handles background work. Timers run only while work is pending.</remarks>
public sealed partial class DirectoryActor
{
    private Instant? _reportsDue;
    private Instant _memoryReported = Instant.Epoch;
    private bool _awaitsQuiet;

    /// <summary>A timer message for detecting that the journal has not grown beyond this sequence number.</summary>
    private sealed record Quiet(long SequenceNr) : INoSerializationVerificationNeeded;

    private void StartTimers()
    {
        StartReportTimer();
        var hasOrders = !_state.Opens.IsEmpty || !_state.Unlinked.IsEmpty || !_state.Prepared.IsEmpty;
        var facts = Facts;
        if (
            !Timers.IsTimerActive("tick")
            && (hasOrders || !_state.Locked.IsEmpty || OpenRules.HasBookingsBelow(_state, facts))
        )
            Timers.StartSingleTimer(
                "tick",
                new Tick(),
                OpenRules.TimeToNextIdle(_state, facts, _parts.Settings.TickInterval)
            );
        if (
            !_state.Kept.IsEmpty
            && !Timers.IsTimerActive("kept")
            && _state.Kept.Any(kept => kept.Value > facts.Now || _state.UnlinkedOf(kept.Key).IsEmpty)
        )
            Timers.StartSingleTimer("kept", new Tick(), OpenStateRules.Grace);

        var hasLeaving = !_state.Outbox.IsEmpty || !_state.Moves.IsEmpty;
        if (hasLeaving && !Timers.IsTimerActive("handovers"))
            Timers.StartSingleTimer("handovers", new RepeatHandovers(), _parts.Settings.HandoverInterval);
    }

    /// <summary>Schedules the next totals tick, unless an earlier one is already scheduled.</summary>
    private void StartReportTimer()
    {
        var now = _parts.Clock.Now;
        if (TotalsRules.TimeToNextTick(_reports, _state, _parts.Settings.Totals, now) is not { } wait)
            return;
        if (_reportsDue is { } due && due <= now + wait)
            return;
        _reportsDue = now + wait;
        Timers.StartSingleTimer("totals", new TotalsTick(), wait);
    }

    private void StartRestTimer()
    {
        if (_awaitsQuiet || _parts.Settings.RestAfter is not { } wait)
            return;
        _awaitsQuiet = true;
        Timers.StartSingleTimer("rest", new Quiet(LastSequenceNr), wait);
    }

    private void HandleQuiet(Quiet quiet)
    {
        _awaitsQuiet = false;
        if (quiet.SequenceNr != LastSequenceNr)
            StartRestTimer();
        else if (_snapshots.IsUntidy)
            Enqueue(new Rest());
    }

    /// <summary>Reports the directory's memory use, at most once per interval.</summary>
    private void ReportMemory()
    {
        var now = _parts.Clock.Now;
        if (
            _sleep != SleepStep.Awake
            || _parts.Memory.Keeper.IsNobody()
            || now - _memoryReported < _parts.Memory.Interval
        )
            return;
        _memoryReported = now;
        _parts.Memory.Keeper.Tell(new DirectoryMemory.Uses(_state.Bytes));
    }
}
