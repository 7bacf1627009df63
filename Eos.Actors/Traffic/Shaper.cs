using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Traffic;

/// <summary>Limits a node's transfers to the rates of its shaping plan. Thread-safe.</summary>
internal sealed class Shaper(TimeProvider clock)
{
    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(200);

    /// <summary>The max delay for one chunk, so that its connection doesn't time out. The rest stays owed.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);

    private readonly long _start = clock.GetTimestamp();
    private readonly Dictionary<Flow, TokenBucket> _buckets = [];
    private volatile ShapingPlan _plan = ShapingPlan.None;

    public bool HasLimits => !_plan.Rates.IsEmpty;

    /// <summary>Checks whether a limit applies to the transfer's own user, group or application.</summary>
    public bool Limits(TransferContext transfer)
    {
        var plan = _plan;
        return plan.FlowsOf(transfer, transfer.Writes).Any(plan.Rates.ContainsKey);
    }

    /// <summary>Applies a new plan. Token bucket deficits carry over.</summary>
    public void ApplyPlan(ShapingPlan plan)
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

    /// <summary>Charges transferred bytes, and returns how long the transfer must wait.</summary>
    public TimeSpan Take(TransferContext transfer, bool isWrite, long bytes)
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
        return longest < MaxWait ? longest : MaxWait;
    }
}

/// <summary>The read or write traffic of one key.</summary>
internal readonly record struct Flow(TrafficKey Key, bool IsWrite)
{
    /// <summary>Returns the flow of all applications without a reservation.</summary>
    public static Flow Unreserved(bool isWrite) => new(new TrafficKey("unreserved", ""), isWrite);
}

/// <param name="Rates">The limits on this node, in bytes per second.</param>
/// <param name="Reserved">The flows that have a reservation.</param>
internal sealed record ShapingPlan(ImmutableDictionary<Flow, double> Rates, ImmutableHashSet<Flow> Reserved)
{
    public static readonly ShapingPlan None = new([], []);

    public IEnumerable<Flow> FlowsOf(TransferContext transfer, bool isWrite)
    {
        var own = transfer.Keys.Select(key => new Flow(key, isWrite)).ToList();
        return own.Any(Reserved.Contains) ? own : own.Append(Flow.Unreserved(isWrite));
    }
}
