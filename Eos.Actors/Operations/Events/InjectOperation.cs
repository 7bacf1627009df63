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
/// Opens an upload that restores an offline file's data from tape. The file keeps its identity, and the data must match
/// its size and checksum.
/// </summary>
internal sealed class InjectOperation(Head head, OpenWrite request, VirtualIdentity who, OperationFacts facts)
    : TapeOperation(head, request.Path, who, facts)
{
    protected override async Task<IFinal> RunAsync(TapeFile tape)
    {
        var (path, directory, file) = tape;
        if (!Caller.IsPrivileged)
            return Refuse(Errno.NotPermitted, $"{path}: only administrators can restore data from tape");
        if (!file.IsOffline())
            return Refuse(file.IsOnDisk() ? Errno.Exists : Errno.NoData, $"{path}: is not a tape-only file");
        var ((_, found), end) = await LookUpInParentAsync(path);
        if (end is not null)
            return end;
        var unlinked = (found.Entry as FileEntry)?.Unlinked ?? [];
        var content = file.Content;
        var named = SpaceAttributes.SpaceOf(await EffectiveAsync(directory));
        var space = request.Options.GetValueOrDefault(
            "eos.space",
            named.Length > 0 ? named : Facts.Settings.Usual.Space
        );
        var wanted = PlacementRequest.For(space, content.Layout, content.Size, Facts.Turn) with { Excluded = unlinked };
        var (chosen, full) = Facts.PlaceUpload(wanted, request.Excluded);
        if (full is not null)
            return unlinked.IsEmpty
                ? Refuse(full, path)
                : new Unknown(Op, $"{path}: its previous replicas are still being deleted");

        var plan = new DirectoryProtocol.OpenPlan(file.Id, content.Layout, chosen, content.Size)
        {
            Booking = content.Size,
            Converts = file.Open,
        };
        var call = Call with { Caller = Caller.Root };
        var reply = await AskAsync(new DirectoryProtocol.OpenConversion(directory.Id, call, path.Name, plan));
        return reply is DirectoryProtocol.FileOpened opened ? RedirectTo(path, file, opened) : Refuse(reply, path);
    }

    private Redirect RedirectTo(EosPath path, FileRecord file, DirectoryProtocol.FileOpened opened)
    {
        var (plan, content) = (opened.Open.Plan, file.Content);
        var places = ViewRules.Places(Facts.View(), plan.Locations);
        var capability = new Capability(
            CapabilityOperation.Write,
            opened.Open.Id,
            file.Id,
            opened.Directory,
            path.ToString(),
            places,
            new CapabilityContent(plan.Layout, content.Checksum, content.Size, 0, content.Size, content.Size),
            new CapabilityGrant(file.Owner.Uid, file.Owner.Gid, Facts.Now + Facts.Settings.CapabilityLife)
        )
        {
            Modified = file.Times.Modified,
            IsConversion = true,
            FansOut = true,
            Generation = content.Generation,
            Lineage = content.Lineage,
            Handle = HandleHolder.Direct(Who),
            Client = new(Who.Name, Who.Host, Who.Protocol, Who.App) { ReportsClose = PolicyConversions.AreOn(Facts) },
        };
        return new Redirect(
            Op,
            places[0].Host,
            places[0].Port,
            path.ToString(),
            Facts.Sign(capability),
            file.Id,
            opened.Open.Id,
            0
        )
        {
            Locations = plan.Locations,
            ServerKeys = Facts.KeysOf(places[0]),
        };
    }
}
