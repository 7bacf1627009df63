using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Services;

/// <summary>
/// Moves the files of groups with the status `drain` to other groups of their space, each with all its copies.
/// </summary>
internal sealed class GroupDrain : DrainService
{
    private const string Switch = "groupdrainer";

    private readonly Dictionary<string, ImmutableHashSet<string>> _targets = [];

    public override string Name => "groupdrain";

    public override bool IsOn(ServiceContext facts) => facts.SpacesWith(Switch).Any();

    public override int MaxConcurrency(ServiceContext facts) =>
        facts.SpacesWith(Switch).Sum(space => facts.Limit(space, "groupdrainer.ntx") ?? CopyLimits.Total(facts));

    /// <summary>Also marks a group as drained or failed once the drains of all its filesystems have ended.</summary>
    public override Revision Revise(ServiceContext facts)
    {
        _targets.Clear();
        var revision = base.Revise(facts);
        foreach (var group in InDrainingGroups(facts).GroupBy(fs => fs.Report.Identity.Group))
        {
            var left = group.Where(fs => fs.Report.Status != FstProtocol.ConfigStatus.Empty).ToList();
            if (
                left.TrueForAll(fs =>
                    DrainStatus.Of(fs.Configured).State is DrainStatus.HasFailed or DrainStatus.Expired
                )
            )
            {
                var key = ViewConfiguration.KeyOf(
                    facts.Settings.Instance,
                    ViewConfiguration.Group,
                    group.Key,
                    ViewConfiguration.StatusKey
                );
                revision = revision.And(ViewConfiguration.Section, key, left.Count == 0 ? "drained" : "drainfailed");
            }
        }

        return revision;
    }

    /// <summary>Returns the filesystems of draining groups, except empty ones and those drained individually.</summary>
    protected override IEnumerable<ViewState.Heard> Members(ServiceContext facts) =>
        InDrainingGroups(facts)
            .Where(fs =>
                fs.Report.Status
                    is not (
                        FstProtocol.ConfigStatus.Empty
                        or FstProtocol.ConfigStatus.Drain
                        or FstProtocol.ConfigStatus.DrainDead
                    )
            );

    protected override Job Plan(SourceItem item, FstProtocol.FsIdentity from, ServiceContext facts)
    {
        var conversion = new Conversion(item.Entry!.File.Content.Layout, from.Space);
        if (!_targets.TryGetValue(from.Space, out var targets))
            _targets[from.Space] = targets = TargetsIn(from.Space, facts);
        return new Job($"move out of group {from.Group}", start => new ConversionJob(item, conversion, start)
        {
            SourceGroup = from.Group,
            Groups = targets,
            IsDrain = true,
        });
    }

    protected override (int Count, TimeSpan After) Retries(string space, ServiceContext facts) =>
        (
            (int)facts.Number(space, "groupdrainer.retry_count"),
            TimeSpan.FromSeconds(facts.Number(space, "groupdrainer.retry_interval"))
        );

    private static IEnumerable<ViewState.Heard> InDrainingGroups(ServiceContext facts) =>
        from fs in facts.View.NeedingAttention
        where fs.IsGroupDraining && facts.View.Configuration.GroupStatus(fs.Report.Identity.Group) == "drain"
        where facts.View.Configuration.IsOn(fs.Report.Identity.Space, Switch)
        select fs;

    /// <summary>Returns the groups that are emptier than the mean by the threshold. Empty allows any group.</summary>
    private static ImmutableHashSet<string> TargetsIn(string space, ServiceContext facts)
    {
        var threshold = facts.Number(space, "groupdrainer.threshold") / 100;
        var groups = threshold > 0 ? FillLevels.OfGroups(facts.Places, space) : [];
        var mean = groups.Select(group => group.Filled).DefaultIfEmpty().Average();
        return [.. groups.Where(group => mean - group.Filled > threshold).Select(group => group.Name)];
    }
}
