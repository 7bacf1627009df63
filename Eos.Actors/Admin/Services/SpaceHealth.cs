using Eos.Fst;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Admin;

/// <summary>Produces the <c>eos health</c> problems of spaces that cannot take files of their default layout.</summary>
internal static class SpaceHealth
{
    /// <summary>The fraction of free space above the headroom below which a disk is nearly full.</summary>
    private const double NearlyFull = 0.05;

    /// <summary>The used fraction of a group's capacity from which the alert for low space can fire.</summary>
    private const double Low = 0.9;

    public static IEnumerable<HealthProblem> Problems(OperationFacts facts)
    {
        var places = facts.Places;
        foreach (var name in UploadLayouts.Spaces(facts))
        {
            var space = places.View.Spaces.GetValueOrDefault(name, SpaceMembers.None);
            var (choice, refusal) = UploadLayouts.ChoiceIn(name, facts);
            if (refusal?.Why == Errno.NoSpace)
                yield return Full(HealthLevel.Fail, $"space {name} is full: it has reached its nominal size") with
                {
                    Advice = $"Raise the limit with 'eos space config {name} space.nominalsize=SIZE'.",
                };
            else if (LacksFreeSpace(space, choice.Layout, places, 0))
                yield return Full(HealthLevel.Fail, $"space {name} is full, so no file can be stored there");
            else if (UploadLayouts.FindObstacle(name, facts) is { } obstacle)
                yield return Stopped(name, obstacle, facts);
            else if (LacksFreeSpace(space, choice.Layout, places, NearlyFull))
                yield return Full(HealthLevel.Warning, $"space {name} is nearly full");

            var stuck = space.ByGroup.Values.SelectMany(group =>
                FindIrreplaceable(group, space.Extent, choice.Layout, places)
            );
            if (stuck.Order().ToList() is { Count: > 0 } filesystems)
                yield return new(
                    HealthLevel.Warning,
                    "placement",
                    $"{HealthRules.FormatSubject("filesystem", filesystems)} failing or full, and "
                        + $"{GatewayProtocol.OpenUpdate.NoTakeover}, so updates of files there can fail",
                    "Add a filesystem to the same group, or repair or free the disk."
                );
        }
    }

    /// <summary>Checks whether a space is low enough on free space to say what holds it.</summary>
    public static bool IsLow(OperationFacts facts) =>
        facts
            .View()
            .Spaces.Values.SelectMany(space => space.ByGroup.Values)
            .Any(group => group.Capacity > 0 && group.Used >= Low * group.Capacity)
        || Problems(facts).Any(problem => problem.LacksSpace);

    /// <summary>Returns a note for each layout in use whose uploads would not survive a node's failure.</summary>
    public static async Task<List<HealthProblem>> ReadRisksAsync(IOperationContext context, OperationFacts facts) =>
        [
            .. (await UploadLayouts.ReadAllAsync(context, facts))
                .Where(request => UploadOutlook.DependsOnOneNode(request, facts.Candidates))
                .Select(request => new HealthProblem(
                    HealthLevel.Ok,
                    "placement",
                    UploadOutlook.DescribeRisk(request),
                    request.Parities > 0
                        ? "Add a node with a disk, or choose a layout with more parity stripes."
                        : "Add a node with a disk."
                ))
                .Distinct(),
        ];

    /// <summary>Counts the filesystems of each group that accept new files, using the keys of CERN's EOS.</summary>
    public static IEnumerable<GatewayProtocol.AdminRecord> Groups(LocationEvaluator places) =>
        from space in places.View.Spaces.Values
        from pair in space.ByGroup
        let all = pair.Value.Entries.Count()
        let free = pair.Value.Entries.Count(seat =>
            places.IsWritable(seat.Fs)
            && places.View.Filesystems[seat.Fs].Report.Usage is var usage
            && usage.Free > usage.Headroom
        )
        orderby pair.Key
        select GatewayProtocol
            .AdminRecord.Empty.Add("type", "PlacementContentionCheck")
            .Add("group", pair.Key)
            .Add("free_fs", (ulong)free)
            .Add("full_fs", (ulong)(all - free))
            .Add("contention", (ulong)(100 - (100 * free / Math.Max(1, all))))
            .Add("status", free > 0 ? "fine" : "full");

    /// <summary>Returns the fault tolerance of a default-layout file spread evenly over the online nodes.</summary>
    public static FaultTolerance DefaultTolerance(OperationFacts facts)
    {
        var places = facts.Places;
        var layout = UploadLayouts.ChoiceIn(facts.Settings.Usual.Space, facts).Choice.Layout;
        var disks = places.View.Filesystems.Keys.Select(places.Of).Where(fs => fs.Presence == Presence.Online);
        var nodes = disks
            .GroupBy(fs => fs.Node)
            .SelectMany(node => node.Take(layout.IsCoded ? layout.Stripes : 1).Index())
            .OrderBy(copy => copy.Index)
            .Select(copy => copy.Item.Node);
        return FaultTolerance.Of(layout, nodes.Take(layout.Stripes));
    }

    /// <summary>Checks whether a lack of free space, rather than offline disks, prevents placing new files.</summary>
    private static bool LacksFreeSpace(SpaceMembers space, LayoutId layout, LocationEvaluator places, double minFree)
    {
        if (space.ByGroup.Values.Any(group => CountTargets(group, HasRoom) >= layout.Stripes))
            return false;

        var groups = space.ByGroup.Values.Select(group =>
            (All: CountTargets(group, _ => true), WithRoom: CountTargets(group, HasRoom))
        );
        return groups.Any(group => group.WithRoom < group.All && (group.All >= layout.Stripes || group.WithRoom == 0));

        bool HasRoom(FstProtocol.FsUsage usage) =>
            usage.Free > usage.Headroom + (minFree * usage.Capacity) && (usage.Inodes == 0 || usage.InodesFree > 0);

        // Stripes need different disks, and replicas need different nodes.
        int CountTargets(GroupMembers group, Func<FstProtocol.FsUsage, bool> fits) =>
            group
                .Entries.Where(seat =>
                    places.IsWritable(seat.Fs) && fits(places.View.Filesystems[seat.Fs].Report.Usage)
                )
                .DistinctBy(seat => (seat.Node, layout.IsCoded ? seat.Fs : default))
                .Take(layout.Stripes)
                .Count();
    }

    /// <summary>Returns a group's disks that are unfit for updates, if too few others could store one.</summary>
    private static List<FsId> FindIrreplaceable(
        GroupMembers group,
        SpaceExtent extent,
        LayoutId layout,
        LocationEvaluator places
    )
    {
        var byFitness = group.Entries.ToLookup(seat => !UpdateHealth.IsUnfit(places.View, seat.Fs));
        var targets = byFitness[true]
            .Where(seat => places.IsWritable(seat.Fs))
            .DistinctBy(seat => (seat.Node, layout.IsCoded ? seat.Fs : default));
        var replicas = extent == SpaceExtent.SeveralNodes ? layout.Stripes : 1;
        return targets.Count() >= FillPolicy.MinCopies(layout, replicas)
            ? []
            : [.. byFitness[false].Select(seat => seat.Fs).Where(fs => places.PresenceOf(fs) == Presence.Online)];
    }

    private static HealthProblem Full(HealthLevel level, string text) =>
        new(level, "placement", text, "Add disks with 'eos fs add'.") { LacksSpace = true };

    /// <summary>Only the main space must take files. Another one may be read-only on purpose.</summary>
    private static HealthProblem Stopped(string space, Refusal obstacle, OperationFacts facts) =>
        new(
            space == UploadLayouts.MainSpace(facts) ? HealthLevel.Fail : HealthLevel.Ok,
            "placement",
            $"no file can be stored in space {space}, because {obstacle.Text}",
            "See 'eos fs ls'. Bring offline disks back, add disks, or let a draining or read-only one accept files "
                + "again with 'eos fs config ID configstatus=rw'."
        )
        {
            IsTransient = facts.IsLearning,
        };
}
