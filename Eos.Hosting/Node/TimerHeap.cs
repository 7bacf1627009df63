using Akka.Actor;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>
/// The pending timers of a <see cref="TicklessScheduler"/>, in the order in which they fire. Due times are rounded up
/// to a grid, so that timers share wake-ups. This class is not thread-safe.
/// </summary>
/// <param name="resolution">The grid spacing for short timers.</param>
internal sealed class TimerHeap(TimeSpan resolution)
{
    internal const int MinCountToPurge = 1024;

    private const int CoarseSteps = 5;

    /// <summary>The min delay, in coarse steps, that uses the coarse grid. Rounding then adds at most 10%.</summary>
    private const int MinStepsOfLongTimer = 10;

    private readonly PriorityQueue<Entry, (TimeSpan FiresAt, long Sequence)> _entries = new();
    private readonly TimeSpan _coarse = resolution * CoarseSteps;
    private long _sequence;
    private int _countToPurge = MinCountToPurge;

    /// <summary>The number of timers, including canceled ones that have not been removed yet.</summary>
    public int Count => _entries.Count;

    /// <summary>Adds a timer, and returns the time at which it first fires.</summary>
    public TimeSpan Add(Entry entry, TimeSpan now, TimeSpan delay)
    {
        if (_entries.Count >= _countToPurge)
            RemoveCanceled();

        entry.Due = now + delay;
        return Enqueue(entry, IsLong(delay) ? _coarse : resolution);
    }

    /// <summary>Adds a periodic timer again after it has fired. Periods that were missed are skipped.</summary>
    public void Repeat(Entry entry, TimeSpan now)
    {
        var interval = entry.Interval;
        var missed = (now - entry.Due).Ticks / interval.Ticks;
        entry.Due = PollGrid.Align(entry.Due + TimeSpan.FromTicks((missed + 1) * interval.Ticks), interval, now);

        // An interval that is a multiple of the coarse step stays exact on the coarse grid. Only its phase shifts.
        var isCoarse = IsLong(interval) || interval.Ticks % _coarse.Ticks == 0;
        Enqueue(entry, isCoarse ? _coarse : resolution);
    }

    /// <summary>Returns the time at which the next timer fires, or null if there is none.</summary>
    public TimeSpan? FindNextTime()
    {
        while (_entries.TryPeek(out var entry, out var order))
        {
            if (!entry.IsCanceled)
                return order.FiresAt;
            _entries.Dequeue();
        }

        return null;
    }

    /// <summary>Removes and returns the first timer that fires by the given time, or null if there is none.</summary>
    public Entry? TakeDue(TimeSpan now) => FindNextTime() <= now ? _entries.Dequeue() : null;

    private bool IsLong(TimeSpan time) => time >= _coarse * MinStepsOfLongTimer;

    private TimeSpan Enqueue(Entry entry, TimeSpan grid)
    {
        var firesAt = TimeSpan.FromTicks((entry.Due.Ticks + grid.Ticks - 1) / grid.Ticks * grid.Ticks);
        _entries.Enqueue(entry, (firesAt, _sequence++));
        return firesAt;
    }

    /// <summary>Purges canceled timers whenever the heap has doubled. Most timeouts are canceled early.</summary>
    private void RemoveCanceled()
    {
        var pending = _entries.UnorderedItems.Where(item => !item.Element.IsCanceled).ToList();
        _entries.Clear();
        _entries.EnqueueRange(pending);
        _countToPurge = Math.Max(MinCountToPurge, 2 * pending.Count);
    }

    /// <param name="interval">The period of the timer, or zero if it fires only once.</param>
    internal sealed class Entry(Action action, TimeSpan interval, ICancelable? cancelable)
    {
        public Action Action => action;

        public TimeSpan Interval => interval;

        public bool IsCanceled => cancelable is { IsCancellationRequested: true };

        /// <summary>The due time before rounding, so that rounding does not accumulate over the periods.</summary>
        public TimeSpan Due { get; set; }
    }
}
