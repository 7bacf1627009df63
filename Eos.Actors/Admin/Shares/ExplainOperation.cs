using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>permissions explain PATH --user NAME</c>, which shows what a user may do with an entry and which rule
/// decides. Those who may share the entry also see the shares on and above it.
/// </summary>
internal sealed class ExplainOperation(AdminFacts admin, OperationFacts facts) : AccessOperation(admin, facts)
{
    public static readonly AdminVerb[] Verbs =
    [
        UserVerbs.ReadOnlyVerb("permissions", "explain", f =>
            AdminVerdict.Run(facts => new ExplainOperation(f, facts))
        ),
        UserVerbs.ReadOnlyVerb("permissions", "who", f =>
            AdminVerdict.Run(facts => new ListHoldersOperation(f, facts))
        ),
        new("permissions", "compare", AdminRight.Everybody, f =>
            AdminVerdict.Run(facts => new CompareReadersOperation(f, facts))
        ),
    ];

    private static readonly ProbedAction[] OfFile =
    [
        ProbedAction.Read,
        ProbedAction.Write,
        new("delete", EntryAction.Delete, IsOnName: true) { S3 = S3Action.Delete },
        new("rename", EntryAction.MoveOut, IsOnName: true),
        new("chmod", EntryAction.ChangeMode),
        new("share", EntryAction.AddShare),
    ];

    private static readonly ProbedAction[] OfDirectory =
    [
        new("enter", EntryAction.Stat),
        ProbedAction.List,
        ProbedAction.Create,
        new("delete", EntryAction.DeleteTree, IsOnName: true),
        new("rename", EntryAction.MoveTreeOut, IsOnName: true),
        new("chmod", EntryAction.ChangeMode),
        new("share", EntryAction.AddShare),
    ];

    protected override async Task<IFinal> RunAsync()
    {
        var (probe, end) = await FindProbeAsync(follow: false);
        if (end is not null)
            return end;
        var seesShares = MaySeeHolders(probe);
        if (!seesShares && (IsRecipient(probe) || !IsOwnerOrMember(probe)))
            return RefuseToList(probe);
        if (FindUser(probe) is not { } user)
            return Refuse(Errno.Invalid, $"there is no user '{Admin.Option("user")}'; see 'eos user ls'");

        // A symbolic link has only a name, and the root directory has none.
        var isLink = probe.File is { IsLink: true };
        var actions = (probe.File is null ? OfDirectory : OfFile).Where(action =>
            action.IsOnName ? !probe.Real.IsRoot : !isLink
        );
        var suspended = SuspensionRules.Check(user.Uid, Facts.Instance());
        var obstacle = suspended is null ? await probe.FindObstacleAsync(user) : new(AccessRule.Account, suspended);
        var records = new List<AdminRecord>();
        foreach (var action in actions)
        {
            records.Add(RowOf(action.Name, obstacle ?? await ExplainAsync(probe, user, action)));
            if (suspended is null && await probe.DecideForS3Async(user, action) is { } granted)
                records.Add(RowOf($"s3-{action.Name}", granted));
        }

        if (seesShares && !isLink)
        {
            var holders = await Finder.FindHoldersAsync(probe);
            records.AddRange(await RecordsOfAsync(probe, holders.ListSharesAsync()));
        }

        return AdminOperation.Part(Admin, Facts, [.. records], []);
    }

    private static AdminRecord RowOf(string action, Verdict verdict) =>
        AdminRecord
            .Empty.Add("action", action)
            .Add("access", verdict.IsAllowed ? "allow" : "deny")
            .Add("rule", AccessHolders.NameOf(verdict.Rule))
            .Add("reason", verdict.Denial?.Text ?? "");

    /// <summary>These users get an explanation even where they cannot share, as in a snapshot.</summary>
    private bool IsOwnerOrMember(AccessProbe probe) =>
        Decide(EntryAction.Own, probe.Found).IsAllowed
        || (TeamDirectory.Is(probe.Directory) && Caller.IsIn(probe.Directory.Owner.Gid) && Caller.Token is null);

    private VirtualIdentity? FindUser(AccessProbe probe)
    {
        if (!Admin.Has("user"))
            return Requester;
        return Admin.Users.Uid(Admin.Option("user")) is { } uid ? probe.IdentityOf(uid) : null;
    }

    private async Task<Verdict> ExplainAsync(AccessProbe probe, VirtualIdentity user, ProbedAction probed)
    {
        var verdict = await probe.DecideAsync(user, probed);
        if (verdict is { IsAllowed: false, Rule: AccessRule.None } && probe.HasHardLinks)
            return verdict with { Rule = AccessRule.HardLink };
        if (!verdict.IsAllowed || probed.Action != EntryAction.AddShare)
            return verdict;

        if (CheckShareable(probe.Found.Path) is { } unshareable)
            return new(AccessRule.Share, unshareable);
        return await ReadsWithoutShareAsync(user, probe.Real)
            ? verdict
            : Verdict.NotPermitted(AccessRule.Share, "users can share only what they can read without a share");
    }
}
