using System.Collections.Immutable;

namespace Eos.Traffic;

/// <summary>What a flow has done at one node in the last second.</summary>
/// <param name="Transfers">Those that have moved bytes, or waited to.</param>
/// <param name="Busy">Seconds that the server has spent on their bytes.</param>
internal readonly record struct FlowLoad(int Transfers, double Rate, double Busy)
{
    /// <summary>0 to 1: the part of their time that the transfers have waited for disks, and not for clients.</summary>
    public double Pressure => Transfers == 0 ? 0 : Math.Min(1, Busy / Transfers);

    public static FlowLoad operator +(FlowLoad a, FlowLoad b) =>
        new(a.Transfers + b.Transfers, a.Rate + b.Rate, a.Busy + b.Busy);
}

/// <summary>
/// A node's part of the limits and reservations of the instance: as large as its part of the flow's transfers.
/// </summary>
internal static class ShapingRules
{
    private const double Down = 0.7;
    private const double Up = 1.2;

    /// <param name="elsewhere">The transfers of a flow at other nodes.</param>
    public static ShapingPlan Plan(
        ImmutableDictionary<TrafficKey, ShapingPolicy> policies,
        IReadOnlyDictionary<Flow, FlowLoad> here,
        Func<Flow, int> elsewhere,
        ShapingPlan before,
        Yielding yielding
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
                isAnyShort |= load.Pressure >= yielding.LeastPressure && load.Rate < policy.Reserve(isWrite) * share;
            }
            var others = Flow.Unreserved(isWrite);
            var limit = before.Rates.GetValueOrDefault(others, double.PositiveInfinity);
            if (isAnyActive && Yield(limit, here.GetValueOrDefault(others).Rate, isAnyShort, yielding) is { } rate)
                rates[others] = rate;
        }
        return new ShapingPlan(rates.ToImmutable(), reserved.ToImmutable());
    }

    /// <summary>A node without a transfer has the part of the one that may begin.</summary>
    private static double Share(FlowLoad here, int elsewhere) =>
        Math.Max(1, here.Transfers) / (double)(Math.Max(1, here.Transfers) + elsewhere);

    /// <summary>The next limit of those without a reservation; null: none, they use far less anyway.</summary>
    private static double? Yield(double limit, double rate, bool isAnyShort, Yielding yielding) =>
        isAnyShort && rate > 0 ? Math.Max(yielding.LeastRate, Math.Min(limit, rate) * Down)
        : limit < 2 * rate ? limit * Up
        : null;
}
