using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Traffic;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Creates the redirect to the head of an opened upload, with its signed capability.</summary>
internal sealed class UploadRedirect(OpenWrite request, VirtualIdentity who, OperationFacts facts)
{
    /// <inheritdoc cref="Capability.Client"/>
    public required TransferClient? Client { get; init; }

    /// <inheritdoc cref="HandleTerms.Replaces"/>
    public required FileId? Replaced { get; init; }

    public required CapabilityPace Pace { get; init; }

    /// <inheritdoc cref="Capability.Modified"/>
    public required Instant? Modified { get; init; }

    /// <summary>False if the filesystems have the data already, as a draft.</summary>
    public required bool ReservesSpace { get; init; }

    public IFinal Create(PreparedUpload upload, DirectoryProtocol.FileOpened opened)
    {
        var ((path, _, _), options, place, choice, _, way) = upload;
        var directory = place.Record;
        var plan = opened.Open.Plan;
        var places = ViewRules.Places(facts.View(), plan.Locations);
        if (places.Length < plan.Locations.Length)
            return new Refused(
                request.Head.Op,
                Errno.NetworkUnreachable,
                $"{path}: a chosen filesystem is no longer known"
            );
        var handle = Client is null ? null : CreateHandleOptions(options);
        var hasDraft = handle is { IsDirect: false };
        var isBeside = !plan.Layout.IsCoded && plan.Locations.All(fs => request.Intent.Beside.Contains(fs));
        var capability = new Capability(
            CapabilityOperation.Write,
            opened.Open.Id,
            plan.File,
            opened.Directory,
            path.ToShortString(),
            places,
            new CapabilityContent(
                plan.Layout,
                new Checksum(plan.Layout.Checksum, options.Checksum),
                ReservesSpace ? plan.Size : null,
                hasDraft ? SizeRules.Smallest(directory.Attributes) : 0,
                Math.Min(facts.Settings.MaxFileSize, SizeRules.Largest(directory.Attributes)),
                ReservesSpace ? Math.Max(plan.Size ?? 0, choice.Booking) : 0
            ),
            new CapabilityGrant(who.Uid, who.Gid, facts.Now + facts.Settings.CapabilityLife)
        )
        {
            Pace = Pace,
            Modified = Modified,
            Handle = handle,
            Client = Client,
            Allowed = hasDraft ? plan.Limit : null,
            IsJoin = request.Intent.Opening == Opening.Join && isBeside,
            LinksParts = request.Publication.Parts.Length > 0,
            IsPull = request.Intent.Opening == Opening.Join && !isBeside,
            Receipt = opened.Receipt,
            IsSmall = way.IsSmall,
            IsHeld = way.IsHeld,
            FansOut = true,
        };

        // The writes to an open file were acknowledged already, so its quota must not be checked again.
        var isOpenFile = request.Head.Open is not null || MountAuthor.Of(request.Head.Op) != 0;
        return new Redirect(
            request.Head.Op,
            places[0].Host,
            places[0].Port,
            path.ToShortString(),
            facts.Sign(capability),
            plan.File,
            opened.Open.Id,
            0
        )
        {
            Locations = plan.Locations,
            QuotaLeft = plan.Size is null && !isOpenFile ? plan.Limit : null,
            IsOutdated = !plan.Locations.All(facts.Places.IsWritable),
            ServerKeys = facts.KeysOf(places[0]),
            Warning = TeamDirectory.Warn(directory, plan)
                ?? Placement.Weakness(
                    PlacementRequest.For(choice.Space, plan.Layout, 0, 0),
                    plan.Locations,
                    facts.CandidatesAmong(plan.Locations)
                ),
        };
    }

    /// <summary>Returns the handle options. An announced size or checksum makes the upload all-or-nothing.</summary>
    private HandleTerms CreateHandleOptions(RequestOptions options)
    {
        if (request.Intent.Opening is Opening.Transfer or Opening.Join)
            return HandleHolder.Direct(who);
        var holder = new HandleHolder(who)
        {
            Replaces = Replaced,
            Overwrites = request.Overwrite,
            Mode = request.Intent.Mode,
            Options = request.Options,
        };
        var isAllOrNothing =
            request.Intent.Opening == Opening.HandleAllOrNothing
            || options.TargetSize is not null
            || options.Checksum.Length > 0;
        return new HandleTerms(holder.Write(), isAllOrNothing, IsNew: Replaced is null)
        {
            Replaces = Replaced,
            Overwrites = request.Overwrite,
        };
    }
}
