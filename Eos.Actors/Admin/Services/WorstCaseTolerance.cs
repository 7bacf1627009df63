using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Admin;

/// <summary>
/// Computes a lower bound of the fault tolerance by assuming that every known failure affects the weakest file. The
/// health service's counts alone would overstate it, because they lag behind failures and restart from zero on a new
/// master. Only indexes are read, because directories may be unavailable after a node failure.
/// </summary>
internal static class WorstCaseTolerance
{
    /// <summary>The max number of bad copies to read. Above it, the tolerance is reported as zero.</summary>
    private const int MaxFindings = 1000;

    /// <param name="census">The tolerance of the weakest file while all its copies are good.</param>
    public static async Task<FaultTolerance> ReadAsync(
        IOperationContext context,
        HealthReport report,
        FaultTolerance census
    )
    {
        if (census == default)
            return census;

        var findings = await context.ReadRowsAsync(ServiceRows.Findings, default, default, MaxFindings);
        if (findings is { More: true })
            return default;

        var places = report.Places!;
        var failed = await FindFailedAsync(context, report);
        var failedNodes = failed.Select(fs => places.Of(fs).Node is { Length: > 0 } node ? node : $"{fs}").Distinct();

        var stored = (findings?.Rows ?? [])
            .Select(ServiceRows.FindingOf)
            .Where(row => row.Finding.Fault != CopyFault.Offline)
            .Select(row => (row.Finding.Fs, row.File));
        var badCopies = stored.Union(HealthCounts.ReportedCopies(places.View)).Where(copy => !failed.Contains(copy.Fs));
        var maxBad = badCopies.CountBy(copy => copy.File).Select(file => file.Value).DefaultIfEmpty().Max();

        var lacking = maxBad + await ReadShortfallAsync(context, census);
        return census.After(failed.Count + lacking, failedNodes.Count() + lacking);
    }

    /// <summary>Finds the unavailable filesystems that still hold files.</summary>
    private static async Task<HashSet<FsId>> FindFailedAsync(IOperationContext context, HealthReport report)
    {
        var failed = new HashSet<FsId>();
        foreach (var fs in report.Absent.Union(OnOfflineNodes(report)))
        {
            // Without indexes, files are counted by a namespace walk, which is exact once it finishes.
            var files = await context.ReadRowsAsync(NamespaceIndex.Replicas, NamespaceIndex.Key(fs), default, 1);
            if (files is null ? report.IsCounting : !files.Rows.IsEmpty)
                failed.Add(fs);
        }

        return failed;
    }

    /// <summary>
    /// Returns the filesystems of nodes that the roster shows as offline, possibly before the view does.
    /// </summary>
    private static IEnumerable<FsId> OnOfflineNodes(HealthReport report)
    {
        if (report.Roster is not { } roster || !roster.Offline.Any())
            return [];

        var offline = roster.Offline.Select(info => info.DataAddress).ToHashSet();
        offline.ExceptWith(roster.Running.Select(info => info.DataAddress));
        return report
            .Places!.View.Filesystems.Where(fs => offline.Contains(fs.Value.Report.Identity.Node))
            .Select(fs => fs.Key);
    }

    /// <summary>Returns how many fewer disk failures the weakest file tolerates than <c>census</c> states.</summary>
    private static async Task<int> ReadShortfallAsync(IOperationContext context, FaultTolerance census)
    {
        if (await context.ReadRowsAsync(NamespaceIndex.Degraded, default, default, 1) is not { Rows: [var weakest] })
            return 0;

        return Math.Max(0, census.Disks - NamespaceIndex.SpareLocationsOf(weakest.Key.Span));
    }
}
