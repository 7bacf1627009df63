using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Api.HoldProtocol;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Holds a file open for a mount, by path and caller permissions. <see cref="TicketOperation"/> needs neither.
/// </summary>
internal sealed class HoldOperation(HoldFile request, VirtualIdentity who, OperationFacts facts)
    : MountOperation(request, who, facts)
{
    /// <summary>Checks that a request asks for enough rights, so users hold only files they can access.</summary>
    public static bool IsValid(HoldFile request) =>
        request.Kind switch
        {
            _ when request.Delegates => request.Kind == HoldKind.Open && request.Needs.HasFlag(Rights.Write),
            HoldKind.Return or HoldKind.Close => true,
            HoldKind.Delegate or HoldKind.Reserve => request.Needs.HasFlag(Rights.Write),
            HoldKind.Open or HoldKind.Renew => (request.Needs & (Rights.Read | Rights.Write)) != 0,
            _ => false,
        };

    protected override async Task<IFinal> RunAsync(FoundEntry found)
    {
        if (!IsValid(request))
            return Refuse(Errno.NotSupported, $"{found.Path}: this way of holding a file open is not supported");
        if (
            found is not FoundFile { Record.IsLink: false, Above: { } directory } file
            || file.Record.Inode != request.Inode
        )
            return Refuse(Errno.Stale, $"{found.Path}: the path now refers to a different file");
        if (request.Needs != Rights.None && CheckRights(found, request.Needs) is { } denied)
            return denied;

        var earlier = OpenTicket.Verify(request.Head.Open?.Ticket, Who.Uid, Facts.SigningKeys(), Facts.Now);
        var rights = await FindLastingRightsAsync(request.Head, file.Path, directory, file.Entry, request.Needs);
        rights |= earlier?.Inode == file.Record.Inode ? earlier.Rights : Rights.None;
        var answer = await new FileHolder(request.Head, Who, Facts, Context).HoldAsync(
            request,
            file.Parent,
            file.Path,
            file.Record,
            rights
        );
        if (answer is not FileHeld held)
            return answer;

        // Closing a file needs no rights.
        var isHidden = rights == Rights.None && !ReferenceEquals(file.ShownTo(Caller), file.Record);
        var entry = isHidden ? EntryListing.ToEntry(file.Path.Name, file.ShownTo(Caller)) : held.Entry;
        return held with { Entry = entry.WithHome(file.Parent, Walked) };
    }
}
