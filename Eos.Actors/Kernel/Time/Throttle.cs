using System.Diagnostics;

namespace Eos.Kernel;

/// <summary>
/// Throttles background work on a disk while users are active. Each pause is a multiple of the time that the work took,
/// so a slow or busy disk gets longer pauses. Thread-safe.
/// </summary>
internal sealed class Throttle
{
    /// <summary>The ratio of pause to work, which limits all background work to a quarter of the time.</summary>
    private const int PauseFactor = 3;

    /// <summary>How long user activity counts as current. It exceeds the interval at which transfers report.</summary>
    private static readonly TimeSpan UserActivityWindow = TimeSpan.FromSeconds(1.5);

    /// <summary>The min work time before a pause, since timers cannot measure shorter pauses.</summary>
    private static readonly TimeSpan MinWork = TimeSpan.FromMilliseconds(1);

    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(2);

    private readonly long _created = Now;
    private readonly Lock _lock = new();
    private long _lastUser;

    /// <summary>The time at which the latest pause ends, relative to <see cref="_created"/>.</summary>
    private TimeSpan _pauseEnd;

    public bool HasUsers =>
        Volatile.Read(ref _lastUser) is var last and not 0 && Stopwatch.GetElapsedTime(last) < UserActivityWindow;

    /// <summary>The current timestamp, for <see cref="YieldAsync"/>.</summary>
    public static long Now => Stopwatch.GetTimestamp();

    public void RecordUserActivity() => Volatile.Write(ref _lastUser, Now);

    /// <summary>Whether <see cref="YieldAsync"/> would pause now.</summary>
    public bool IsDue(long since) => HasUsers && Stopwatch.GetElapsedTime(since) >= MinWork;

    /// <summary>Pauses in proportion to the work done since a timestamp, if users are active.</summary>
    /// <returns>The timestamp to pass to the next call.</returns>
    public async ValueTask<long> YieldAsync(long since, CancellationToken cancel)
    {
        var worked = Stopwatch.GetElapsedTime(since);
        if (worked < MinWork)
            return since;

        if (HasUsers)
            await Task.Delay(PauseAfter(worked, Stopwatch.GetElapsedTime(_created)), cancel).ConfigureAwait(false);
        return Now;
    }

    /// <summary>Returns the length of a pause. It ends after all earlier pauses, so that workers take turns.</summary>
    public TimeSpan PauseAfter(TimeSpan worked, TimeSpan now)
    {
        lock (_lock)
        {
            var began = now - worked;
            var free = (_pauseEnd > began ? _pauseEnd : began) + (worked * (PauseFactor + 1));
            _pauseEnd = free < now + MaxPause ? free : now + MaxPause;
            return _pauseEnd - now;
        }
    }
}
