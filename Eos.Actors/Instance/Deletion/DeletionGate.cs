using System.Runtime.CompilerServices;
using Akka.Actor;
using Eos.Kernel;

namespace Eos.Instance;

/// <summary>Gates automatic deletion on a node. It stays open if nothing controls it. Thread-safe.</summary>
internal sealed class DeletionGate
{
    private static readonly ConditionalWeakTable<ActorSystem, DeletionGate> All = [];

    private volatile State _state = new(DeletionPause.None, null, TimeSpan.Zero);

    public static DeletionGate Of(ActorSystem system) => All.GetOrCreateValue(system);

    /// <summary>Closes the gate until the first <see cref="Set"/>.</summary>
    public void CloseForStart() => _state = new(new DeletionPause { IsStarting = true }, null, TimeSpan.Zero);

    /// <param name="ownClock">The record that this node's clock is compared with until the next call.</param>
    public void Set(DeletionPause pause, ClockRecord? ownClock, TimeSpan maxClockError) =>
        _state = new(pause, ownClock, maxClockError);

    /// <summary>Pauses expiry if the clock jumps from now on. For nodes that cannot read the stored pause.</summary>
    public void WatchOwnClock(Instant now, TimeSpan maxClockError)
    {
        var (boot, bootTime, time) = ClockReading.At(now);
        Set(DeletionPause.None, new("", boot, bootTime, time), maxClockError);
    }

    /// <summary>Returns the current pause, including a jump of this node's clock that is not recorded yet.</summary>
    /// <param name="now">The time that the caller has just read and will base its decision on.</param>
    public DeletionPause PauseAt(Instant now)
    {
        var (pause, own, maxError) = _state;
        if (own is not { Jump: 0 })
            return pause;

        var jump = ClockReading.At(now).BootTime - own.BootTime;
        return Math.Abs(jump) > maxError.TotalSeconds ? pause.WithWrongClock(own with { Jump = jump }) : pause;
    }

    /// <inheritdoc cref="DeletionPause.ExpiryTime"/>
    public Instant ExpiryTime(Instant now) => PauseAt(now).ExpiryTime(now);

    private sealed record State(DeletionPause Pause, ClockRecord? OwnClock, TimeSpan MaxClockError);
}
