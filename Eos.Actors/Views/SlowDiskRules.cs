using Eos.Api;
using static Eos.Fst.FstProtocol;

namespace Eos.Views;

/// <summary>Compares a disk that reports itself as slow with its group, which the disk's own node cannot see.</summary>
internal static class SlowDiskRules
{
    /// <summary>Clears the suspicion unless more than half of the group's other disks are much faster.</summary>
    public static FsReport Confirm(ViewState view, FsReport report)
    {
        if (report.Health.Suspicion != Suspicion.Slow || IsOutlier(view, report))
            return report;

        var health = report.Health with { Suspicion = Suspicion.None };
        return report with { Health = health };
    }

    private static bool IsOutlier(ViewState view, FsReport report)
    {
        if (view.Filesystems.GetValueOrDefault(report.Identity.Id)?.Report.Identity is not { } own)
            return false;

        var limit = report.Load.SlowProbe / Suspicions.OutlierFactor;
        var others = view.Spaces[own.Space]
            .ByGroup[own.Group]
            .Entries.Where(entry => entry is { IsReachable: true, IsBooted: true } && entry.Fs != own.Id)
            .Select(entry => view.Filesystems[entry.Fs].Report.Load)
            .ToList();
        return 2 * others.Count(load => load.SlowProbe < limit && load.Latency < limit * Math.Max(1, load.Running))
            > others.Count;
    }
}
