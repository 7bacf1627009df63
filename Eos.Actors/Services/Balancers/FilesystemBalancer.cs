using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Services;

/// <summary>Evens out the filesystems of each group by moving single replicas and stripes.</summary>
internal sealed class FilesystemBalancer : Balancer
{
    private const int MovesPerDisk = 2;

    /// <summary>The number of unfinished moves to each filesystem.</summary>
    private readonly Dictionary<string, int> _incoming = [];

    public override string Name => "balancer";

    protected override int MaxMovesPerSource => MovesPerDisk;

    protected override double MaxJobsIn(string space, ServiceContext facts) =>
        facts.Limit(space, "balancer.max-thread-pool-size") ?? CopyLimits.Total(facts);

    protected override IEnumerable<BalanceSource> FindSources(string space, ServiceContext facts)
    {
        var candidates = CandidatesOf(facts);
        var threshold = facts.Number(space, "balancer.threshold") / 100;
        var perNode = facts.Limit(space, "balancer.node.ntx") ?? int.MaxValue;
        foreach (var group in FillLevels.Members(facts.Places, space).GroupBy(fs => fs.Report.Identity.Group))
        {
            var levels = FillPlan.Around(FillLevels.Of(group, fs => fs.Id.ToString()), threshold, threshold);
            var members = group.Select(fs => candidates[fs.Report.Identity.Id]).ToDictionary(fs => fs.Fs.ToString());
            foreach (var (name, source) in members)
                yield return new BalanceSource(source.Fs, levels, name, (item, health) => Plan(source, item, health));

            PlannedMove? Plan(Candidate source, SourceItem item, FileHealth health)
            {
                var bytes = ShareOf(item.Entry!.File.Content);

                // The emptiest disk must not hold up the others. Small files go to one disk, to form batches.
                var idle = JobBatch.IsSmall(item) ? null : Reserve(maxIncoming: MovesPerDisk);
                if ((idle ?? Reserve(maxIncoming: int.MaxValue)) is not { } booked)
                    return null;

                var target = members[booked];
                _incoming[booked] = _incoming.GetValueOrDefault(booked) + 1;
                var job = MoveCopy(item, source.Fs, target.Fs) with
                {
                    SharedLimits = [(source.Node, perNode), (target.Node, perNode), (booked, MovesPerDisk)],
                    Ended = _ => _incoming[booked]--,
                };
                return new PlannedMove(job, booked, bytes);

                string? Reserve(int maxIncoming) =>
                    levels.Reserve(source.Fs.ToString(), bytes, name =>
                        _incoming.GetValueOrDefault(name) < maxIncoming
                        && CanMoveTo(members[name], source.Fs, item, health, candidates)
                    );
            }
        }
    }
}
