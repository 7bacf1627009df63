namespace Eos.Fst;

/// <summary>Tracks a disk's running calls, and measures what they cost. Not thread-safe.</summary>
internal sealed class DiskTiming
{
    /// <summary>The number of recent calls that dominate an average.</summary>
    private const int AverageWindow = 16;

    private const int LateFactor = 3;

    private static readonly TimeSpan SlowCost = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan MinHedgeDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxHedgeDelay = TimeSpan.FromSeconds(5);

    /// <summary>The max cost of one call, so that a class does not pay for the time that its disk hung.</summary>
    private static readonly TimeSpan MaxCost = TimeSpan.FromSeconds(2);

    private readonly List<DiskCall> _running = [];
    private DiskActivity _totals;

    /// <summary>When a call last ended, or the idle disk last became busy.</summary>
    private TimeSpan _lastProgress;
    private TimeSpan _unchargedTime;
    private TimeSpan _averageCost;
    private TimeSpan _averageResponse;

    /// <summary>The running calls, oldest first.</summary>
    public IReadOnlyList<DiskCall> Running => _running;

    /// <summary>Whether recent calls took milliseconds each, as on a hard disk.</summary>
    public bool IsSlow => _averageCost > SlowCost;

    public void Start(DiskCall call, TimeSpan now)
    {
        if (_running.Count == 0)
            _lastProgress = now;
        call.StartedAt = now;
        _running.Add(call);
    }

    /// <summary>
    /// Returns the call's cost. Concurrent calls wait for each other inside the disk, so a call pays only for busy time
    /// that no other call has paid for.
    /// </summary>
    public TimeSpan End(DiskCall call, bool hasFailed, TimeSpan now)
    {
        var duration = now - call.StartedAt;
        var busy = now - _lastProgress;
        _lastProgress = now;
        _running.Remove(call);
        _totals = _totals with
        {
            Calls = _totals.Calls + 1,
            Errors = _totals.Errors + (hasFailed ? 1UL : 0),
            CallTime = _totals.CallTime + duration,
            BusyTime = _totals.BusyTime + busy,
        };

        _unchargedTime = Min(_unchargedTime + busy, MaxCost);
        var cost = Min(duration, _unchargedTime);
        _unchargedTime = _running.Count == 0 ? TimeSpan.Zero : _unchargedTime - cost;
        _averageCost += (cost - _averageCost) / AverageWindow;
        if (call.Caller.Uid is not null)
            _averageResponse += (Min(now - call.QueuedAt, MaxHedgeDelay) - _averageResponse) / AverageWindow;
        return cost;
    }

    /// <summary>Returns the time after which a client's read is late: at once if the disk makes no progress.</summary>
    public TimeSpan HedgeDelay(TimeSpan now)
    {
        var delay = Min(MinHedgeDelay + (_averageResponse * LateFactor), MaxHedgeDelay);
        return BusyWithoutProgress(now) > delay ? TimeSpan.Zero : delay;
    }

    public DiskActivity Activity(TimeSpan now) =>
        _totals with
        {
            BusyTime = _totals.BusyTime + BusyWithoutProgress(now),
            Running = _running.Count,
            OldestCall = _running.Count == 0 ? TimeSpan.Zero : now - _running[0].StartedAt,
        };

    private TimeSpan BusyWithoutProgress(TimeSpan now) => _running.Count == 0 ? TimeSpan.Zero : now - _lastProgress;

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;
}
