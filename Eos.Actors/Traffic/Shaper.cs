using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Traffic;

/// <summary>Holds the transfers of one node to the rates that it was given. Safe for concurrent use.</summary>
internal sealed class Shaper(TimeProvider clock)
{
    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(200);

    /// <summary>A piece waits no longer, or its connection would break. The debt stays.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(20);

    private readonly long _start = clock.GetTimestamp();
    private readonly Dictionary<Flow, TokenBucket> _buckets = [];
    private volatile ShapingPlan _plan = ShapingPlan.None;

    /// <summary>Debts go on at the new rates.</summary>
    public void Follow(ShapingPlan plan)
    {
        var now = clock.GetElapsedTime(_start);
        lock (_buckets)
        {
            _plan = plan;
            foreach (var gone in _buckets.Keys.Where(flow => !plan.Rates.ContainsKey(flow)).ToList())
                _buckets.Remove(gone);
            foreach (var (flow, rate) in plan.Rates)
            {
                var full = TokenBucket.Full(rate, Burst, now);
                _buckets[flow] = _buckets.TryGetValue(flow, out var old)
                    ? full with
                    {
                        Tokens = Math.Min(full.Burst, old.Take(0, now).Next.Tokens),
                    }
                    : full;
            }
        }
    }

    /// <summary>Bytes have moved: how long their transfer must wait.</summary>
    public TimeSpan Take(TransferFacts transfer, bool isWrite, long bytes)
    {
        var plan = _plan;
        if (plan.Rates.IsEmpty)
            return TimeSpan.Zero;
        var now = clock.GetElapsedTime(_start);
        var longest = TimeSpan.Zero;
        lock (_buckets)
            foreach (var flow in plan.FlowsOf(transfer, isWrite))
                if (_buckets.TryGetValue(flow, out var bucket))
                {
                    (_buckets[flow], var wait) = bucket.Take(bytes, now);
                    longest = wait > longest ? wait : longest;
                }
        return longest < LongestWait ? longest : LongestWait;
    }
}

/// <summary>The reads, or the writes, of one key.</summary>
internal readonly record struct Flow(TrafficKey Key, bool IsWrite)
{
    /// <summary>Those of all applications without a reservation.</summary>
    public static Flow Unreserved(bool isWrite) => new(new TrafficKey("unreserved", ""), isWrite);
}

/// <param name="Rates">Bytes a second at this node.</param>
/// <param name="Reserved">Applications that others yield to.</param>
internal sealed record ShapingPlan(ImmutableDictionary<Flow, double> Rates, ImmutableHashSet<Flow> Reserved)
{
    public static readonly ShapingPlan None = new([], []);

    public IEnumerable<Flow> FlowsOf(TransferFacts transfer, bool isWrite)
    {
        var own = transfer.Keys.Select(key => new Flow(key, isWrite)).ToList();
        return own.Any(Reserved.Contains) ? own : own.Append(Flow.Unreserved(isWrite));
    }
}
