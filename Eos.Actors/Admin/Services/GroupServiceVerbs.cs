using System.Collections.Immutable;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>space groupbalancer status SPACE</c> and <c>space groupdrainer status|reset SPACE</c>.
/// </summary>
internal static class GroupServiceVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("space", "groupbalancer", AdminRight.Administrator, f => InSpace(f, "status", () => BalancerStatus(f))),
        new("space", "groupdrainer", AdminRight.Root, f =>
            f.Word(0) == "reset" ? InSpace(f, "reset", () => Reset(f)) : InSpace(f, "status", () => DrainerStatus(f))
        ),
    ];

    private static AdminVerdict InSpace(AdminFacts f, string verb, Func<AdminVerdict> decide)
    {
        if (f.Word(0) != verb || f.Request.Arguments.Length != 2)
            return Refuse(Errno.Invalid, $"usage: space {f.Request.Verb} {verb} SPACE");
        return SpaceVerbs.Exists(f, f.Word(1)) ? decide() : SpaceVerbs.Unknown(f.Word(1));
    }

    private static AdminVerdict BalancerStatus(AdminFacts f)
    {
        var places = new LocationEvaluator(f.View, f.Now, f.Settings.OfflineAfter, ImmutableHashSet<FsId>.Empty);
        var plan = FillLevels.PlanGroups(places, f.Word(1));
        var groups = FillLevels.OfGroups(places, f.Word(1)).ToDictionary(group => group.Name);
        var record = AdminRecord
            .Empty.Add("groupbalancer.groups_over_threshold", (ulong)plan.Over.Count())
            .Add("groupbalancer.groups_under_threshold", (ulong)plan.Under.Count());
        return Rows(
            [record],
            [
                $"Engine configured: {SpaceKeys.TextOf(f.View.Configuration, f.Word(1), "groupbalancer.engine")}",
                FormattableString.Invariant(
                    $"Current Computed Average: {groups.Values.Select(group => group.Filled).DefaultIfEmpty().Average():0.0000}"
                ),
                $"Total Group Size: {plan.Levels.Count}",
                $"Total Groups Over Threshold: {plan.Over.Count()}",
                $"Total Groups Under Threshold: {plan.Under.Count()}",
                .. f.Has("detail")
                    ? plan
                        .Over.Select(group => LineOf("over ", group.Name))
                        .Concat(plan.Under.Select(group => LineOf("under", group.Name)))
                    : [],
            ]
        );

        string LineOf(string side, string name) =>
            FormattableString.Invariant(
                $"{side} {name} used={groups[name].Used:0} capacity={groups[name].Capacity:0} filled={groups[name].Filled:0.0000}"
            );
    }

    private static AdminVerdict DrainerStatus(AdminFacts f) => ServiceVerbs.Read(f, "groupdrain", status =>
        {
            var record = AdminRecord
                .Empty.Add(
                    "Max allowed Transfers",
                    SpaceKeys.TextOf(f.View.Configuration, f.Word(1), "groupdrainer.ntx")
                )
                .Add("Transfers in Queue", status.Queued)
                .Add("Total Transfers", status.Done)
                .Add("Transfers Failed", status.Failed)
                .Add(
                    "Configured Threshold",
                    SpaceKeys.TextOf(f.View.Configuration, f.Word(1), "groupdrainer.threshold")
                );
            var details =
                from fs in DrainingFilesystems(f)
                where f.Has("detail")
                let drain = DrainStatus.Of(fs.Configured)
                select $"fsid={fs.Report.Identity.Id} drain={drain.State} progress={drain.Progress(fs.Report.Usage)} files={drain.Total}";
            var pairs = record.Pairs.Select(pair =>
                pair with
                {
                    Key = "groupdrainer." + pair.Key.ToLowerInvariant().Replace(' ', '_'),
                }
            );
            return Rows(
                [new AdminRecord([.. pairs])],
                [.. record.Pairs.Select(pair => $"{pair.Key}: {pair.Value}"), .. details]
            );
        });

    /// <summary>Restarts the unfinished group drains of a space, including those that failed.</summary>
    private static AdminVerdict Reset(AdminFacts f)
    {
        var groups = DrainingFilesystems(f)
            .Select(fs => fs.Report.Identity.Group)
            .Distinct()
            .Where(group => f.View.Configuration.GroupStatus(group) != "drained")
            .ToList();
        return Change(
            _ => groups.Aggregate(Revision.None, (all, group) => all.Join(GroupVerbs.WithStatus(f, group, "drain"))),
            $"success: restarted the drain of {groups.Count} group(s)"
        );
    }

    private static IEnumerable<ViewState.Heard> DrainingFilesystems(AdminFacts f) =>
        f.View.Filesystems.Values.Where(fs => fs.IsGroupDraining && fs.Report.Identity.Space == f.Word(1));
}
