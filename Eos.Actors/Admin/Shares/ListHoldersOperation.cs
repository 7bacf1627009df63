using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>permissions who PATH</c>. With the option <c>summary</c>, the only line of the report is
/// <c>private</c>, <c>shared</c> or <c>public</c>.
/// </summary>
internal sealed class ListHoldersOperation(AdminFacts admin, OperationFacts facts) : AccessOperation(admin, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (probe, end) = await FindProbeAsync();
        if (end is not null)
            return end;
        if (!MaySeeHolders(probe))
            return Refuse(Errno.NotPermitted, $"{Admin.Word(0)}: {NotForOthers}");

        var holders = (await FindHoldersAsync(probe)).ListAsync();
        if (Admin.Has("summary"))
            return new Report(Op, [], [await FindVisibilityAsync(holders)]);

        var records = await RecordsOfAsync(probe, holders);
        return AdminOperation.Part(Admin.Request, [.. records.OrderBy(record => record["reason"] != "owner")], []);
    }

    /// <summary>An entry is private if at most one user has access.</summary>
    private static async Task<string> FindVisibilityAsync(IAsyncEnumerable<AccessHolder> holders)
    {
        var users = 0;
        await foreach (var holder in holders)
        {
            if (holder.Rights == default)
                continue;
            if (holder.Kind is HolderKind.Anonymous or HolderKind.Link)
                return "public";
            if (holder is not { Kind: HolderKind.User, Share: null } || ++users > 1)
                return "shared";
        }

        return "private";
    }
}
