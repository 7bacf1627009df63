using System.Diagnostics;

namespace Eos.Kernel;

/// <summary>
/// Aligns the periodic work of a process to common points in time. Polls that start together share their thread
/// wake-ups, and travel to the Raft group in one message with the renewal of the node's session.
/// </summary>
internal static class PollGrid
{
    /// <summary>Covers a timer that fires slightly early, which would otherwise fire again at once.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(10);

    /// <summary>Keeps a scheduler that rounds due times up from missing the grid point.</summary>
    private static readonly TimeSpan Lead = TimeSpan.FromMilliseconds(2);

    private static readonly TimeSpan[] Steps =
    [
        TimeSpan.FromSeconds(1),
        TimeSpan.FromMilliseconds(500),
        TimeSpan.FromMilliseconds(250),
    ];

    private static readonly long Origin = Stopwatch.GetTimestamp();

    /// <summary>The monotonic time on the grid, which starts at a different moment in each process.</summary>
    public static TimeSpan Now => Stopwatch.GetElapsedTime(Origin);

    /// <summary>
    /// Moves a due time back to the grid, so that alignment never delays a poll. The result is later than
    /// <paramref name="now"/>. An interval that is not a multiple of 250 ms is not aligned.
    /// </summary>
    public static TimeSpan Align(TimeSpan due, TimeSpan interval, TimeSpan now)
    {
        foreach (var step in Steps)
        {
            if (interval.Ticks % step.Ticks != 0)
                continue;
            var aligned = TimeSpan.FromTicks(due.Ticks - (due.Ticks % step.Ticks));
            return aligned > now ? aligned : aligned + step;
        }

        return due;
    }

    /// <summary>Returns the delay until the next poll with this interval.</summary>
    public static TimeSpan NextDelay(TimeSpan interval) => NextDelay(interval, Now);

    public static TimeSpan NextDelay(TimeSpan interval, TimeSpan now)
    {
        if (interval.Ticks % Steps[^1].Ticks != 0)
            return interval;
        var start = now + Tolerance;
        return Align(start + interval, interval, start) - now - Lead;
    }
}
