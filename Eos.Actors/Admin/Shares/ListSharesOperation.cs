using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>share ls [PATH] [--all]</c>, which lists the caller's shares and those with the caller. For a path, a
/// user who may share it also sees the shares of others.
/// </summary>
internal sealed class ListSharesOperation(AdminFacts admin, OperationFacts facts) : ShareOperation(admin, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        if (Caller.Token is not null)
            return Refuse(Errno.NotPermitted, "share ls: a token does not allow listing shares");
        if (Admin.Has("all") && !Who.IsSudoer)
            return Refuse(Errno.NotPermitted, "share ls: only administrators can list the shares of all users");

        var (shares, seesAll) = (CurrentShares, Admin.Has("all"));
        if (Admin.Word(0).Length > 0)
        {
            var (found, end) = await FindArgumentAsync();
            if (end is not null)
                return end;
            shares = shares.Where(share => share.Entry == EntryOf(found));
            seesAll |= Decide(EntryAction.AddShare, found).IsAllowed;
        }

        var listed = new List<(Share Share, State State)>();
        foreach (var share in shares.Where(share => seesAll || share.Owner == Who.Uid || IsWithCaller(share)))
        {
            var state = await FindStateAsync(share);
            Context.NoteProgress();
            if (state.Path is not null || share.Owner == Who.Uid || Admin.Has("all"))
                listed.Add((share, state));
        }

        var records = listed
            .OrderBy(one => one.Share.Owner != Who.Uid)
            .ThenBy(one => $"{one.State.Path}", StringComparer.Ordinal)
            .ThenBy(one => one.Share.Id, StringComparer.Ordinal)
            .Select(one => RecordOf(one.Share, one.State));
        return AdminOperation.Part(Admin.Request, [.. records], []);
    }
}
