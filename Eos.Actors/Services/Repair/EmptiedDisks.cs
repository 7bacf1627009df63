using Eos.Fst;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Services;

/// <summary>
/// Rebuilds the files of disks that miss more copies than a report can list, such as replaced ones. The reports alone
/// would not keep a group busy, so the disk's index is read instead.
/// </summary>
internal sealed class EmptiedDisks
{
    private readonly SortedDictionary<FsId, (Stage Stage, ulong Files)> _disks = [];

    private enum Stage
    {
        /// <summary>Counts the files, for the estimate of the time left.</summary>
        Count,
        Urgent,
        Rest,

        /// <summary>Waits until the disk's report has emptied, so that the passes are not repeated.</summary>
        Done,
    }

    public List<Source> Sources(ServiceContext facts)
    {
        var overflowing = facts
            .View.NeedingAttention.Where(fs => fs.Report.Missing.Length >= DamageRules.MaxReported)
            .Select(fs => fs.Report.Identity.Id)
            .ToHashSet();
        foreach (var fs in overflowing)
            _disks.TryAdd(fs, (Stage.Count, 0ul));
        foreach (var (fs, (stage, _)) in _disks.ToList())
            if (facts.Places.PresenceOf(fs) != Presence.Online || (stage == Stage.Done && !overflowing.Contains(fs)))
                _disks.Remove(fs);

        return
        [
            .. _disks
                .Where(disk => disk.Value.Stage != Stage.Done)
                .Select(disk => SourceOf(disk.Key, disk.Value.Stage, disk.Value.Files)),
        ];
    }

    private Source SourceOf(FsId fs, Stage stage, ulong files) =>
        new(
            $"emptied:{fs}:{stage}".ToLowerInvariant(),
            FileSource.OnFilesystem(fs),
            TimeSpan.MaxValue,
            (item, now, _) => stage == Stage.Count ? null : Plan(item, fs, stage == Stage.Urgent, now)
        )
        {
            Size = files,
            Ended = report => _disks[fs] = (stage + 1, report.Seen - report.Done),
        };

    /// <summary>Plans for a file without findings. The others have a source of their own.</summary>
    private static Job? Plan(SourceItem item, FsId fs, bool isUrgent, ServiceContext facts)
    {
        if (item is not { Entry.File.Content: var content, Findings.IsEmpty: true })
            return null;

        var presumed = item with { Findings = [new Finding(fs, CopyFault.Missing)] };
        if (isUrgent != facts.Places.Evaluate(content, presumed.Findings).Spare <= 0)
            return null;
        return new Job("repair", start => new RepairJob(item, start) { EmptiedFilesystem = fs })
        {
            SharedLimits = CopyLimits.Of(presumed, facts),
        };
    }
}
