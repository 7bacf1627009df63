using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Opening a file whose bytes are changed in place. All its replicas change together, so all must be there: an update
/// never lowers their number.
/// </summary>
public sealed class OpenUpdateOperation(OpenUpdate request, VirtualIdentity who, OperationFacts facts)
    : OpenOperation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseFileAsync(request.Path);
        if (refused is not null)
            return refused;
        var ((real, found), end) = await LookAtAsync(path, follow: true);
        if (end is not null)
            return end;
        if (AccessRules.Check(Caller, found.Self, Intent.Update, found.Entry) is { } denied)
            return Refuse(denied, path);
        if (found.Entry is ChildEntry or FileEntry { File.IsLink: true })
            return Refuse(Errno.IsADirectory, $"{path}: is a directory");
        if (found.Entry is not FileEntry { File: var file })
            return Refuse(Errno.NoEntry, $"{path}: no such file or directory");
        if (AgainstUpdating(file) is { } against)
            return Refuse(against, path);
        if (file.Content.LacksStripes || await ArrangeAsync(file) is not { } places)
            return NotAllOnline(path, file.Content);

        var attributes = AttributeRules.Effective(Caller, found.Self);
        var space = SpaceAttributes.SpaceOf(attributes) is { Length: > 0 } named ? named : Facts.Settings.Usual.Space;
        var (directory, missing) = await KnowEffectiveAsync(real.Parent);
        if (missing is not null)
            return missing;
        var (exceeded, left) = await AskQuotaAsync(directory, space, 0, real.Name, replaces: true);
        if (exceeded is not null)
            return Refuse(exceeded, path);

        var plan = new DirectoryProtocol.OpenPlan(file.Id, file.Content.Layout, file.Content.Locations, null)
        {
            Replaces = file.Id,
            Updates = file.Open,
            Limit = left is { } volume ? file.Content.Size + file.Content.Layout.LogicalOf(volume) : null,
        };
        var ((_, reply), gone) = await AskAtAsync(real.Parent, parent => new DirectoryProtocol.OpenFile(
            parent,
            Call,
            real.Name,
            Overwrite: true,
            plan
        ));
        if (gone is not null)
            return gone;
        var pace = Pace(space, attributes, RequestOptions.None, writes: true);
        var mayRead = AccessRules.Check(Caller, found.Self, Intent.Read, file) is null;
        return reply is DirectoryProtocol.FileOpened opened
            ? RedirectTo(path, opened, file, places, pace, mayRead)
            : Refuse(reply, path);
    }

    private static Refusal? AgainstUpdating(FileRecord file) =>
        file.Content.Locations.IsEmpty
            ? new Refusal(Errno.NoDevice, "it has no replica that could be changed: store it whole")
            : null;

    /// <summary>The client waits while the places may only be unknown here, or away for a moment.</summary>
    private IFinal NotAllOnline(EosPath path, Content content)
    {
        var parts = content.Layout.IsCoded ? "stripes" : "replicas";
        var text = $"{path}: not all its {parts} are online; they change together";
        return Facts.IsLearning || JustLost.Any(content.Locations.Contains)
            ? new Unknown(Op, text)
            : Refuse(Errno.TryAgain, text);
    }

    /// <summary>The replicas, the one that takes the bytes first; null: one of them does not serve.</summary>
    private async Task<ImmutableArray<ReplicaPlace>?> ArrangeAsync(FileRecord file)
    {
        var locations = file.Content.Locations;
        var holders = ViewRules.Holders(Facts.View(), locations, Facts.Now, Facts.Settings.OfflineAfter);
        var order = Access.Order(holders, Facts.Settings.Geotag, Facts.Turn);
        if (order.Length < locations.Length || await HasLostAsync(locations))
            return null;
        return ViewRules.Places(Facts.View(), order);
    }

    private Redirect RedirectTo(
        EosPath path,
        DirectoryProtocol.FileOpened opened,
        FileRecord file,
        ImmutableArray<ReplicaPlace> places,
        CapabilityPace pace,
        bool mayRead
    )
    {
        var content = file.Content;
        var capability = new Capability(
            CapabilityOperation.Write,
            opened.Open.Id,
            file.Id,
            opened.Directory,
            path.ToString(),
            places,
            new CapabilityContent(content.Layout, content.Checksum, content.Size, 0, Facts.Settings.MaxFileSize, 0),
            new CapabilityGrant(Who.Uid, Who.Gid, Facts.Now + Facts.Settings.CapabilityLife)
        )
        {
            Pace = pace,
            IsWriteOnly = !mayRead,
            Updates = file.Open,
            Generation = content.Generation + 1,
        };
        return new Redirect(
            Op,
            places[0].Host,
            places[0].Port,
            path.ToString(),
            Facts.Sign(capability),
            file.Id,
            opened.Open.Id,
            content.Size
        )
        {
            Locations = capability.Locations,
        };
    }
}
