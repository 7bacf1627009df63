using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>
/// The base class of filesystem and group drains. It makes passes over a filesystem until it is empty, and records the
/// drain state in the filesystem's configuration.
/// </summary>
[Deletion(DeletionKind.Exempt, "Drops a copy only after replacing it, and the disk may be failing.")]
internal abstract class DrainService : IService
{
    /// <summary>
    /// The number of intervals for which the index must stay empty if the disk still reports files. A file that is
    /// being renamed briefly has no index row.
    /// </summary>
    private const int QuietIntervals = 6;

    /// <summary>The default number of jobs of a filesystem whose group is small, or has many other drains.</summary>
    private const int MinJobs = 10;

    private static readonly TimeSpan StallsAfter = TimeSpan.FromMinutes(10);

    private readonly Dictionary<(FsId, Instant), Progress> _progress = [];

    public abstract string Name { get; }

    public bool TakesBatches => true;

    public abstract bool IsOn(ServiceContext facts);

    public abstract int MaxConcurrency(ServiceContext facts);

    public IEnumerable<Source> Sources(ServiceContext facts)
    {
        var running = Members(facts)
            .Select(fs => (Heard: fs, Drain: DrainStatus.Of(fs.Configured)))
            .Where(fs => fs.Drain.IsRunning)
            .ToList();
        foreach (
            var ended in _progress
                .Keys.Except(running.Select(fs => (fs.Heard.Report.Identity.Id, fs.Drain.Started)))
                .ToList()
        )
            _progress.Remove(ended);
        var inGroup = running.CountBy(fs => fs.Heard.Report.Identity.Group).ToDictionary();
        return running.ConvertAll(fs => SourceOf(fs.Heard, fs.Drain, inGroup[fs.Heard.Report.Identity.Group], facts));
    }

    public virtual Revision Revise(ServiceContext facts)
    {
        var revision = Revision.None;
        var members = Members(facts).Select(fs => (Heard: fs, Drain: DrainStatus.Of(fs.Configured))).ToList();
        var onNode = members
            .Where(fs => fs.Drain.IsRunning)
            .CountBy(fs => fs.Heard.Report.Identity.Node)
            .ToDictionary();
        var perNode = facts.Limit("drain.max-fs-per-node") ?? int.MaxValue;

        // A drain that started without getting jobs would stall and expire.
        var maxDrains = Math.Min(ServiceRun.MaxPasses, CopyLimits.Total(facts) / MinJobs);
        foreach (var (heard, drain) in members)
        {
            var (id, node) = (heard.Report.Identity.Id, heard.Report.Identity.Node);
            if (drain.IsRunning)
                revision = Advance(revision, heard, drain, facts);
            else if (drain.State is not (DrainStatus.NoDrain or DrainStatus.Prepare or DrainStatus.Waiting))
                continue;
            else if (onNode.GetValueOrDefault(node) < perNode && onNode.Values.Sum() < maxDrains)
            {
                onNode[node] = onNode.GetValueOrDefault(node) + 1;
                revision = Begin(revision, heard, facts);
            }
            else if (drain.State != DrainStatus.Waiting)
                revision = revision.Named(heard.Report.Identity).With(id, DrainStatus.StateKey, DrainStatus.Waiting);
        }

        return revision;
    }

    /// <summary>Returns the filesystems to be emptied.</summary>
    protected abstract IEnumerable<ViewState.Heard> Members(ServiceContext facts);

    protected abstract Job Plan(SourceItem item, FstProtocol.FsIdentity from, ServiceContext facts);

    /// <summary>Returns how many times failed files are retried, and the delay between attempts.</summary>
    protected abstract (int Count, TimeSpan After) Retries(string space, ServiceContext facts);

    private static Revision Begin(Revision revision, ViewState.Heard fs, ServiceContext facts)
    {
        var id = fs.Report.Identity.Id;
        return revision
            .Named(fs.Report.Identity)
            .With(id, DrainStatus.StateKey, DrainStatus.Draining)
            .With(id, DrainStatus.StartedKey, facts.Now.Nanoseconds)
            .With(id, DrainStatus.TotalKey, fs.Report.Usage.Replicas);
    }

    private Source SourceOf(ViewState.Heard heard, DrainStatus drain, int drainsInGroup, ServiceContext facts)
    {
        var fs = heard.Report.Identity;
        if (!_progress.TryGetValue((fs.Id, drain.Started), out var progress))
            _progress[(fs.Id, drain.Started)] = progress = new Progress { Moved = facts.Now };

        progress.Now = facts.Now;
        var wasClosed = IsClosed(fs.Id, facts);
        var interval = facts.FilesOn(fs.Id) == 0 || progress.IsMoving ? TimeSpan.Zero : facts.Settings.Interval;
        return new Source(
            $"{fs.Id}:{drain.Started.Nanoseconds}",
            FileSource.OnFilesystem(fs.Id),
            progress.FailedPasses > 0 ? Retries(fs.Space, facts).After : Longer(interval, facts.Settings.Tick),
            JobOf
        )
        {
            Size = facts.FilesOn(fs.Id),
            MaxConcurrency = facts.Limit(fs.Space, "drainer.fs.ntx")
                ?? Math.Max(MinJobs, CopyLimits.OfGroup(fs.Group, facts) / drainsInGroup),
            Ended = report => progress.Note(report, wasClosed),
        };

        Job JobOf(SourceItem item, ServiceContext now, Tally tally) =>
            item.Entry?.File.Content.Holders.Contains(fs.Id) == true
                ? Plan(item, fs, now) with
                {
                    Ended = progress.Note,
                }
                : new Job("drop a ghost entry", start => new GhostJob(item, fs.Id, start));
    }

    private static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;

    /// <summary>Checks whether a filesystem accepts no new files and has no upload in progress.</summary>
    private static bool IsClosed(FsId fs, ServiceContext facts)
    {
        var heard = facts.View.Reported.GetValueOrDefault(fs);
        if (heard is { Report.Load.OpenForWrite: > 0 } && facts.Now - heard.At <= facts.Places.OfflineAfter)
            return false;

        return facts.Places.PresenceOf(fs) != Presence.Online && facts.OfflineSince.ContainsKey(fs)
            || heard?.Report is { Status: < FstProtocol.ConfigStatus.ReadOnly, Load.OpenForWrite: 0 };
    }

    private Revision Advance(Revision revision, ViewState.Heard fs, DrainStatus drain, ServiceContext facts)
    {
        var id = fs.Report.Identity.Id;
        if (!_progress.TryGetValue((id, drain.Started), out var progress))
            return revision;

        // A filesystem of a draining group accepts writes until it is empty.
        if (progress.SawNothing && fs.Report.Status >= FstProtocol.ConfigStatus.ReadOnly)
            return revision.With(id, FsConfiguration.StatusKey, "groupdrain");
        if (
            progress.EmptySince is { } since
            && (facts.FilesOn(id) == 0 || facts.Now - since >= QuietIntervals * facts.Settings.Interval)
        )
            return fs.Configured[DrainStatus.RetiresKey].Length > 0
                ? revision.Unregistered(fs.Report.Identity, fs.Configured)
                : revision
                    .With(id, FsConfiguration.StatusKey, "empty")
                    .With(id, DrainStatus.StateKey, DrainStatus.Drained);
        if (progress.FailedPasses > Retries(fs.Report.Identity.Space, facts).Count)
            return revision
                .With(id, DrainStatus.StateKey, DrainStatus.HasFailed)
                .With(id, DrainStatus.FailedKey, progress.Failed);

        var idle = facts.Now - progress.Moved;
        var period = DrainStatus.SecondsOf(fs.Configured, "drainperiod");
        var going = idle > StallsAfter ? DrainStatus.Stalling : DrainStatus.Draining;
        var state = !fs.IsGroupDraining && period > TimeSpan.Zero && idle > period ? DrainStatus.Expired : going;
        return state == drain.State ? revision : revision.With(id, DrainStatus.StateKey, state);
    }

    /// <summary>The progress of one drain under the current master.</summary>
    private sealed class Progress
    {
        /// <summary>The time of the last tick.</summary>
        public Instant Now { get; set; }

        public Instant Moved { get; set; }

        /// <summary>Whether the last pass moved any files.</summary>
        public bool IsMoving { get; private set; }

        public bool SawNothing { get; private set; }

        /// <summary>The time since which passes have found no files on a filesystem closed to writes.</summary>
        public Instant? EmptySince { get; private set; }

        /// <summary>The number of consecutive passes in which every file failed permanently.</summary>
        public int FailedPasses { get; private set; }

        public ulong Failed { get; private set; }

        public void Note(IFinal answer) => Moved = JobResult.Of(answer).Failure is null ? Now : Moved;

        public void Note(PassReport report, bool wasClosed)
        {
            SawNothing = report == default;
            IsMoving = report.Done > 0;
            EmptySince = SawNothing && wasClosed ? EmptySince ?? Now : null;
            FailedPasses = report is { Failed: > 0, Done: 0, Deferred: 0 } ? FailedPasses + 1 : 0;
            Failed = report.Failed;
        }
    }
}
