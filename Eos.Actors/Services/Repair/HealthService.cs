using Eos.Admin;
using Eos.Operations;

namespace Eos.Services;

/// <summary>
/// Counts the files that are lost, offline, degraded or have surplus copies, for `eos health`. It has no jobs.
/// </summary>
internal sealed class HealthService : IService
{
    public string Name => HealthReport.Service;

    public bool IsOn(ServiceFacts facts) => true;

    public int Width(ServiceFacts facts) => 1;

    public IEnumerable<Source> Sources(ServiceFacts facts) =>
        from files in DegradedFiles.Sources(facts.Absent)
        let fs = (files as FileSource.Rows)?.Fs
        select new Source(DegradedFiles.NameOf(files), files, facts.Settings.Interval, (item, now, tally) =>
            Count(files, item, now, tally)
        )
        {
            QuietInterval = fs is null ? TimeSpan.Zero : RepairService.QuietInterval,
        };

    private static Job? Count(FileSource files, SourceItem item, ServiceFacts facts, Tally tally)
    {
        if (DegradedFiles.Judge(files, item, facts.Places) is { } health)
            tally.Add(DegradedFiles.WordOf(health.State));
        return null;
    }
}
