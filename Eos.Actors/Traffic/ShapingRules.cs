using System.Collections.Immutable;

namespace Eos.Traffic;

/// <summary>A flow's activity on one node in the last second.</summary>
/// <param name="Transfers">The number of transfers that moved bytes or were throttled.</param>
/// <param name="Busy">The seconds that the server spent on their I/O.</param>
internal readonly record struct FlowLoad(int Transfers, double Rate, double Busy)
{
    /// <summary>The fraction of time, 0 to 1, that the transfers waited for disks rather than clients.</summary>
    public double Pressure => Transfers == 0 ? 0 : Math.Min(1, Busy / Transfers);

    public static FlowLoad operator +(FlowLoad a, FlowLoad b) =>
        new(a.Transfers + b.Transfers, a.Rate + b.Rate, a.Busy + b.Busy);
}

/// <summary>
/// Computes a node's share of the instance's limits and reservations, in proportion to its transfers.
/// </summary>
internal static class ShapingRules
{
    private const double DecreaseFactor = 0.7;
    private const double IncreaseFactor = 1.2;

    /// <param name="elsewhere">Returns a flow's number of transfers on other nodes.</param>
    public static ShapingPlan Plan(
        ImmutableDictionary<TrafficKey, ShapingPolicy> policies,
        IReadOnlyDictionary<Flow, FlowLoad> here,
        Func<Flow, int> elsewhere,
        ShapingPlan before,
        ThrottleThresholds yielding
    )
    {
        var rates = ImmutableDictionary.CreateBuilder<Flow, double>();
        var reserved = ImmutableHashSet.CreateBuilder<Flow>();
        foreach (var isWrite in (bool[])[false, true])
        {
            var (isAnyActive, isAnyShort) = (false, false);
            foreach (var (key, policy) in policies.Where(policy => policy.Value.IsOn))
            {
                var flow = new Flow(key, isWrite);
                var load = here.GetValueOrDefault(flow);
                var share = Share(load, elsewhere(flow));
                if (policy.Limit(isWrite) > 0)
                    rates[flow] = policy.Limit(isWrite) * share;
                if (policy.Reserve(isWrite) == 0)
                    continue;
                reserved.Add(flow);
                isAnyActive |= load.Transfers > 0;
                isAnyShort |= load.Pressure >= yielding.MinPressure && load.Rate < policy.Reserve(isWrite) * share;
            }
            var others = Flow.Unreserved(isWrite);
            var limit = before.Rates.GetValueOrDefault(others, double.PositiveInfinity);
            if (
                isAnyActive
                && NextUnreservedLimit(limit, here.GetValueOrDefault(others).Rate, isAnyShort, yielding) is { } rate
            )
                rates[others] = rate;
        }
        return new ShapingPlan(rates.ToImmutable(), reserved.ToImmutable());
    }

    /// <summary>Returns this node's share of a flow. An idle node counts one transfer, which may start.</summary>
    private static double Share(FlowLoad here, int elsewhere) =>
        Math.Max(1, here.Transfers) / (double)(Math.Max(1, here.Transfers) + elsewhere);

    /// <summary>Returns the next limit for unreserved traffic, or null if it is far below the limit.</summary>
    private static double? NextUnreservedLimit(
        double limit,
        double rate,
        bool isAnyShort,
        ThrottleThresholds yielding
    ) =>
        isAnyShort && rate > 0 ? Math.Max(yielding.MinRate, Math.Min(limit, rate) * DecreaseFactor)
        : limit < 2 * rate ? limit * IncreaseFactor
        : null;
}
