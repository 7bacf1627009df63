using Eos.Admin;
using Eos.Fst;
using Eos.Instance;
using Eos.Operations;
using Eos.Views;

namespace Eos.Services;

/// <summary>
/// Repairs the files of an instance without indexes, such as one with a shared database. It walks the tree whenever the
/// disks change, and at an interval that grows with the number of files.
/// </summary>
[Deletion(DeletionKind.Exempt, "Must rebuild missing copies. Its jobs check before they destroy one.")]
internal sealed class WalkingRepairService(TimeSpan incompleteInterval) : IService
{
    /// <summary>The time added between two walks for each file, to keep their cost negligible.</summary>
    private static readonly TimeSpan IntervalPerFile = TimeSpan.FromMilliseconds(100);

    private static readonly FileSource AllFiles = new FileSource.Tree();

    private readonly RaisedReplicas _raised = new(AllFiles, incompleteInterval);

    public string Name => "walking-repair";

    public bool BacksOff => true;

    public bool IsOn(ServiceContext facts) => true;

    public int MaxConcurrency(ServiceContext facts) => CopyLimits.Total(facts);

    public Revision Revise(ServiceContext facts) => _raised.Revise(facts);

    public IEnumerable<Source> Sources(ServiceContext facts)
    {
        var raising = _raised.Sources(facts);
        if (facts.View.Filesystems.Count < 2)
            return raising;

        var walk = new Source($"walk:{FingerprintOf(facts)}", AllFiles, facts.Settings.ReviewInterval, Plan)
        {
            ShorterInterval = files => RepairService.QuietInterval + (IntervalPerFile * files),
            LetsJobsFinish = true,
        };
        return raising.Append(walk);
    }

    /// <summary>Returns a number that changes with everything that can make a repair necessary or possible.</summary>
    private static int FingerprintOf(ServiceContext facts)
    {
        var places = facts.Places;
        var start = HashCode.Combine(RaisedReplicas.OrderedAt(facts), HealthCounts.ReportedCopies(facts.View).Any());
        return facts
            .View.Filesystems.Keys.Union(facts.Absent)
            .Aggregate(start, (sum, fs) => HashCode.Combine(sum, fs, places.PresenceOf(fs), places.IsWritable(fs)));
    }

    /// <summary>No findings are stored without indexes, so the reports of the filesystems take their place.</summary>
    private static Job? Plan(SourceItem item, ServiceContext facts, Tally tally)
    {
        var findings =
            from fs in facts.View.NeedingAttention
            let isMissing = fs.Report.Missing.Contains(item.File)
            where isMissing || fs.Report.Broken.Contains(item.File)
            select new Finding(fs.Report.Identity.Id, isMissing ? CopyFault.Missing : CopyFault.DiskChecksum);
        return RepairService.Plan(item with { Findings = [.. findings] }, facts);
    }
}
