using System.Collections.Immutable;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>sso enable|disable|status|rebind|unbind</c>, and <c>login due|count</c>, with which nodes report that
/// they reach the provider.
/// </summary>
internal static class SignOnVerbs
{
    private const int DefaultDays = 90,
        MaxDays = 3_650;

    public static readonly AdminVerb[] All =
    [
        UserVerbs.ManagementVerb("sso", "enable", f =>
            TeamLinks.WithGroups(f.Request.Arguments, groups => Enable(f, groups))
        ),
        UserVerbs.ManagementVerb("sso", "disable", _ =>
            Change(
                _ => SignOnTable.Store(Revision.None with { Note = "sso disable" }, policy: null),
                "success: accounts and teams no longer follow the provider; suspensions last until the next sign-on"
            )
        ),
        UserVerbs.ManagementVerb("sso", "rebind", Rebind),
        UserVerbs.ManagementVerb("sso", "unbind", f =>
            Change(now => Unbind(f, now), $"success: {f.Word(0)} is no longer bound to the provider")
        ),
        new("sso", "status", AdminRight.Administrator, Status),
        new("login", "due", AdminRight.Root, f =>
            Say(SuspensionRules.IsHourUncounted(f.Instance, f.Now) ? ["due"] : [])
        ),
        new("login", "count", AdminRight.Root, f => new AlterInParts(
            now => SuspensionRules.CountHour(now, f.Now),
            "success: counted this hour"
        )),
    ];

    private static AdminVerdict Enable(AdminFacts f, ImmutableArray<string> groups)
    {
        if (f.Has("days") && Digits.Parse<uint>(f.Option("days")) is not <= MaxDays)
            return Refuse(
                Errno.Invalid,
                $"--days must be between 0 and {MaxDays}, but is '{PlainText.OneLine(f.Option("days"))}'"
            );
        if (IsInvalidLimit("quota") || IsInvalidLimit("files"))
            return Refuse(Errno.Invalid, AccountOperation.InvalidLimits);

        return new AlterInParts(
            now => FollowBoundUsers(StorePolicy(f, groups, now), now),
            $"success: members of {TeamLinks.Describe(groups)} get an account at their first sign-on"
                + string.Concat(QuotaUnits.Check(f).Select(warning => $"; {warning}"))
        );

        bool IsInvalidLimit(string option) => f.Has(option) && ByteCount.Parse(f.Option(option)) is not > 0;
    }

    /// <summary>Keeps the options that are omitted. Fewer days restart the count, so that all get a warning.</summary>
    private static Revision StorePolicy(AdminFacts f, ImmutableArray<string> groups, InstanceState now)
    {
        var table = SignOnTable.Of(now);
        var old = table.Policy;
        var days = (int?)Digits.Parse<uint>(f.Option("days")) ?? old?.Days ?? DefaultDays;
        var policy = new SignOnPolicy(
            groups,
            days,
            f.Has("quota") ? f.Option("quota") : old?.Quota ?? AccountOperation.DefaultQuota,
            f.Has("files") ? f.Option("files") : old?.Files ?? AccountOperation.DefaultFiles,
            old is not null && (days == old.Days || (old.Days > 0 && days > old.Days))
                ? old.Since
                : table.Clock.Hours + 1
        );
        return old is not null && old.Groups.SequenceEqual(groups) && old with { Groups = groups } == policy
            ? Revision.None
            : SignOnTable.Store(Revision.None with { Note = $"sso enable {TeamLinks.Describe(groups)}" }, policy);
    }

    /// <summary>Adds the changes with which the next users who were bound earlier follow the provider too.</summary>
    private static Revision FollowBoundUsers(Revision revision, InstanceState now) =>
        AccountTable
            .Of(now)
            .Users.Where(user => user.Subject.Length > 0 && user.FollowedSubject != user.Subject)
            .Take(SuspensionRules.MaxChanged)
            .Aggregate(revision, (all, user) =>
                AccountTable.Store(
                    all with
                    {
                        Note = revision.Note.Length > 0 ? revision.Note : "bound users follow the provider",
                    },
                    user with
                    {
                        FollowedSubject = user.Subject,
                    }
                )
            );

    private static AdminVerdict Rebind(AdminFacts f)
    {
        var (from, to) = (f.Word(0), f.Word(1));
        if (from == to || to.Contains('#') || !Uri.TryCreate(to, UriKind.Absolute, out var url) || url.IsFile)
            return Refuse(Errno.Invalid, "specify the old and the new URL of the issuer, as in eos.oidc.issuer");

        var users = f.Users.Accounts.UsersWithRemoved.Where(user => Rebound(user) != user).ToList();
        if (users.Count == 0)
            return Refuse(
                Errno.NoEntry,
                $"nobody is bound to '{PlainText.OneLine(from)}'; 'eos sso status' lists the issuers"
            );

        var skipped = users.Where(user => IsTaken(user, f.Users.Accounts)).Select(user => user.Name).ToList();
        var line = $"success: rebound {users.Count - skipped.Count} of {users.Count} users to {to}";
        return new AlterInParts(
            Revise,
            skipped.Count == 0
                ? line
                : $"{line}; other users already have the new identity of {string.Join(' ', skipped.Take(20))}"
        );

        Account Rebound(Account user) => user.WithIssuer(from, to);

        bool IsTaken(Account user, AccountTable accounts) =>
            accounts.UserOfSubject(Rebound(user).Subject) is { } other && other.Uid != user.Uid;

        Revision Revise(InstanceState now) =>
            AccountTable
                .Of(now)
                .UsersWithRemoved.Where(user => Rebound(user) != user && !IsTaken(user, AccountTable.Of(now)))
                .Take(SuspensionRules.MaxChanged)
                .Aggregate(Revision.None, (all, user) =>
                    AccountTable.Store(all with { Note = $"sso rebind {from} {to}" }, Rebound(user))
                );
    }

    /// <summary>Makes a user a local one, and forgets the identities of removed users of that name.</summary>
    private static Revision Unbind(AdminFacts f, InstanceState now)
    {
        var users = AccountTable
            .Of(now)
            .UsersWithRemoved.Where(user => user.Name == f.Word(0))
            .Where(user => user.Subject.Length > 0 || user.FollowedSubject is not null)
            .ToList();
        if (users.Count == 0)
            return Revision.Refuse(Errno.NoEntry, $"no user '{f.Word(0)}' is bound to the provider");

        var revision = Revision.None with { Note = $"sso unbind {f.Word(0)}" };
        foreach (var user in users)
        {
            revision = TeamLinks.Follow(now, user.Uid, []).Aggregate(revision, AccountTable.Store);
            revision = AccountTable.Store(revision, user.Unbound());
        }

        return revision;
    }

    private static AdminVerdict Status(AdminFacts f)
    {
        var table = SignOnTable.Of(f.Instance);
        var users = f.Users.Accounts.Users.ToList();
        var issuers = users
            .Where(user => user.Subject.Length > 0)
            .CountBy(user => user.Subject.Split('#')[0])
            .Select(issuer => $"{issuer.Key} ({issuer.Value})");
        var record = AdminRecord.Empty.Add("state", table.Policy is null ? "off" : "on");
        if (table.Policy is { } policy)
            record = record
                .Add("groups", TeamLinks.Describe(policy.Groups))
                .Add("days", (ulong)policy.Days)
                .Add("quota", policy.Quota)
                .Add("files", policy.Files)
                .Add("reached", SignOnRecords.FormatHour(table.Clock.LastHour, "yyyy-MM-dd HH:00 'UTC'"));
        record = record
            .Add("issuers", string.Join(", ", issuers))
            .Add("users", (ulong)users.Count)
            .Add("max-users", (ulong)AccountTable.MaxUsers)
            .Add("warned", (ulong)users.Count(user => SuspensionRules.NeedsWarning(user, f.Instance)))
            .Add("suspended", (ulong)users.Count(user => SuspensionRules.Check(user.Uid, f.Instance) is not null));
        if (users.Count(user => SignOnRecords.HasUnknownGroups(f, user)) is > 0 and var unknown)
            record = record.Add(SignOnRecords.UnknownGroupsKey, (ulong)unknown);
        return Rows([record], record.Pairs.Select(pair => $"{pair.Key + ':', -10} {pair.Value}".TrimEnd()));
    }
}
