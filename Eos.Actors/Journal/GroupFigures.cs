using System.ComponentModel;

namespace Eos.Journal;

/// <summary>
/// Collects statistics on a node's requests to the metadata store. Only the sending actor writes them, using its own
/// clock. Any thread can read them, but may see slightly stale values.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GroupFigures
{
    private const int Minutes = 6;
    private readonly long[] _minutes = new long[Minutes];
    private readonly long[] _peaks = new long[Minutes];
    private long _pending;
    private long _maxPending;
    private long _count;
    private long _sum;
    private long _minTicks = long.MaxValue;
    private long _maxTicks;

    /// <summary>
    /// A snapshot of the statistics. Times are round-trip times, and the peaks are the maxima over the last one, two
    /// and five minutes.
    /// </summary>
    public readonly record struct Reading(
        long Pending,
        long MostPending,
        TimeSpan Least,
        TimeSpan Mean,
        TimeSpan Longest,
        TimeSpan Peak1,
        TimeSpan Peak2,
        TimeSpan Peak5
    );

    internal void Began() =>
        Volatile.Write(ref _maxPending, Math.Max(_maxPending, Interlocked.Increment(ref _pending)));

    internal void Ended(TimeSpan took, TimeSpan now)
    {
        Interlocked.Decrement(ref _pending);
        var ticks = took.Ticks;
        var minute = (long)now.TotalMinutes;
        var slot = minute % Minutes;
        Volatile.Write(ref _peaks[slot], _minutes[slot] == minute ? Math.Max(_peaks[slot], ticks) : ticks);
        Volatile.Write(ref _minutes[slot], minute);
        Volatile.Write(ref _sum, _sum + ticks);
        Volatile.Write(ref _minTicks, Math.Min(_minTicks, ticks));
        Volatile.Write(ref _maxTicks, Math.Max(_maxTicks, ticks));
        Volatile.Write(ref _count, _count + 1);
    }

    public Reading Read(TimeSpan now)
    {
        var count = Volatile.Read(ref _count);
        return count == 0
            ? new Reading(
                Volatile.Read(ref _pending),
                Volatile.Read(ref _maxPending),
                default,
                default,
                default,
                default,
                default,
                default
            )
            : new Reading(
                Volatile.Read(ref _pending),
                Volatile.Read(ref _maxPending),
                new TimeSpan(Volatile.Read(ref _minTicks)),
                new TimeSpan(Volatile.Read(ref _sum) / count),
                new TimeSpan(Volatile.Read(ref _maxTicks)),
                Peak(now, 1),
                Peak(now, 2),
                Peak(now, 5)
            );
    }

    /// <summary>Returns the max round-trip time in the current minute and the given minutes before it.</summary>
    private TimeSpan Peak(TimeSpan now, int minutes)
    {
        var first = (long)now.TotalMinutes - minutes;
        var longest = 0L;
        for (var slot = 0; slot < Minutes; slot++)
            if (Volatile.Read(ref _minutes[slot]) >= first)
                longest = Math.Max(longest, Volatile.Read(ref _peaks[slot]));
        return new TimeSpan(longest);
    }
}
