using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>permissions who PATH</c>. With the option <c>summary</c>, the only line of the report is
/// <c>private</c>, <c>unshared</c>, <c>shared</c>, <c>public</c> or <c>unknown</c>, and its record says whether the
/// caller's <c>share close</c> would change something.
/// </summary>
internal sealed class ListHoldersOperation(AdminFacts admin, OperationFacts facts) : ClosingOperation(admin, facts)
{
    /// <summary>The max number of hard links that a summary tries, since the console asks for whole pages.</summary>
    private const int MaxSummarizedNames = 8;

    private static readonly ProbedAction Chmod = new("chmod", EntryAction.ChangeMode),
        GetFiles = ProbedAction.List with { S3 = S3Action.Get };

    protected override async Task<IFinal> RunAsync()
    {
        var (probe, end) = await FindProbeAsync();
        if (end is not null)
            return end;
        if (!MaySeeHolders(probe))
            return RefuseToList(probe);

        if (Admin.Has("summary"))
            return await SummarizeAsync(probe);

        var records = await RecordsOfAsync(probe, Finder.ListAsync(probe));
        return AdminOperation.Part(Admin, Facts, [.. records.OrderBy(record => record["reason"] != "owner")], []);
    }

    private async Task<IFinal> SummarizeAsync(AccessProbe probe)
    {
        var isPrivate = PrivateEntries.IsPrivate(probe.Directory, probe.File);
        var (tokens, end) = isPrivate ? await FindTokensAsync(probe) : new List<CoveringToken>();
        if (end is not null)
            return end;

        // A file with a direct link is not private, although no list of holders shows the link.
        var direct = tokens.FindAll(token => !token.CoversMore);
        var visibility = await FindVisibilityAsync(probe);
        if (visibility == "unshared" && isPrivate)
            visibility = probe.File is not null && direct.Count > 0 ? "unknown" : "private";

        var isOpen = !isPrivate || direct.Exists(token => IsOwn(token, probe)) || await HasGrantsAsync(probe);
        var isClosable =
            isOpen
            && HasOwnPermissions(probe)
            && (MayTakeOver(probe) || (await probe.DecideAsync(Requester, Chmod)).IsAllowed);
        return new Report(Op, [AdminRecord.Empty.Add("closable", isClosable ? "yes" : "no")], [visibility]);
    }

    /// <summary>Checks a private entry for permissions and shares that closing it would end.</summary>
    private async Task<bool> HasGrantsAsync(AccessProbe probe)
    {
        var attributes = probe.File?.Attributes ?? probe.Directory.Attributes;
        var table = ShareTable.Of(Facts.Instance());
        if (
            ((probe.File?.Mode ?? probe.Directory.Mode) & Modes.GroupAndOthers) != 0
            || RecipientEntries.IsSharer(Requester.Caller, probe.Owner, attributes)
            || !ClosedAclsOf(probe).IsEmpty
            || table.OfEntry(EntryOf(probe.Found)).Any(IsCurrent)
        )
            return true;
        return (await FindWithinAsync(probe, table.OwnedBy(probe.Owner.Uid).Where(IsCurrent))).Count > 0;

        bool IsCurrent(Share share) => !share.HasExpired(Facts.Now);
    }

    /// <summary>An entry is unshared if only its owner has access, or only the caller.</summary>
    private async Task<string> FindVisibilityAsync(AccessProbe probe)
    {
        if (probe.File is null && await probe.DecideForS3Async(probe.Anonymous, GetFiles) is { IsAllowed: true })
            return "public";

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
        return isUnknown || hasOpenObjects ? "unknown" : "unshared";
    }
}
