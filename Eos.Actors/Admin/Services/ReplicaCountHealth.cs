using Eos.Operations;
using Eos.Scheduling;

namespace Eos.Admin;

/// <summary>Produces the notice of <c>eos health</c> for a default that leaves files with one copy.</summary>
internal static class ReplicaCountHealth
{
    public static async Task<IEnumerable<HealthProblem>> ReadAsync(IOperationContext context, OperationFacts facts)
    {
        var configuration = facts.View().Configuration;
        var (count, isInherited) = facts.Settings.ReplicasIn(configuration);
        var advice = $"Run 'eos config replicas {Math.Max(2, count)}'.";

        // A policy of the space overrides the instance's number, so the command would not change new files.
        var hasPolicy = configuration.Policies(facts.Settings.Usual.Space).ContainsKey("layout");
        if (!hasPolicy && facts.Settings.UsualIn(facts.View()).Stripes == 1)
            return [new(HealthLevel.Ok, "settings", "new files get only one copy", advice)];
        if (isInherited && FaultTolerance.Lowest(await HealthCounts.ReadCensusAsync(context)) is { Disks: 0 })
            return [new(HealthLevel.Ok, "settings", "some files have only one copy", advice)];
        return [];
    }
}
