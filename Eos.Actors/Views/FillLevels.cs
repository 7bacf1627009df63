using Eos.Fst;
using Eos.Scheduling;

namespace Eos.Views;

/// <summary>Computes the fill levels of a space's filesystems, groups and geotags for the balancers.</summary>
/// <remarks>Items removed from a pack count as free, although only a compaction reclaims their space.</remarks>
internal static class FillLevels
{
    /// <summary>Returns the filesystems that are online, at least <c>ro</c>, and in an enabled group.</summary>
    public static List<ViewState.Heard> Members(LocationEvaluator places, string space) =>
        [
            .. from fs in places.View.Filesystems.Values
            where fs.Report.Identity.Space == space && !fs.IsGroupDraining
            where fs.Report.Status >= FstProtocol.ConfigStatus.ReadOnly && fs.Report.Usage.Capacity > 0
            where ViewRules.Serves(fs, places.Now, places.OfflineAfter)
            select fs,
        ];

    public static List<FillLevel> Of(
        IEnumerable<ViewState.Heard> members,
        Func<FstProtocol.FsIdentity, string> nameOf
    ) =>
        [
            .. members.GroupBy(
                fs => nameOf(fs.Report.Identity),
                fs => fs.Report,
                (name, all) =>
                    new FillLevel(
                        name,
                        all.Sum(fs => (double)fs.Usage.Used - fs.Usage.Dead),
                        all.Sum(fs => (double)fs.Usage.Capacity)
                    )
                    {
                        AcceptsData = all.Any(fs =>
                            fs.Status >= FstProtocol.ConfigStatus.WriteOnce && !fs.Health.IsSuspect
                        ),
                    }
            ),
        ];

    public static List<FillLevel> OfGroups(LocationEvaluator places, string space) =>
        Of(Members(places, space), fs => fs.Group);

    /// <summary>
    /// Returns the plan of the configured group balancer engine. <c>minmax</c> needs both thresholds to move data.
    /// </summary>
    public static FillPlan PlanGroups(LocationEvaluator places, string space)
    {
        var blocked = Text("blocklist").Split(',', StringSplitOptions.TrimEntries);
        var groups = OfGroups(places, space).FindAll(group => !blocked.Contains(group.Name));
        var hasBoth = Part("min_threshold") > 0 && Part("max_threshold") > 0;
        var least = Part(hasBoth ? "min_threshold" : "threshold");
        var max = Part(hasBoth ? "max_threshold" : "threshold");
        switch (Text("engine"))
        {
            case "minmax":
                return hasBoth && least <= max
                    ? new FillPlan(groups, least, max, null)
                    : new FillPlan(groups, 0, 1, null);
            case "freespace":
                // Express the free bytes as a fill level that rises as they shrink.
                var mean = Math.Max(1, groups.Select(group => group.Capacity - group.Used).DefaultIfEmpty().Average());
                return FillPlan.Around(
                    groups.ConvertAll(group => group with { Used = group.Used - group.Capacity, Capacity = mean }),
                    max,
                    least
                );
            default:
                return FillPlan.Around(groups, least, max);
        }

        string Text(string key) => SpaceKeys.TextOf(places.View.Configuration, space, $"groupbalancer.{key}");

        double Part(string key) => SpaceKeys.NumberOf(places.View.Configuration, space, $"groupbalancer.{key}") / 100;
    }
}
