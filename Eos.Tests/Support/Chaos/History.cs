using System.Collections.Concurrent;
using System.Diagnostics;
using Eos.Tests.Support.Raft;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// Records the clients' requests to a store and the responses, timed on one clock. Each register value is written only
/// once; counter values are assigned by the store.
/// </summary>
internal sealed class History(int seed = 1)
{
    private readonly ConcurrentBag<(string Key, Call Call)> _registers = [];
    private readonly ConcurrentBag<(string Key, Call Call)> _counters = [];
    private readonly Lock _gate = new();
    private int _seed = seed;
    private long _value,
        _acknowledged,
        _unknown,
        _lastAcknowledged = Stopwatch.GetTimestamp();
    private readonly List<TimeSpan> _gaps = [];
    private (long From, long To) _longest;

    public long Acknowledged => Interlocked.Read(ref _acknowledged);

    /// <summary>The number of operations with an unknown outcome. They may have taken effect, or still may.</summary>
    public long Unknown => Interlocked.Read(ref _unknown);

    public static long Now => Stopwatch.GetTimestamp();

    /// <summary>Returns the random seed for another client.</summary>
    public int NextSeed() => Interlocked.Increment(ref _seed) & int.MaxValue;

    public long NextValue() => Interlocked.Increment(ref _value);

    public void Wrote(string key, long value, long start) => Keep(_registers, key, new Call(true, value, start, Now));

    public void Read(string key, long value, long start) => Keep(_registers, key, new Call(false, value, start, Now));

    public void Counted(string key, long value, long start) => Keep(_counters, key, new Call(true, value, start, Now));

    public void MayHaveWritten(string key, long value, long start) =>
        KeepUnknown(_registers, key, new Call(true, value, start, long.MaxValue));

    public void MayHaveCounted(string key, long start) =>
        KeepUnknown(_counters, key, new Call(true, 0, start, long.MaxValue));

    /// <summary>The periods without an acknowledged write, longest first.</summary>
    public IReadOnlyList<TimeSpan> Gaps
    {
        get
        {
            lock (_gate)
                return [.. _gaps.OrderDescending()];
        }
    }

    /// <summary>Returns the longest time without an acknowledged write since the previous call.</summary>
    public TimeSpan TakeLongestGap()
    {
        var (from, to) = TakeLongestSpan();
        return to - from;
    }

    /// <summary>Returns the start and end of the longest write outage since the previous call.</summary>
    public (DateTime From, DateTime To) TakeLongestSpan()
    {
        lock (_gate)
        {
            var (from, to) = _longest;
            _longest = default;
            return (At(from), At(to));
        }

        static DateTime At(long moment) => DateTime.UtcNow - Stopwatch.GetElapsedTime(moment);
    }

    /// <summary>
    /// Describes a linearizability violation, or returns null. Each key is checked separately (Lowe).
    /// </summary>
    public string? Fault() =>
        _registers
            .GroupBy(c => c.Key, c => c.Call)
            .Select(g => (g.Key, Fault: Linearizability.Fault([.. g])))
            .Concat(_counters.GroupBy(c => c.Key, c => c.Call).Select(g => (g.Key, Fault: CounterFault([.. g]))))
            .Where(f => f.Fault is not null)
            .Select(f => $"{f.Key}: {f.Fault}")
            .FirstOrDefault();

    /// <summary>
    /// Checks that a counter returns each number once, returns greater numbers to later calls, and skips no more
    /// numbers than there are calls with an unknown outcome.
    /// </summary>
    private static string? CounterFault(List<Call> calls)
    {
        var told = calls.Where(c => c.End != long.MaxValue).OrderBy(c => c.Value).ToList();
        for (var i = 1; i < told.Count; i++)
            if (told[i].Value == told[i - 1].Value)
                return $"{told[i].Value} was given twice";
        // A call must not have started after a call that returned a greater number had ended.
        var earliestEnd = long.MaxValue;
        foreach (var call in told.AsEnumerable().Reverse())
        {
            if (call.Start > earliestEnd)
                return $"{call.Value} was given after a greater number";
            earliestEnd = Math.Min(earliestEnd, call.End);
        }
        if (told.Count == 0)
            return null;
        var skipped = told[^1].Value - told.Count;
        var unknown = calls.Count - told.Count;
        return skipped > unknown
            ? $"{skipped} numbers were skipped, and only {unknown} calls have an unknown outcome"
            : null;
    }

    private void Keep(ConcurrentBag<(string, Call)> where, string key, Call call)
    {
        where.Add((key, call));
        Interlocked.Increment(ref _acknowledged);
        if (!call.IsWrite)
            return;
        lock (_gate)
        {
            var gap = Stopwatch.GetElapsedTime(_lastAcknowledged, call.End);
            if (gap > TimeSpan.FromMilliseconds(200))
                _gaps.Add(gap);
            if (call.End - _lastAcknowledged > _longest.To - _longest.From)
                _longest = (_lastAcknowledged, call.End);
            _lastAcknowledged = Math.Max(_lastAcknowledged, call.End);
        }
    }

    private void KeepUnknown(ConcurrentBag<(string, Call)> where, string key, Call call)
    {
        where.Add((key, call));
        Interlocked.Increment(ref _unknown);
    }
}
