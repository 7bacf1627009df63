using Eos.Admin;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;

namespace Eos.Services;

/// <summary>
/// Counts unhealthy files and the failures that files can survive, for <c>eos health</c>. Runs no jobs. As it
/// is always on and sees everything, it also completes the indexes by which other services find their work.
/// </summary>
[Deletion(DeletionKind.Exempt, "Only counts files and adds index rows.")]
internal sealed class HealthService : IService
{
    private static readonly TimeSpan MinCensusInterval = TimeSpan.FromSeconds(30);

    /// <summary>The time added between two namespace walks for each file, to keep their cost negligible.</summary>
    private static readonly TimeSpan CensusIntervalPerFile = TimeSpan.FromMilliseconds(100);

    public string Name => HealthReport.Service;

    public bool IsOn(ServiceContext facts) => true;

    public int MaxConcurrency(ServiceContext facts) => 1;

    public IEnumerable<Source> Sources(ServiceContext facts) =>
        [
            .. DegradedFiles.Sources(facts.Absent).Select(files => Unhealthy(files, facts)),
            Census(facts),
            IndexFill(facts),
        ];

    /// <summary>
    /// Indexes the data that an older format has stored. Later passes go along with a daily walk, and add what a node
    /// has stored before it learned of format 8.
    /// </summary>
    private static Source IndexFill(ServiceContext facts) =>
        new("indexes", new FileSource.Walk(WalkTarget.MissingRows), facts.Settings.ReviewInterval, (_, _, _) => null)
        {
            IsPersistent = true,
        };

    private static Source Unhealthy(FileSource files, ServiceContext facts) =>
        new(DegradedFiles.NameOf(files), files, facts.Settings.Interval, (item, now, tally) =>
        {
            foreach (var key in HealthCounts.KeysOf(files, item, now.Places))
                tally.Add(key);
            return null;
        }) { QuietInterval = files is FileSource.Rows { Fs: not null } ? RepairService.QuietInterval : TimeSpan.Zero };

    private static Source Census(ServiceContext facts)
    {
        var max = facts.Settings.ReviewInterval;
        return new(HealthCounts.Census, new FileSource.Walk(), max, CountPlacement)
        {
            IsPersistent = true,
            ShorterInterval = files => MinCensusInterval + (CensusIntervalPerFile * files),
        };
    }

    /// <summary>
    /// Counts the layouts, and the fault tolerance as if all copies were good. Other sources count current damage.
    /// </summary>
    private static Job? CountPlacement(SourceItem item, ServiceContext facts, Tally tally)
    {
        if (item.Entry?.File.Content is not { NeedsNoPlace: false, IsIrregular: false } content)
            return null;

        tally.Add(FaultTolerance.OfCopies(content.Layout, content.Locations.Select(facts.Places.Of)).Key);
        if (
            facts.Instance.Format >= Levels.SafeDefaultsFormat
            && content.Locations is [var first, ..]
            && facts.View.Filesystems.TryGetValue(first, out var fs)
        )
            tally.Add(UploadLayouts.KeyOf(fs.Report.Identity.Space, content.Layout));
        return null;
    }
}
