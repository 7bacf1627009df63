using Eos.Fst;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Services;

/// <summary>Evens out the groups of a space by moving files with all their copies.</summary>
internal sealed class GroupBalancer : Balancer
{
    public override string Name => "groupbalancer";

    protected override double MaxJobsIn(string space, ServiceContext facts) => facts.Number(space, "groupbalancer.ntx");

    protected override IEnumerable<BalanceSource> FindSources(string space, ServiceContext facts)
    {
        var levels = FillLevels.PlanGroups(facts.Places, space);
        var groups = CandidatesOf(facts).Values.Where(fs => !fs.IsSuspect).ToLookup(fs => fs.Group);
        var smallest = facts.Number(space, "groupbalancer.min_file_size");
        var largest = facts.Number(space, "groupbalancer.max_file_size");
        return from fs in FillLevels.Members(facts.Places, space)
            let source = fs.Report.Identity
            select new BalanceSource(source.Id, levels, source.Group, (item, _) => Plan(source, item));

        PlannedMove? Plan(FstProtocol.FsIdentity source, SourceItem item)
        {
            // A file is on several filesystems of its group, so plan its move only from the first one.
            var content = item.Entry!.File.Content;
            if (content.Size < smallest || content.Size > largest || content.Locations[0] != source.Id)
                return null;

            var bytes = content.Layout.PhysicalOf(content.Size);
            var request = PlacementRequest.For(space, content.Layout, content.Size, 0);
            if (
                levels.Reserve(source.Group, bytes, group =>
                    Placement.Choose(request, [.. groups[group]]).Refusal is null
                )
                is not { } target
            )
                return null;

            var conversion = new Conversion(content.Layout, target);
            var job = new Job($"move from group {source.Group} to {target}", start => new ConversionJob(
                item,
                conversion,
                start
            )
            {
                SourceGroup = source.Group,
            });
            return new PlannedMove(job, target, bytes);
        }
    }
}
