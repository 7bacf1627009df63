namespace Eos.Kernel;

/// <summary>
/// Provides timers and threads to code outside of actors. A simulation runs whole nodes and mounts on one thread, and
/// sets its own time for that thread, which <see cref="BootClock"/> and <see cref="SystemClock"/> then show too.
/// </summary>
internal static class Ambient
{
    /// <summary>The time of the simulation that runs on this thread, or null if there is none.</summary>
    [field: ThreadStatic]
    public static TimeProvider? SimulatedTime { get; set; }

    public static TimeProvider Time => SimulatedTime ?? TimeProvider.System;

    public static Task DelayAsync(TimeSpan time) => Task.Delay(time, Time);

    /// <summary>Runs a call that may block on another thread. In a simulation, nothing blocks.</summary>
    public static Task<T> RunBlockingAsync<T>(Func<T> call) =>
        SimulatedTime is null ? Task.Run(call) : Task.FromResult(call());

    /// <inheritdoc cref="RunBlockingAsync{T}"/>
    public static Task RunBlockingAsync(Action call) =>
        RunBlockingAsync(() =>
        {
            call();
            return true;
        });
}
