using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Stores a file again, in another layout or at other places. The old copies serve until all new ones are stored and
/// have the file's checksum. What is done already is no failure.
/// </summary>
internal sealed class ConversionJob(SourceItem item, Conversion wanted, JobStart start) : JobOperation(item, start)
{
    /// <summary>The job is only for a file that is still in this group, and the file keeps its layout.</summary>
    public string? Leaves { get; init; }

    /// <summary>The groups that may take the file; empty: any.</summary>
    public ImmutableHashSet<string> Groups { get; init; } = [];

    protected override async Task<IFinal> RunAsync()
    {
        if (await FindAsync() is not { Record: var file } found)
            return Ended();

        var health = Places.Judge(file.Content, Item.Findings);
        var layout = Leaves is null ? wanted.Layout : file.Content.Layout;
        if (health.IsEmpty || IsDone(file, health, layout))
            return Ended();
        if (health.Spare < 0)
            return Ended(RepairPlan.WhyUnreadable(health));

        var (places, full) = Choose(found, health, layout);
        return Ended(full ?? await ConvertAsync(found, health, layout, places));
    }

    /// <summary>A queued job is also done only if the bytes were written since: it may ask for a rewrite.</summary>
    private bool IsDone(FileRecord file, FileHealth health, LayoutId layout)
    {
        if (Leaves is not null)
            return health.All.All(place => place.Group != Leaves);
        return file.Content.Layout == layout
            && file.Open != Item.Job?.Open
            && health.All.All(place => IsWanted(place.Group));

        bool IsWanted(string group) =>
            wanted.Place.Length == 0 || wanted.Place == group || wanted.Place == ViewConfiguration.SpaceOf(group);
    }

    private (ImmutableArray<FsId> Places, Refusal? Refusal) Choose(FoundFile found, FileHealth health, LayoutId layout)
    {
        var space = wanted.Space.Length > 0 ? wanted.Space : ViewConfiguration.SpaceOf(health.Good[0].Group);
        var request = PlacementRequest.For(space, layout, found.Record.Content.Size, Facts.Turn) with
        {
            Group = wanted.Group,
            Policy = PlacementPolicy.Parse(wanted.Policy) ?? PlacementPolicy.Scattered,
        };
        var candidates = Facts
            .Candidates.Where(candidate =>
                candidate.Group != Leaves && (Groups.IsEmpty || Groups.Contains(candidate.Group))
            )
            .ToList();
        var (places, refusal) = Placement.Choose(request with { Excluded = found.Entry.Unlinked }, candidates);
        if (refusal is null)
            return (places, null);

        // it passes if filesystems only are down, or still delete earlier bytes
        var later = candidates.ConvertAll(candidate =>
            candidate with
            {
                Writable = candidate.Writable || candidate.IsDown,
            }
        );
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

        // the open has booked quota
        if (failure is not null)
            Context.TellDirectory(new FstProtocol.AbandonOpen(found.Parent, Facts.NewOp(), open, file.Id));
        return failure;
    }
}
