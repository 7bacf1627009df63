using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Services;

/// <summary>
/// Evens out the geotags of a space by moving single copies within their groups, never closer to each other.
/// </summary>
internal sealed class GeoBalancer : Balancer
{
    public override string Name => "geobalancer";

    protected override double MaxJobsIn(string space, ServiceContext facts) => facts.Number(space, "geobalancer.ntx");

    protected override IEnumerable<BalanceSource> FindSources(string space, ServiceContext facts)
    {
        var candidates = CandidatesOf(facts);
        var members = FillLevels.Members(facts.Places, space).FindAll(fs => fs.Report.Identity.Geotag.Length > 0);
        var threshold = facts.Number(space, "geobalancer.threshold") / 100;
        var levels = FillPlan.Around(FillLevels.Of(members, fs => fs.Geotag), threshold, threshold);
        var sources = members.ConvertAll(fs => candidates[fs.Report.Identity.Id]);
        var places = sources.ToLookup(fs => (fs.Group, fs.Geotag));
        return sources.Select(source => new BalanceSource(source.Fs, levels, source.Geotag, (item, health) =>
            Plan(source, item, health)
        ));

        PlannedMove? Plan(Candidate source, SourceItem item, FileHealth health)
        {
            var bytes = ShareOf(item.Entry!.File.Content);
            if (levels.Reserve(source.Geotag, bytes, geotag => Targets(geotag).Count > 0) is not { } booked)
                return null;

            var target = Placement.PickWeighted(Targets(booked), DeterministicRandom.Mix(item.File.Value));
            return new PlannedMove(MoveCopy(item, source.Fs, target.Fs), booked, bytes);

            List<Candidate> Targets(string geotag) =>
                [
                    .. places[(source.Group, geotag)]
                        .Where(target => CanMoveTo(target, source.Fs, item, health, candidates)),
                ];
        }
    }
}
