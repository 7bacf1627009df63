using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Chooses the layout of an upload and its filesystems, nearest to the client first.</summary>
internal sealed class UploadLocations(
    OpenWrite request,
    VirtualIdentity who,
    OperationFacts facts,
    RequestOptions options
)
{
    /// <inheritdoc cref="OpenWriteOperation.InPlace"/>
    public required ImmutableArray<FsId> InPlace { get; init; }

    public required bool IsSmall { get; init; }

    public required string Geotag { get; init; }

    /// <summary>Chooses the layout from the settings of the client, the space and the directory.</summary>
    public (LayoutChoice Choice, Refusal? Refusal) ChooseLayout(DirectoryRecord directory)
    {
        var asked = request.Checksum is { } type
            ? options with
            {
                Layout = options.Layout.SetItem("checksum", type.Name()),
            }
            : options;
        return LayoutPolicy.FindSpace(
            facts.QuestionOf(directory.Attributes) with
            {
                Asked = asked,
                MayPass = who.IsSudoer,
            }
        );
    }

    /// <param name="lost">The filesystems that have refused connections during the request.</param>
    public (ImmutableArray<FsId> Chosen, Refusal? Refusal) Choose(LayoutChoice choice, ImmutableHashSet<FsId> lost)
    {
        if (!InPlace.IsEmpty)
            return (InPlace, InPlace.Any(lost.Contains) ? new(Errno.NoSpace, "no space for the file") : null);

        var size = Math.Max(request.Size ?? 0, choice.Booking);
        var turn = IsSmall ? facts.SmallTurns.Take(facts.Turn, facts.Now) : facts.Turn;
        var wanted = PlacementRequest.For(choice.Space, choice.Layout, size, turn) with
        {
            Excluded = [.. options.Excluded],
            Group = choice.Group,
            Policy = choice.Placement,
            ClientGeotag = who.Geotag,
            IsDataHere = request.Source.Sender != UploadSender.Client && facts.ForwardedFrom is null,
        };
        if (ChooseBeside(choice, wanted, lost) is { IsEmpty: false } near)
            return (near, null);
        var (chosen, full) = facts.PlaceUpload(wanted, [.. request.Excluded, .. lost]);
        var bytesAreHere =
            IsSmall || request.Publication.Supersedes.Length > 0 || request.Source.Sender != UploadSender.Client;
        return (ViewRules.WithNearestFirst(facts.View(), chosen, Geotag, prefersOwn: bytesAreHere), full);
    }

    /// <summary>Places all replicas on filesystems that the client named, or returns none if that fails.</summary>
    private ImmutableArray<FsId> ChooseBeside(LayoutChoice choice, PlacementRequest wanted, ImmutableHashSet<FsId> lost)
    {
        if (request.Intent.Beside.IsEmpty || choice.Layout.IsCoded)
            return [];
        var usable = facts.CandidatesAmong(request.Intent.Beside.Except(request.Excluded).Except(lost));
        var (near, refusal) = UploadPlacement.Choose(wanted, [.. usable.Where(c => !c.IsSuspect)], []);
        return refusal is null && near.Length == choice.Stripes ? near : [];
    }
}
