using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Moves entries to other bins. They keep their keys and dates, and so expire when they would have.</summary>
/// <param name="prepare">Updates an item if needed, and returns the bin that it moves to, or null if it stays.</param>
internal sealed class RecycleTransfer(
    Predicate<AccountBin> bins,
    Func<RecycleItem, Task<Result<AccountBin?>>> prepare,
    OperationFacts facts,
    IOperationContext context
) : RecycleWalk(name => AccountBin.Parse(name) is { } bin && bins(bin), [], facts, context)
{
    private IFinal? _failure;

    /// <summary>Moves the entries of users' bins that came from a team directory or another user's home.</summary>
    /// <returns>The first failure, or null.</returns>
    public static Task<IFinal?> SortAsync(Predicate<uint> users, OperationFacts facts, IOperationContext context) =>
        new RecycleTransfer(
            bin => !bin.IsOfTeam && users(bin.Id),
            item => Task.FromResult(new Result<AccountBin?>(item.Origin.Bin, null)),
            facts,
            context
        )
        {
            Locates = true,
        }.TransferAsync();

    /// <returns>The first failure, or null. The walk continues after a failure.</returns>
    public async Task<IFinal?> TransferAsync() => await RunAsync() ?? _failure;

    protected override async Task VisitAsync(RecycleFolder folder)
    {
        await foreach (var item in ReadItemsAsync(folder))
        {
            Context.NoteProgress();
            var (bin, end) = await prepare(item);
            if (end is null && bin is { } target && $"{target}" != folder.Bin)
                end = await MoveAsync(item, target);
            _failure ??= end;
        }
    }

    private async Task<IFinal?> MoveAsync(RecycleItem item, AccountBin bin)
    {
        var path = item.Folder.Way.Skip(1).Aggregate(Bin.Child($"{bin}"), (above, name) => above.Child(name));
        var (_, missing) = await GetCachedDirectoryAsync(path);
        if (missing is not null && await MakeAsync(path) is { } failed)
            return failed;
        var (folder, end) = await GetCachedDirectoryAsync(path);
        if (end is not null)
            return end;

        var name = item.Entry.Name;
        var order = new MoveOrder(
            EosPath.ParseUnchecked(item.Path),
            item.Parent.Id,
            name,
            folder.Directory,
            name,
            Overwrite: false
        );
        var moved = await WithOwnIdAsync(call => MoveEntryAsync(order, call));
        return moved is Done ? null : moved;
    }
}

/// <summary>
/// Moves the entries that format 5 has put into their owners' bins to the bins of teams and homes. The response is a
/// <see cref="Report"/> if all entries are in place.
/// </summary>
internal sealed class RecycleSortOperation(Head head, OperationFacts facts) : Operation(head, RecycleBin.Keeper, facts)
{
    protected override async Task<IFinal> RunAsync() =>
        await RecycleTransfer.SortAsync(_ => true, Facts, Context) is { } failure
            ? Refuse(
                failure is Refused refused ? refused.Refusal : new(Errno.TryAgain, "the recycle bin does not respond")
            )
            : new Report(Op, [], []);
}
