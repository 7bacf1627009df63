using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>permissions who PATH</c>. With the option <c>summary</c>, the only line of the report is
/// <c>private</c>, <c>shared</c>, <c>public</c> or <c>unknown</c>.
/// </summary>
internal sealed class ListHoldersOperation(AdminFacts admin, OperationFacts facts) : AccessOperation(admin, facts)
{
    /// <summary>The max number of hard links that a summary tries, since the console asks for whole pages.</summary>
    private const int MaxSummarizedNames = 8;

    protected override async Task<IFinal> RunAsync()
    {
        var (probe, end) = await FindProbeAsync();
        if (end is not null)
            return end;
        if (!MaySeeHolders(probe))
            return RefuseToList(probe);

        if (Admin.Has("summary"))
            return new Report(Op, [], [await FindVisibilityAsync(probe)]);

        var records = await RecordsOfAsync(probe, Finder.ListAsync(probe));
        return AdminOperation.Part(Admin, Facts, [.. records.OrderBy(record => record["reason"] != "owner")], []);
    }

    /// <summary>An entry is private if only its owner has access, or only the caller.</summary>
    private async Task<string> FindVisibilityAsync(AccessProbe probe)
    {
        List<string> soleUsers = [Admin.Users.User(probe.Owner.Uid), Admin.Users.User(Requester.Uid)];
        var isUnknown = false;
        await foreach (var holder in Finder.ListAsync(probe, MaxSummarizedNames))
        {
            if (holder.Rights == default)
                continue;
            if (holder.Kind is HolderKind.Anonymous or HolderKind.Link)
                return "public";
            if (holder.Kind == HolderKind.Others)
                isUnknown = true;
            else
                soleUsers.RemoveAll(name => !holder.IsUser(name));

            // The public rows of a path come first, but those of another name can still follow.
            if (soleUsers.Count == 0 && !probe.HasHardLinks)
                break;
        }

        if (soleUsers.Count == 0 && !isUnknown)
            return "shared";

        // A policy can open the objects of a directory that nobody else can list.
        var hasOpenObjects = probe.File is null && probe.Statements.Any(statement => statement.Allows);
        return isUnknown || hasOpenObjects ? "unknown" : "private";
    }
}
