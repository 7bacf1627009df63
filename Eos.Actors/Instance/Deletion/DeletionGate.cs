using System.Runtime.CompilerServices;
using Akka.Actor;
using Eos.Kernel;

namespace Eos.Instance;

/// <summary>
/// What everything on a node asks before it deletes by itself. It is open on a node that nothing watches. Thread-safe.
/// </summary>
internal sealed class DeletionGate
{
    private static readonly ConditionalWeakTable<ActorSystem, DeletionGate> All = [];

    private volatile State _state = new(DeletionPause.None, null, TimeSpan.Zero);

    public static DeletionGate Of(ActorSystem system) => All.GetOrCreateValue(system);

    /// <summary>Closes the gate until the first <see cref="Set"/>.</summary>
    public void CloseForStart() => _state = new(new DeletionPause { IsStarting = true }, null, TimeSpan.Zero);

    /// <param name="ownClock">What this node's clock is compared with until the next call.</param>
    public void Set(DeletionPause pause, ClockRecord? ownClock, TimeSpan maxClockError) =>
        _state = new(pause, ownClock, maxClockError);

    /// <summary>The pause now. It includes a jump of this node's clock that is not recorded yet.</summary>
    /// <param name="now">The time that the caller has just read, and will decide by.</param>
    public DeletionPause PauseAt(Instant now)
    {
        var (pause, own, maxError) = _state;
        if (own is not { Jump: 0 })
            return pause;

        var jump = ClockReading.At(now).BootTime - own.BootTime;
        return Math.Abs(jump) > maxError.TotalSeconds
            ? pause with
            {
                WrongClocks = pause.WrongClocks.Add(own with { Jump = jump }),
            }
            : pause;
    }

    /// <inheritdoc cref="DeletionPause.ExpiryTime"/>
    public Instant ExpiryTime(Instant now) => PauseAt(now).ExpiryTime(now);

    private sealed record State(DeletionPause Pause, ClockRecord? OwnClock, TimeSpan MaxClockError);
}
