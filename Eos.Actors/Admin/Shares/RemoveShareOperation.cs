using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>share rm ID</c> and <c>share rm PATH [--with NAME | --link]</c>. A share can be removed by its owner,
/// by an administrator, and by anybody who may share its entry.
/// </summary>
internal sealed class RemoveShareOperation(AdminFacts admin, OperationFacts facts) : ShareOperation(admin, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (isChosen, end) = Admin.Word(0).StartsWith('/') ? await ChooseByPathAsync() : await ChooseByIdAsync();
        if (end is not null)
            return end;

        // The shares are chosen from the latest configuration, which this node may not have received yet.
        return await ChangeSharesAsync(now =>
            ShareTable.Of(now).All.Where(isChosen).ToList() is [_, ..] shares
                ? ShareRemoval.AddTo(
                    Revision.None with
                    {
                        Note = ShareLog.Describe("rm", shares, Who, Admin.Users),
                    },
                    shares,
                    now,
                    Facts
                )
                : Revision.Refuse(
                    Errno.NoEntry,
                    $"{PlainText.OneLine(Admin.Word(0))}: you have no such share; 'eos share ls' lists yours"
                )
        ) ?? new Report(Op, [], [$"success: unshared {Admin.Word(0)}"]);
    }

    private async Task<Result<Func<Share, bool>>> ChooseByIdAsync()
    {
        var id = Admin.Word(0);
        var mayShare = Who.IsSudoer || await MayShareEntryOfAsync(id);
        return new(share => share.Id == id && (mayShare || share.Owner == Who.Uid), null);
    }

    private async Task<bool> MayShareEntryOfAsync(string id)
    {
        if (CurrentShares.FirstOrDefault(share => share.Id == id) is not { } known)
            return false;
        if (await FindStateAsync(known) is not { Path: { } path })
            return false;

        var (found, end) = await StatEntryAsync(path);
        return end is null && Decide(EntryAction.AddShare, found).IsAllowed;
    }

    private async Task<Result<Func<Share, bool>>> ChooseByPathAsync()
    {
        var (found, end) = await FindArgumentAsync();
        var isForOne = Admin.Has("with") || Admin.Has("link");
        (var recipient, end) = end is null && isForOne ? FindRecipient() : new(default, end);
        if (end is not null)
            return new(end);

        var (entry, mayShare) = (EntryOf(found), Who.IsSudoer || Decide(EntryAction.AddShare, found).IsAllowed);
        return new(
            share =>
                share.Entry == entry
                && (mayShare || share.Owner == Who.Uid)
                && (!isForOne || (share.Kind, share.With) == recipient),
            null
        );
    }
}
