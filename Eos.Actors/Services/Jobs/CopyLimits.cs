using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;

namespace Eos.Services;

/// <summary>The default numbers of concurrent copies, which grow with the number of disks.</summary>
internal static class CopyLimits
{
    /// <summary>Enough copies that a disk has work while some of them wait for other disks or for commits.</summary>
    private const int PerDisk = 4;

    /// <summary>The limit for a disk that is the only source of many files. More would only add seeks.</summary>
    private const int PerSource = 4 * PerDisk;

    /// <summary>The bounds of a service's jobs, all of which the master runs.</summary>
    private const int MinTotal = 100,
        MaxTotal = 5000;

    public static int Total(ServiceContext facts) =>
        Math.Clamp(PerDisk * facts.View.Filesystems.Count, MinTotal, MaxTotal);

    /// <summary>Returns the number of copies that keep all disks of a group busy.</summary>
    public static int OfGroup(string group, ServiceContext facts) => PerDisk * Math.Max(1, facts.GroupSize(group));

    /// <summary>Returns the limits for a new copy of a file. Small files have none, to form batches.</summary>
    /// <param name="leaving">The location that a drain empties. Drains divide their group's limit themselves.</param>
    public static ImmutableArray<(string Name, int Max)> Of(SourceItem item, ServiceContext facts, FsId? leaving = null)
    {
        if (item.Entry is not { File.Content: var content } || JobBatch.IsSmall(item))
            return [];

        var health = facts.Places.Evaluate(content, item.Findings);
        ImmutableArray<(string, int)> limits = RepairPlan.OnlySource(health, leaving) is { } source
            ? [($"source:{source}", PerSource)]
            : [];
        return leaving is null && health.Good is [{ Group: var group }, ..]
            ? limits.Add(($"group:{group}", OfGroup(group, facts)))
            : limits;
    }
}
