using System.Collections.Immutable;
using Eos.Identity;
using Eos.Kernel;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Chooses the filesystems of an upload, nearest to the client first.</summary>
/// <param name="lost">The filesystems that have refused connections during the request.</param>
internal sealed class UploadLocations(
    OpenWrite request,
    VirtualIdentity who,
    OperationFacts facts,
    ImmutableHashSet<FsId> lost
)
{
    public (ImmutableArray<FsId> Chosen, Refusal? Refusal) Choose(
        LayoutChoice choice,
        RequestOptions options,
        bool isSmall,
        string geotag
    )
    {
        var size = Math.Max(request.Size ?? 0, choice.Booking);
        var turn = isSmall ? facts.SmallTurns.Take(facts.Turn, facts.Now) : facts.Turn;
        var wanted = PlacementRequest.For(choice.Space, choice.Layout, size, turn) with
        {
            Excluded = [.. options.Excluded],
            Group = choice.Group,
            Policy = choice.Placement,
            ClientGeotag = who.Geotag,
        };
        if (ChooseBeside(choice, wanted) is { IsEmpty: false } near)
            return (near, null);
        var (chosen, full) = facts.PlaceUpload(wanted, [.. request.Excluded, .. lost]);
        var bytesAreHere = isSmall || request.Supersedes.Length > 0 || request.Sender != UploadSender.Client;
        return (ViewRules.WithNearestFirst(facts.View(), chosen, geotag, prefersOwn: bytesAreHere), full);
    }

    /// <summary>Places all replicas on filesystems that the client named, or returns none if that fails.</summary>
    private ImmutableArray<FsId> ChooseBeside(LayoutChoice choice, PlacementRequest wanted)
    {
        if (request.Beside.IsEmpty || choice.Layout.IsCoded)
            return [];
        var usable = facts.CandidatesAmong(request.Beside.Except(request.Excluded).Except(lost));
        var (near, refusal) = UploadPlacement.Choose(wanted, [.. usable.Where(c => !c.IsSuspect)], []);
        return refusal is null && near.Length == choice.Stripes ? near : [];
    }
}
