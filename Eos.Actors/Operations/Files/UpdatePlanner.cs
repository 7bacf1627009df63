using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>The reason why an update cannot be opened now.</summary>
/// <param name="MayPass">Whether the client is to retry without seeing the error.</param>
internal sealed record UpdateShortage(Refusal Error, bool MayPass);

/// <summary>
/// Finds the filesystems for one update. It goes on without locations that are offline, failing or about to restart. If
/// too few remain, another disk takes over by a <see cref="Fill"/>. A single server goes on with its last working disk.
/// </summary>
/// <param name="online">See <see cref="UpdatePlacement.Online"/>.</param>
/// <param name="lost">The filesystems that have just refused a connection.</param>
internal sealed class UpdatePlanner(
    OpenUpdate request,
    FileEntry entry,
    ImmutableArray<FsId> online,
    ImmutableHashSet<FsId> lost,
    OperationFacts facts
)
{
    private static readonly ImmutableHashSet<FsId> None = [];

    private readonly UpdatePlacement _placement = new(entry.File, online);
    private readonly ImmutableArray<FsId> _drained = ViewRules.Drained(facts.View());

    private Content Content => entry.File.Content;

    private ImmutableArray<FsId> OnlineLocations => online.RemoveAll(fs => !Content.Locations.Contains(fs));

    /// <summary>The filesystems that the file's redundancy depends on, and that are not online.</summary>
    private IEnumerable<FsId> Missing =>
        (FillPolicy.NeedsFills(Content) ? Content.Locations.Add(Content.ActiveFill!.Target) : Content.Locations).Except(
            online
        );

    /// <summary>Returns the locations for reading the file through a handle.</summary>
    public (UpdateTargets? Targets, UpdateShortage? Shortage) PlanRead() =>
        OnlineLocations.Length >= Content.Layout.Needed
            ? (new(OnlineLocations), null)
            : (
                null,
                Shortage(
                    Content.Layout.Needed,
                    MayReturnSoon(facts.Settings.LossPatience) || IsRestarting || HasReturned([])
                )
            );

    /// <param name="readOnly">The locations that are mounted read-only.</param>
    public (UpdateTargets? Targets, UpdateShortage? Shortage) Plan(ImmutableArray<FsId> readOnly)
    {
        var min = FillPolicy.MinCopies(Content);
        // The time in which a node's loss is noticed counts toward the writer's stall too.
        if (Missing.Except(_drained).Any() && MayReturnSoon(facts.Settings.LossPatience / 2))
            return (null, Shortage(min, mayPass: true));

        var avoided = request.Avoided.ToImmutableHashSet();
        var unwanted = avoided.Union(
            online.Where(fs => _drained.Contains(fs) || UpdateHealth.IsUnfit(facts.View(), fs, entry.File.Id))
        );
        if ((Choose(unwanted, entry.File.Id) ?? ChooseInPlace(unwanted) ?? ChooseLastDisk(unwanted)) is { } targets)
            return (targets, null);

        if ((Choose(avoided, failed: default) ?? ChooseLastDisk(avoided)) is { } lastResort)
            return (lastResort, null);
        if (_placement.Existing(None) is not null)
            return (
                null,
                new(
                    OpenUpdate.WithoutTakeover(new(Errno.InputOutput, $"filesystem {request.Avoided[0]} has failed")),
                    MayPass: false
                )
            );

        var mayPass = OnlineLocations.Length >= Content.Layout.Needed && JustLost(facts.Settings.LossPatience).Any();
        var shortage = Shortage(
            min,
            mayPass || MayReturnSoon(facts.Settings.LossPatience) || IsRestarting || HasReturned(readOnly)
        );
        if (OnlineLocations.Length >= Content.Layout.Needed)
            shortage = shortage with { Error = OpenUpdate.WithoutTakeover(shortage.Error) };
        return (null, shortage);
    }

    /// <summary>Checks whether a missing filesystem was lost so recently that it may be back in a moment.</summary>
    private bool MayReturnSoon(TimeSpan within) => facts.IsLearning || JustLost(within).Any(Missing.Contains);

    private bool IsRestarting =>
        Missing.Any(fs => _drained.Contains(fs) && facts.Places.PresenceOf(fs) == Presence.Away);

    /// <summary>Checks whether a filesystem that the open missed is now online, so that a retry will find it.</summary>
    private bool HasReturned(ImmutableArray<FsId> readOnly) =>
        Missing.Except(readOnly).Except(lost).Any(fs => facts.Places.PresenceOf(fs) == Presence.Online);

    private IEnumerable<FsId> JustLost(TimeSpan within) =>
        lost.Union(ViewRules.JustLost(facts.View(), facts.Now, within));

    /// <param name="failed">The file whose failed updates rule out the target of a fill, or 0 to ignore them.</param>
    private UpdateTargets? Choose(ImmutableHashSet<FsId> excluded, FileId failed)
    {
        if (_placement.Existing(excluded) is { } existing)
            return existing;

        var unable = facts.Candidates.Where(one =>
            _drained.Contains(one.Fs) || UpdateHealth.IsUnfit(facts.View(), one.Fs, failed)
        );
        var notAsTarget = unable.Select(one => one.Fs).Union(lost).ToHashSet();
        var candidates = facts.Candidates.Select(one =>
            notAsTarget.Contains(one.Fs) ? one with { Writable = false } : one
        );
        return _placement.WithNewFill(excluded, candidates, entry.Unlinked, facts.Turn);
    }

    /// <summary>
    /// Lets a working disk replace its own copy, which has failed the update by being missing or damaged.
    /// </summary>
    private UpdateTargets? ChooseInPlace(ImmutableHashSet<FsId> excluded) =>
        request
            .Avoided.Where(fs =>
                OnlineLocations.Contains(fs) && facts.Places.IsWritable(fs) && !UpdateHealth.IsUnfit(facts.View(), fs)
            )
            .Select(fs => _placement.WithFillInPlace(excluded, fs))
            .FirstOrDefault();

    private UpdateTargets? ChooseLastDisk(ImmutableHashSet<FsId> excluded) =>
        facts.Format >= Levels.SafeDefaultsFormat && facts.Places.IsOnSingleServer(Content)
            ? _placement.OnLastDisk(excluded)
            : null;

    private UpdateShortage Shortage(int min, bool mayPass)
    {
        var parts = Content.Layout.IsCoded ? "stripes" : "replicas";
        var text = $"{OnlineLocations.Length} of its {Content.Locations.Length} {parts} are online; it needs {min}";
        return new(new(Errno.TryAgain, text), mayPass);
    }
}
