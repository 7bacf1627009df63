using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;

namespace Eos.Services;

/// <summary>
/// Rebuilds bad and missing copies and corrects surplus and misplaced ones, starting with the files most at risk.
/// </summary>
/// <param name="incompleteInterval">How often to search for files that were written with too few copies.</param>
[Deletion(DeletionKind.Exempt, "Must rebuild missing copies. Its jobs check before they destroy one.")]
internal sealed class RepairService(TimeSpan incompleteInterval) : IService
{
    /// <summary>The poll interval for an empty source, such as a dead filesystem, which gets no new files.</summary>
    public static readonly TimeSpan QuietInterval = TimeSpan.FromMinutes(5);

    private readonly EmptiedDisks _emptied = new();
    private readonly RaisedReplicas _raised = new(new FileSource.Walk(), incompleteInterval);

    public string Name => RunnerProtocol.Repair;

    public bool BacksOff => true;

    public bool TakesBatches => true;

    public bool IsOn(ServiceContext facts) => facts.IsOn("repair.status");

    public int MaxConcurrency(ServiceContext facts) => facts.Limit("repair.ntx") ?? CopyLimits.Total(facts);

    public Revision Revise(ServiceContext facts) => _raised.Revise(facts);

    public IEnumerable<Source> Sources(ServiceContext facts)
    {
        var interval = facts.Settings.Interval;
        var dead = facts.Absent.Where(fs => facts.Places.PresenceOf(fs) == Presence.Dead).ToList();
        return
        [
            new("queue", new FileSource.Queue(Name), interval, (item, _, _) => Examine(item))
            {
                QuietInterval = QuietInterval,
            },
            new("findings", DegradedFiles.Damaged, interval, (item, now, _) =>
                Examine(item) with
                {
                    SharedLimits = CopyLimits.Of(item, now),
                }
            ),
            .. dead.Select(fs => OnDead(fs, isUrgent: true)),
            .. _emptied.Sources(facts),
            new("incomplete", FileSource.Incomplete, incompleteInterval, (item, now, _) => Plan(item, now)),
            .. SingleCopies(facts),
            .. dead.Select(fs => OnDead(fs, isUrgent: false)),
            new("crowded", FileSource.Crowded, interval, (item, now, _) => Spread(item, now)),
            // Copies that a command dropped or added are left for a while, as the administrator may not be done.
            new("degraded", FileSource.Degraded, facts.Settings.Grace + interval, (item, now, _) => Plan(item, now))
            {
                StartsLate = true,
                IsPersistent = true,
            },
            .. AfterNewDisk(facts),
            .. _raised.Sources(facts),
            new("review", new FileSource.Walk(), facts.Settings.ReviewInterval, (item, now, _) => Plan(item, now))
            {
                StartsLate = true,
                IsPersistent = true,
            },
        ];

        Source OnDead(FsId fs, bool isUrgent) =>
            new($"{(isUrgent ? "urgent" : "dead")}:{fs}", FileSource.OnFilesystem(fs), interval, (item, now, _) =>
                Plan(item, now, isUrgent)
            )
            {
                Size = facts.FilesOn(fs),
                QuietInterval = QuietInterval,
            };
    }

    /// <summary>
    /// Finds the files that were stored, or were raised, with one replica. A file that has dropped a replica waits for
    /// the source <c>degraded</c>, unless a disk is added.
    /// </summary>
    private IEnumerable<Source> SingleCopies(ServiceContext facts)
    {
        if (facts.View.Filesystems.Count < 2)
            yield break;

        yield return new("single", FileSource.Degraded, incompleteInterval, (item, now, _) =>
            item.Entry?.File.Content.Drops == 0 ? AddReplica(item, now) : null
        );

        var newest = facts.View.Filesystems.Keys.Last();
        if (facts.Places.IsWritable(newest))
            yield return new($"single:{newest}", FileSource.Degraded, TimeSpan.MaxValue, (item, now, _) =>
                AddReplica(item, now)
            )
            {
                LetsJobsFinish = true,
            };
    }

    /// <summary>Plans a job for a file with one replica, once another disk of its group is writable.</summary>
    private static Job? AddReplica(SourceItem item, ServiceContext facts) =>
        item.Entry?.File.Content.Locations is [var only] && facts.Places.HasWritablePeer(only)
            ? Plan(item, facts)
            : null;

    /// <summary>
    /// Schedules one walk after a disk is added, since some files may now have a better placement. The source name
    /// includes the highest fsid, so that the walk is not repeated.
    /// </summary>
    private static IEnumerable<Source> AfterNewDisk(ServiceContext facts)
    {
        var filesystems = facts.View.Filesystems;
        var hasSeveralNodes = filesystems.Values.DistinctBy(fs => fs.Report.Identity.Node).Skip(1).Any();
        if (!hasSeveralNodes && !filesystems.Values.DistinctBy(fs => fs.Report.Usage.Device).Skip(1).Any())
            yield break;

        var newest = filesystems.Keys.Concat(facts.Absent).Max();
        var name = hasSeveralNodes ? $"spread:{newest}" : $"spread:devices:{newest}";
        yield return new(name, new FileSource.Walk(), TimeSpan.MaxValue, (item, now, _) =>
            item.Entry is { File.Content: var content } && now.Places.IsCrowded(content)
                ? new Job("spread", start => new RepairJob(item, start) { RecordsCrowding = true })
                : null
        )
        {
            IsPersistent = true,
        };
    }

    /// <summary>Plans a job for a file with too many copies on one node, once a better location is writable.</summary>
    private static Job? Spread(SourceItem item, ServiceContext facts) =>
        item.Entry is { File.Content: var content }
        && facts.Places.Evaluate(content, item.Findings) is { State: FileState.Crowded } health
        && facts.Places.CanSpread(health)
            ? Plan(item, facts)
            : null;

    /// <summary>Creates a job that verifies all copies of a damaged file and optionally repairs them.</summary>
    public static Job Examine(SourceItem item, bool repairs = true, bool isBestEffort = false)
    {
        var isInDoubt = item.Job is null && item.Findings.All(found => found.Fault == CopyFault.Offline);

        // A copy verifies its source, so reading the source beforehand would halve the rate of a rebuild.
        var isMissing = item.Job is null && item.Findings.All(found => found.Fault == CopyFault.Missing);
        var kind = isInDoubt || (isMissing && repairs && !isBestEffort) ? OrderKind.Look : OrderKind.Verify;
        return new Job(repairs ? "verify and repair" : "verify", start => new RepairJob(item, start)
        {
            Examines = kind,
            Repairs = repairs,
            IsBestEffort = isBestEffort,
        });
    }

    /// <param name="isUrgent">Selects files with no redundancy left, the others, or (if null) all.</param>
    public static Job? Plan(SourceItem item, ServiceContext facts, bool? isUrgent = null)
    {
        if (item.Entry is not { File.Content: var content })
            return null;

        var health = facts.Places.Evaluate(content, item.Findings);
        if (isUrgent is { } urgent && urgent != health.Spare <= 0)
            return null;
        if (content.Fills.IsEmpty && (!NeedsWork(health) || WaitsForDisk(content, health, facts)))
            return null;

        var job = item.Findings.IsEmpty ? new Job("repair", start => new RepairJob(item, start)) : Examine(item);
        return job with { SharedLimits = CopyLimits.Of(item, facts) };
    }

    /// <summary>Checks whether a single server has no writable disk for a file's second replica.</summary>
    private static bool WaitsForDisk(Content content, FileHealth health, ServiceContext facts) =>
        health is { State: FileState.Degraded, Good: [var only] }
        && facts.Places.IsOnSingleServer(content)
        && !facts.Places.HasWritablePeer(only.Fs);

    /// <summary>Checks whether a repair can help. Unreadable files are left to <c>eos health</c>.</summary>
    private static bool NeedsWork(FileHealth health) =>
        health.State switch
        {
            FileState.Degraded => health.Good.Length + health.Offline.Length < health.Wanted,
            FileState.Surplus or FileState.Crowded => true,
            _ => false,
        };
}
