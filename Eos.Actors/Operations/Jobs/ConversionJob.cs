using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Rewrites a file in another layout or at other locations. The old copies stay in use until all new ones are stored
/// with the file's checksum. A conversion that is already done counts as a success.
/// </summary>
internal sealed class ConversionJob(SourceItem item, Conversion wanted, JobStart start) : JobOperation(item, start)
{
    /// <summary>
    /// The bytes per second from which the pause is estimated that a conversion needs between updates.
    /// </summary>
    private const ulong AssumedRate = 20_000_000;

    /// <summary>The group to move the file out of, keeping its layout; files elsewhere are skipped.</summary>
    public string? SourceGroup { get; init; }

    /// <summary>The allowed target groups; empty allows any.</summary>
    public ImmutableHashSet<string> Groups { get; init; } = [];

    /// <summary>Whether the job is part of a drain, and so gets the share of repairs.</summary>
    public bool IsDrain { get; init; }

    protected override async Task<IFinal> RunAsync()
    {
        if (await FindAsync() is not { Record: var file } found)
            return Ended();

        var health = Places.Evaluate(file.Content, Item.Findings);
        var layout = SourceGroup is null ? wanted.Layout : file.Content.Layout;
        if (health.IsEmpty || IsDone(file, health, layout))
            return Ended();
        if (health.Spare < 0)
            return Ended(RepairPlan.UnreadableError(health));

        IoClass = IsDrain ? IoClass.Repair : IoClass.Background;
        if (Namespace.FillRules.ValidateNoFill(file) is { } filling)
            return Ended(filling);
        var isMove =
            SourceGroup is not null && (NeedsFill(file) || health.Good.Any(place => place.Group != SourceGroup));
        if (
            !isMove
            && file.Content.Generation > 0
            && (Facts.Now - file.Times.Changed).TotalSeconds < file.Content.Size / AssumedRate
        )
            return Ended(new Refusal(Errno.Busy, "the file is being written; its conversion waits for a pause"));

        var (places, full) = Choose(found, health, layout);
        return Ended(full ?? await (isMove ? MoveAsync(found, places) : ConvertAsync(found, health, layout, places)));
    }

    /// <summary>
    /// Moves the copies out of the source group one at a time, which goes on beside the file's writers.
    /// </summary>
    private async Task<Refusal?> MoveAsync(FoundFile? found, ImmutableArray<FsId> targets)
    {
        for (; found is { Record.Content: var content }; found = await FindAsync())
        {
            var health = Places.Evaluate(content, Item.Findings);
            var leaving = health.All.Where(place => place.Group == SourceGroup).ToList();
            if (leaving.Count == 0)
                break;
            if (!content.Fills.IsEmpty || targets.RemoveRange(content.Locations) is not { IsEmpty: false } free)
                return new Refusal(Errno.TryAgain, "the locations of the file have changed");

            // The target's node should not get a second copy, not even until the next move.
            var moved = health.All.Except(leaving).Select(place => place.Node).ToList();
            var target = Places.Of(free.MinBy(fs => moved.Count(node => node == Places.Of(fs).Node)));
            var source = leaving.MinBy(place => place.Node != target.Node)!;
            if (await CopyAsync(found, health, target.Fs, source.Fs) is { } failure)
                return failure;
        }
        return null;
    }

    /// <summary>Checks whether the work is done. A queued job may be a rewrite, so it needs newer data too.</summary>
    private bool IsDone(FileRecord file, FileHealth health, LayoutId layout)
    {
        if (SourceGroup is not null)
            return health.All.All(place => place.Group != SourceGroup);
        return file.Content.Layout == layout
            && file.Open != Item.Job?.Open
            && health.All.All(place => IsWanted(place.Group));

        bool IsWanted(string group) =>
            wanted.Destination.Length == 0
            || wanted.Destination == group
            || wanted.Destination == ViewConfiguration.SpaceOf(group);
    }

    private (ImmutableArray<FsId> Places, Refusal? Refusal) Choose(FoundFile found, FileHealth health, LayoutId layout)
    {
        var space = wanted.Space.Length > 0 ? wanted.Space : ViewConfiguration.SpaceOf(health.Good[0].Group);
        var request = PlacementRequest.For(space, layout, found.Record.Content.Size, Facts.Turn) with
        {
            // A move that was interrupted goes on to the same group.
            Group = health.Good.FirstOrDefault(place => SourceGroup is not null && place.Group != SourceGroup)?.Group
                ?? wanted.Group,
            Policy = PlacementPolicy.Parse(wanted.Policy) ?? PlacementPolicy.Scattered,
        };
        var candidates = Facts
            .Candidates.Where(candidate =>
                candidate.Group != SourceGroup && (Groups.IsEmpty || Groups.Contains(candidate.Group))
            )
            .ToList();
        var (places, refusal) = Placement.Choose(request with { Excluded = found.Entry.Unlinked }, candidates);
        if (refusal is null)
            return (places, null);

        // The failure is transient if filesystems are only offline or still deleting old copies.
        var later = candidates.ConvertAll(candidate => candidate.AsIfUp());
        return (
            [],
            refusal with
            {
                Why = Placement.Choose(request, later).Refusal is null ? Errno.TryAgain : Errno.NoSpace,
            }
        );
    }

    private async Task<Refusal?> ConvertAsync(
        FoundFile found,
        FileHealth health,
        LayoutId layout,
        ImmutableArray<FsId> places
    )
    {
        var file = found.Record;
        var (open, (target, end)) = await WithOwnIdAsync(async call =>
            (new OpenId(call.Op), await OpenConversionAsync(found, layout, places, call))
        );
        if (end is Refused refused)
            return new Refusal(refused.Why == Errno.NoEntry ? Errno.TryAgain : refused.Why, refused.Text);

        var order = OrderFor(places[0], OrderKind.Convert, found, SourcesOf(health, null)) with { Target = target };
        var failure = await RunOrderAsync(order, layout.PhysicalOf(file.Content.Size));

        // Abandon the open to release the quota that it has reserved.
        if (failure is not null)
            Context.TellDirectory(new FstProtocol.AbandonOpen(found.Parent, Facts.NewOp(), open, file.Id));
        return failure;
    }
}
