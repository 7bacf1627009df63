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
    /// <summary>The number of characters after which a part ends, so that it fits in a message.</summary>
    private const int PartSize = 50_000;

    protected override async Task<IFinal> RunAsync()
    {
        if (Caller.Token is not null)
            return Refuse(Errno.NotPermitted, "share ls: a token does not allow listing shares");
        if (Admin.Has("all") && !Caller.IsPrivileged)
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

        var visible = shares
            .Where(share => seesAll || share.Owner == Who.Uid || IsWithCaller(share))
            .OrderBy(share => share.Owner != Who.Uid)
            .ThenBy(share => share.Path, StringComparer.Ordinal)
            .ThenBy(share => share.Id, StringComparer.Ordinal);
        return await ListPartAsync([.. visible]);
    }

    /// <summary>Finds only the entries of the requested part, because each part is a request of its own.</summary>
    private async Task<Report> ListPartAsync(List<Share> shares)
    {
        var listed = new List<(Share Share, State State, AdminRecord Record)>();
        var next = (int)Math.Min(Admin.Request.From, (ulong)shares.Count);
        for (var size = 0; next < shares.Count && size < PartSize; next++)
        {
            var share = shares[next];
            var state = await FindStateAsync(share);
            Context.NoteProgress();
            if (state.Path is null && share.Owner != Who.Uid && !Admin.Has("all"))
                continue;

            var record = RecordOf(share, state);
            size += record.Pairs.Sum(pair => pair.Key.Length + pair.Value.Length + 8);
            listed.Add((share, state, record));
        }

        var records = listed
            .OrderBy(one => one.Share.Owner != Who.Uid)
            .ThenBy(one => $"{one.State.Path}", StringComparer.Ordinal)
            .ThenBy(one => one.Share.Id, StringComparer.Ordinal)
            .Select(one => one.Record);
        return new Report(Op, [.. records], [], next < shares.Count ? (ulong)next : 0);
    }
}
