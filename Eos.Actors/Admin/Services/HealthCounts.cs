using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Counts files for <c>eos health</c>, including damage that the health service has not counted yet.</summary>
internal static class HealthCounts
{
    /// <summary>The name of the health service's scan that counts all files by <see cref="FaultTolerance"/>.</summary>
    public const string Census = "census";

    /// <summary>Returns the keys of the counters that a file increments; none for a healthy file.</summary>
    public static string[] KeysOf(FileSource source, SourceItem item, LocationEvaluator places) =>
        DegradedFiles.HealthOf(source, item, places) is { } health
            ? [DegradedFiles.StateName(health.State), FaultTolerance.OfCopies(health.Layout, health.Good).Key]
            : [];

    /// <summary>Returns the counter keys of the last census and of the one in progress.</summary>
    public static async Task<IEnumerable<string>> ReadCensusAsync(IOperationContext context)
    {
        var key = ServiceRows.Key(HealthReport.Service, Census);
        if (await context.ReadRowsAsync(ServiceRows.Passes, key, default, 1) is not { Rows: [var row] })
            return [];
        var pass = ServiceRows.Decode<PassRecord>(row);
        return pass.LastCounts.Keys.Concat(pass.Counts.Keys);
    }

    /// <summary>Counts the first page of each index of unhealthy files, because the service's counts lag.</summary>
    public static async Task<ImmutableSortedDictionary<string, long>> CountNowAsync(
        IOperationContext context,
        Head head,
        OperationFacts facts
    )
    {
        List<string> keys = [];
        foreach (var source in DegradedFiles.Sources([]))
        {
            if (await new SourceReader(source, [], head, facts).RunAsync(context) is SourcePage page)
                keys.AddRange(page.Items.SelectMany(item => KeysOf(source, item, facts.Places)));
        }

        return keys.CountBy(key => key).ToImmutableSortedDictionary(count => count.Key, count => (long)count.Value);
    }

    /// <summary>Returns the copies that filesystems report as missing or damaged.</summary>
    public static IEnumerable<(FsId Fs, FileId File)> ReportedCopies(ViewState view) =>
        view
            .NeedingAttention.Select(fs => fs.Report)
            .SelectMany(report => report.Missing.Concat(report.Broken).Select(file => (report.Identity.Id, file)));

    /// <summary>
    /// Finds the filesystems that report bad copies of existing files, not yet examined by the master.
    /// </summary>
    public static async Task<List<FsId>> FindUnexaminedAsync(IOperationContext context, ViewState view)
    {
        var reported = ReportedCopies(view).ToList();
        var removed = await IndexProbe.FindMissingAsync(context, NamespaceIndex.Replicas, reported, copy =>
            NamespaceIndex.Key(copy.Fs, copy.File)
        );
        return [.. reported.Except(removed).Select(copy => copy.Fs).Distinct()];
    }
}
