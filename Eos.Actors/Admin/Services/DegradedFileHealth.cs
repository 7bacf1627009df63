using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Adds the names of a few degraded files to a report, each with its reason. Only administrators may see paths, so the
/// report that <c>/health</c> serves has none.
/// </summary>
internal sealed class DegradedFileHealth(HealthReport report, Head head, OperationFacts facts)
    : Operation(head, RecycleBin.Keeper, facts)
{
    private const int MaxNamed = 3;

    private readonly Head _head = head;

    /// <summary>Returns why the last repair of a file failed, or null if no failure is recorded.</summary>
    public static string? FindFailure(IEnumerable<ServiceStatus> services, FileId file) =>
        services
            .Where(service => service.Name == HealthReport.RepairService)
            .SelectMany(service => service.Failures)
            .FirstOrDefault(note => note.File == file.Value)
            ?.Text;

    /// <param name="failure">The result of <see cref="FindFailure"/>.</param>
    public static string Explain(FileHealth health, Fill? fill, string? failure)
    {
        List<string> reasons =
        [
            .. health.Offline.Select(copy => $"filesystem {copy.Fs} is offline"),
            .. health.Dead.Select(copy => $"filesystem {copy.Fs} is dead"),
            .. health.Bad.Select(copy =>
                $"its copy on filesystem {copy.Fs} is {(copy.Fault == CopyFault.Missing ? "missing" : "damaged")}"
            ),
        ];
        if (reasons.Count == 0)
            reasons.Add($"it has {health.Good.Length} of {health.Layout.Stripes} copies");
        if (fill is not null)
            reasons.Add($"a new copy on filesystem {fill.Target} is not complete yet");
        if (failure is not null)
            reasons.Add($"its last repair failed: {failure}");
        return string.Join("; ", reasons);
    }

    protected override async Task<IFinal> RunAsync()
    {
        if (!report.HasIndexes || report.CountFiles(FileState.Degraded) == 0)
            return report;

        var problems = report.Problems;
        var files = await FindSomeAsync();
        foreach (var (item, health, failure) in files.OrderBy(file => file.Failure is null).Take(MaxNamed))
        {
            if ((await AscendAsync(item.Directory, []))?.Child(item.Entry!.Name) is not { } path)
                continue;
            var text = $"{path} remains degraded: {Explain(health, item.Entry.File.Content.ActiveFill, failure)}";
            problems = problems.Add(new(HealthLevel.Warning, "files", text, "See 'eos health files'."));
        }

        return report with
        {
            Problems = problems,
        };
    }

    /// <summary>Reads the first page of each index of unhealthy files, until it has found enough.</summary>
    private async Task<List<(SourceItem Item, FileHealth Health, string? Failure)>> FindSomeAsync()
    {
        List<(SourceItem, FileHealth, string?)> files = [];
        foreach (var source in DegradedFiles.Sources(report.Absent))
        {
            if (files.Count >= MaxNamed)
                break;
            var page = await new SourceReader(source, [], _head, Facts).RunAsync(Context) as SourcePage;
            foreach (var item in page?.Items ?? [])
            {
                if (DegradedFiles.HealthOf(source, item, Facts.Places) is { State: FileState.Degraded } health)
                    files.Add((item, health, FindFailure(report.Services, item.File)));
            }
        }

        return files;
    }
}
