namespace Eos.Kernel;

/// <summary>Pauses work that runs outside an actor, and so has no timers.</summary>
internal static class RealTime
{
    public static Task DelayAsync(TimeSpan time, CancellationToken cancel) => Task.Delay(time, cancel);
}
