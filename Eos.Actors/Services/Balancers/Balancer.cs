using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Services;

/// <summary>A filesystem from which files may be moved in a balancing round.</summary>
/// <param name="Level">The name of its fill level in the plan: its own id, its group or its geotag.</param>
/// <param name="Plan">Plans and reserves the move of a healthy file, or returns null if the file stays.</param>
internal sealed record BalanceSource(
    FsId Fs,
    FillPlan Levels,
    string Level,
    Func<SourceItem, FileHealth, PlannedMove?> Plan
);

/// <summary>A move job, with the target and the bytes that were reserved for it in the fill plan.</summary>
internal sealed record PlannedMove(Job Job, string Target, double Bytes);

/// <summary>
/// The base class of balancers. Each round plans from one snapshot of the fill levels and tracks its own moves. The
/// next round starts once reports reflect those moves, so that nothing is moved back and forth.
/// </summary>
[Deletion(DeletionKind.Cleanup, "Moves copies by disk usage, regardless of their age.")]
internal abstract class Balancer : IService
{
    /// <summary>The max duration of a round. Users also change the fill levels, so a plan goes stale.</summary>
    private static readonly TimeSpan MaxRoundDuration = TimeSpan.FromMinutes(10);

    /// <summary>
    /// The time allowed for deleting the old copies of a move, which are dropped in batches after it.
    /// </summary>
    private static readonly TimeSpan DeletionDelay = TimeSpan.FromSeconds(2);

    private List<(BalanceSource Giver, Source Source)> _round = [];
    private Instant _roundStart;
    private Instant _lastMove;
    private Instant _now;
    private ulong? _changes;
    private int _unfinished;
    private bool _isPlanning;

    /// <summary>The service name, which is also the space setting that enables the balancer.</summary>
    public abstract string Name { get; }

    public bool TakesBatches => true;

    /// <summary>The max concurrent moves from one filesystem. A move gets its target only when one is free.</summary>
    protected virtual int MaxMovesPerSource => int.MaxValue;

    public bool IsOn(ServiceContext facts) => facts.SpacesWith(Name).Any();

    public int MaxConcurrency(ServiceContext facts) =>
        (int)facts.SpacesWith(Name).Sum(space => MaxJobsIn(space, facts));

    public IEnumerable<Source> Sources(ServiceContext facts)
    {
        _now = facts.Now;
        var interval = TimeSpan.FromSeconds(
            facts.SpacesWith(Name).Min(space => facts.Number(space, "balancer.update.interval"))
        );
        var isChanged = _changes != facts.Instance.Changes;
        if ((isChanged || facts.Now - _roundStart >= interval) && AreMovesReported(facts))
        {
            _round =
            [
                .. facts
                    .SpacesWith(Name)
                    .SelectMany(space => FindSources(space, facts))
                    .Where(HasExcess)
                    .Select(giver => (giver, SourceOf(giver, interval))),
            ];
            _changes = facts.Instance.Changes;
            _roundStart = facts.Now;
            _isPlanning = true;
        }
        else if (isChanged || facts.Now - _roundStart > MaxRoundDuration)
            _isPlanning = false;

        return _round.Where(planned => _isPlanning && HasExcess(planned.Giver)).Select(planned => planned.Source);
    }

    protected abstract double MaxJobsIn(string space, ServiceContext facts);

    protected abstract IEnumerable<BalanceSource> FindSources(string space, ServiceContext facts);

    /// <summary>Checks whether a copy can move to the target filesystem without making the file less safe.</summary>
    protected static bool CanMoveTo(
        Candidate target,
        FsId source,
        SourceItem item,
        FileHealth health,
        IReadOnlyDictionary<FsId, Candidate> all
    )
    {
        var content = item.Entry!.File.Content;
        if (
            !target.Writable
            || target.IsSuspect
            || target.Usable <= ShareOf(content)
            || content.Locations.Contains(target.Fs)
            || item.Entry.Unlinked.Contains(target.Fs)
        )
            return false;

        var others = content
            .Locations.Where(fs => fs != source)
            .Select(fs => all.GetValueOrDefault(fs)?.Geotag ?? "")
            .ToList();
        return RepairPlan.KeepsSpread(
                health,
                health.Good.First(place => place.Fs == source),
                target.Node,
                target.Device
            )
            && Nearness(target.Geotag) <= Nearness(all[source].Geotag);

        int Nearness(string geotag) => others.Sum(other => Geotags.Common(other, geotag));
    }

    /// <summary>Returns the number of bytes that a file occupies on each of its filesystems.</summary>
    protected static ulong ShareOf(Content content) => content.Size / (ulong)content.Layout.Needed;

    protected static Job MoveCopy(SourceItem item, FsId from, FsId to) =>
        new($"move from filesystem {from} to {to}", start => new CopyJob(item, from, to, moves: true, start)
        {
            IsOptional = true,
        });

    protected static Dictionary<FsId, Candidate> CandidatesOf(ServiceContext facts) =>
        ViewRules.Candidates(facts.View, facts.Now, facts.Places.OfflineAfter).ToDictionary(candidate => candidate.Fs);

    private static bool HasExcess(BalanceSource giver) => giver.Levels.IsSource(giver.Level);

    private bool AreMovesReported(ServiceContext facts) =>
        _unfinished == 0
        && facts.View.Filesystems.Values.All(fs =>
            fs.At > _lastMove + DeletionDelay + facts.Settings.Interval
            || !ViewRules.Serves(fs, facts.Now, facts.Places.OfflineAfter)
        );

    private Source SourceOf(BalanceSource giver, TimeSpan interval) =>
        new($"from:{giver.Fs}", FileSource.OnFilesystem(giver.Fs), interval, (item, facts, _) =>
            Plan(giver, item, facts)
        )
        {
            LetsJobsFinish = true,
            MaxConcurrency = MaxMovesPerSource,
        };

    private Job? Plan(BalanceSource giver, SourceItem item, ServiceContext facts)
    {
        if (!_isPlanning || item.Entry is not { File.Content: var content } || !content.Locations.Contains(giver.Fs))
            return null;

        var health = facts.Places.Evaluate(content, item.Findings);
        if (health.State != FileState.Healthy || giver.Plan(item, health) is not { } move)
            return null;

        _unfinished++;
        return move.Job with
        {
            Ended = answer =>
            {
                _unfinished--;
                move.Job.Ended?.Invoke(answer);
                if (JobResult.Of(answer).Bytes > 0)
                    _lastMove = _now;
                else
                    giver.Levels.Cancel(giver.Level, move.Target, move.Bytes);
            },
        };
    }
}
