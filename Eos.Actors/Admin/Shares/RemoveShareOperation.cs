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
        var (choose, end) = Admin.Word(0).StartsWith('/') ? await ChooseByPathAsync() : await ChooseByIdAsync();
        if (end is not null)
            return end;

        // The shares are chosen from the latest configuration, which this node may not have received yet.
        return await ChangeSharesAsync(now =>
            choose(ShareTable.Of(now)).ToList() is [_, ..] shares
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

    private async Task<Result<Func<ShareTable, IEnumerable<Share>>>> ChooseByIdAsync()
    {
        var id = Admin.Word(0);
        var mayShare = Who.IsSudoer || await MayShareEntryOfAsync(id);
        return new(table => table.Find(id) is { } share && (mayShare || share.Owner == Who.Uid) ? [share] : [], null);
    }

    private async Task<bool> MayShareEntryOfAsync(string id)
    {
        if (ShareTable.Of(Facts.Instance()).Find(id, Facts.Now) is not { } known)
            return false;
        if (await FindStateAsync(known) is not { Path: { } path })
            return false;

        var (found, end) = await StatEntryAsync(path);
        return end is null && Decide(EntryAction.AddShare, found).IsAllowed;
    }

    private async Task<Result<Func<ShareTable, IEnumerable<Share>>>> ChooseByPathAsync()
    {
        var (found, end) = await FindArgumentAsync();
        var isForOne = Admin.Has("with") || Admin.Has("link");
        (var recipient, end) = end is null && isForOne ? FindRecipient() : new(default, end);
        if (end is not null)
            return new(end);

        var (entry, mayShare) = (EntryOf(found), Who.IsSudoer || Decide(EntryAction.AddShare, found).IsAllowed);
        return new(
            table =>
                table
                    .OfEntry(entry)
                    .Where(share =>
                        (mayShare || share.Owner == Who.Uid) && (!isForOne || (share.Kind, share.With) == recipient)
                    ),
            null
        );
    }
}
