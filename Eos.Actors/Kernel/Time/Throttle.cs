using System.Diagnostics;

namespace Eos.Kernel;

/// <summary>
/// Lets background work use what users leave of a disk. While users are there, it pauses for a multiple of the time
/// that its own work took, so a slow or busy disk gets longer pauses. Safe for concurrent use.
/// </summary>
internal sealed class Throttle
{
    /// <summary>With users, all background work together takes a quarter of the time.</summary>
    private const int PauseFactor = 3;

    /// <summary>Longer than the time between two notes of a transfer that goes on.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromSeconds(1.5);

    /// <summary>Timers can't keep shorter pauses.</summary>
    private static readonly TimeSpan LeastWork = TimeSpan.FromMilliseconds(1);

    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

    private readonly long _created = Now;
    private readonly Lock _lock = new();
    private long _lastUser;

    /// <summary>When the last of the pauses ends, counted from <see cref="_created"/>.</summary>
    private TimeSpan _free;

    public bool HasUsers =>
        Volatile.Read(ref _lastUser) is var last and not 0 && Stopwatch.GetElapsedTime(last) < Remembered;

    /// <summary>A moment to give to <see cref="YieldAsync"/>.</summary>
    public static long Now => Stopwatch.GetTimestamp();

    public void NoteUser() => Volatile.Write(ref _lastUser, Now);

    /// <summary>Whether <see cref="YieldAsync"/> would pause now.</summary>
    public bool IsDue(long since) => HasUsers && Stopwatch.GetElapsedTime(since) >= LeastWork;

    /// <summary>Pauses for the work that was done since a moment, if users are there.</summary>
    /// <returns>The moment from which work counts for the next pause.</returns>
    public async ValueTask<long> YieldAsync(long since, CancellationToken cancel)
    {
        var worked = Stopwatch.GetElapsedTime(since);
        if (worked < LeastWork)
            return since;

        if (HasUsers)
            await Task.Delay(PauseAfter(worked, Stopwatch.GetElapsedTime(_created)), cancel).ConfigureAwait(false);
        return Now;
    }

    /// <summary>Each pause ends after those that have begun before it, so that workers take turns.</summary>
    public TimeSpan PauseAfter(TimeSpan worked, TimeSpan now)
    {
        lock (_lock)
        {
            var began = now - worked;
            var free = (_free > began ? _free : began) + (worked * (PauseFactor + 1));
            _free = free < now + LongestPause ? free : now + LongestPause;
            return _free - now;
        }
    }
}
