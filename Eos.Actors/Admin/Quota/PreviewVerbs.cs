using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements the previews that a client requests before a command that deletes, opens or limits something. Each takes
/// the arguments of its command. They are verbs of their own, because an earlier release would ignore an option.
/// </summary>
internal static class PreviewVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("preview", "purge", AdminRight.Everybody, f => RecycleVerbs.Purge(f, isPreview: true)),
        new("preview", "restore", AdminRight.Everybody, RecycleVerbs.Restore),
        UserVerbs.ReadOnlyVerb("preview", "open", f => Run(facts => new PrivateEntriesOperation(f, facts))),
        UserVerbs.ReadOnlyVerb("preview", "link", f => Run(facts => new LinkPreviewOperation(f, facts))),
        UserVerbs.ReadOnlyVerb("preview", "move", f => Run(facts => new MovePreviewOperation(f, facts))),
        new("preview", "revoke", AdminRight.Everybody, CredentialVerbs.PreviewRevocation),
        new("preview", "allowance", AdminRight.Root, Allowance),
        new("preview", "quota", AdminRight.Everybody, f =>
            QuotaVerbs.ChangeLimits(f, isRemoval: false, isPreview: true)
        ),
        UserVerbs.ManagementVerb("preview", "home", f => HomeLimits.Set(f, isPreview: true)),
        UserVerbs.ManagementVerb("preview", "handover", Handover),
    ];

    private static AdminVerdict Allowance(AdminFacts f)
    {
        var policy = RecycleBin.PolicyOf(f.Instance);
        var (wanted, error) = f.Has(RecyclePolicy.AllowanceKey)
            ? policy.With(RecyclePolicy.AllowanceKey, f.Option(RecyclePolicy.AllowanceKey))
            : (policy, null);
        if (error is { } invalid)
            return Refuse(invalid);
        return LimitPreviewOperation.Start(f, preview =>
            wanted!.Allowance is { } allowance && allowance != policy.Allowance
                ? preview.AddAllowanceAsync(allowance)
                : Task.CompletedTask
        );
    }

    private static AdminVerdict Handover(AdminFacts f)
    {
        var (accounts, name) = (f.Users.Accounts, f.Word(0));
        var former = accounts
            .UsersWithRemoved.Where(user => user.Name == name)
            .Select(HistoryHolder.Of)
            .Concat(accounts.TeamsWithRemoved.Where(team => team.Name == name).Select(HistoryHolder.Of))
            .LastOrDefault();
        var successor = accounts.User(f.Option("to"));
        if (former is null || (f.Has("to") && successor is null))
            return Refuse(Errno.NoEntry, $"no such user or team: '{(former is null ? name : f.Option("to"))}'");
        return LimitPreviewOperation.Start(f, preview =>
            successor is { Home.Length: > 0 } && former.Path.Length > 0
                ? preview.AddHandoverAsync(former, successor)
                : Task.CompletedTask
        );
    }
}
