using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Services;

/// <summary>Evens out the filesystems of each group by moving single replicas and stripes.</summary>
internal sealed class FilesystemBalancer : Balancer
{
    public override string Name => "balancer";

    protected override double MaxJobsIn(string space, ServiceContext facts) =>
        facts.Number(space, "balancer.max-thread-pool-size");

    protected override IEnumerable<BalanceSource> FindSources(string space, ServiceContext facts)
    {
        var candidates = CandidatesOf(facts);
        var threshold = facts.Number(space, "balancer.threshold") / 100;
        var perNode = (int)facts.Number(space, "balancer.node.ntx");
        foreach (var group in FillLevels.Members(facts.Places, space).GroupBy(fs => fs.Report.Identity.Group))
        {
            var levels = FillPlan.Around(FillLevels.Of(group, fs => fs.Id.ToString()), threshold, threshold);
            var members = group.Select(fs => candidates[fs.Report.Identity.Id]).ToDictionary(fs => fs.Fs.ToString());
            foreach (var (name, source) in members)
                yield return new BalanceSource(source.Fs, levels, name, (item, health) => Plan(source, item, health));

            PlannedMove? Plan(Candidate source, SourceItem item, FileHealth health)
            {
                var bytes = ShareOf(item.Entry!.File.Content);
                if (
                    levels.Reserve(source.Fs.ToString(), bytes, name =>
                        CanMoveTo(members[name], source.Fs, item, health, candidates)
                    )
                    is not { } booked
                )
                    return null;

                var target = members[booked];
                var job = MoveCopy(item, source.Fs, target.Fs) with
                {
                    SharedLimits = [(source.Node, perNode), (target.Node, perNode)],
                };
                return new PlannedMove(job, booked, bytes);
            }
        }
    }
}
