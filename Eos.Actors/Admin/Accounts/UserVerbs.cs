using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>user add|ls|show|set|invite|disable|enable|rm|names</c> for stored accounts.</summary>
internal static class UserVerbs
{
    private const int MaxName = 32,
        MaxEmail = 254;

    /// <summary>The highest reserved uid. Ids up to this value have special permissions.</summary>
    private const uint LastReservedUid = VirtualIdentity.NobodyId;

    public static readonly AdminVerb[] All =
    [
        ManagementVerb("user", "add", f => FullNames.Admit(f, Add(f))),
        ManagementVerb("user", "set", Set),
        ManagementVerb("user", "invite", f => WithUser(f, user => Invite(f, user))),
        ManagementVerb("user", "disable", f =>
            LastAdministrator.Protect(f, f.Word(0))
            ?? AffectedKeys.OfDisabledUser(
                f,
                Update(f, user => user with { IsDisabled = true, AwaitsPromotion = false })
            )
        ),
        ManagementVerb("user", "enable", f =>
            Update(f, user => user with { IsDisabled = false, AwaitsPromotion = false })
        ),
        ManagementVerb("user", "rm", f =>
            LastAdministrator.Protect(f, f.Word(0))
            ?? FormerAccount.RemoveUser(
                f,
                WithUser(f, user =>
                    CredentialVerbs.Read(f, user.Uid, all =>
                        AffectedKeys.OfRemovedUser(f, user.Uid, Remove(f, user, all))
                    )
                )
            )
        ),
        ReadOnlyVerb("user", "ls", f =>
            ReportPage.List(
                f.Request,
                f.Users.Accounts.UsersFrom(f.Request.Cursor),
                user => user.Name,
                user =>
                    SignOnRecords.AddDates(
                        f,
                        FullNames.AddIfRequested(f, RecordOf(f, user).Add("role", RoleOf(f, user)), user),
                        user
                    ),
                "name",
                FullNames.Key,
                "teams"
            )
        ),
        ManagementVerb("user", "followed", f =>
            Rows(f.Users.Accounts.Users.Where(NeedsInvitation).Select(user => RecordOf(f, user)))
        ),
        ReadOnlyVerb("user", "show", f => WithUser(f, user => Show(f, user))),
        ReadOnlyVerb("user", "names", AccountNameTable.List),
    ];

    /// <summary>
    /// Defines a command that only root and sudoers may run, because an invitation can take over an account.
    /// </summary>
    public static AdminVerb ManagementVerb(string noun, string verb, Func<AdminFacts, AdminVerdict> decide) =>
        new(noun, verb, AdminRight.Administrator, f =>
            f.Who.IsSudoer && f.Who.IsLoggedIn
                ? decide(f)
                : Refuse(Errno.NotPermitted, $"{noun} {verb}: this command requires a login as root or a sudoer")
        );

    public static AdminVerb ReadOnlyVerb(string noun, string verb, Func<AdminFacts, AdminVerdict> decide) =>
        new(noun, verb, AdminRight.Everybody, f =>
            f.Who.Uid == VirtualIdentity.NobodyId
                ? Refuse(Errno.NotPermitted, $"{noun} {verb}: this command requires a login")
                : decide(f)
        );

    /// <summary>Returns an error, or null if the name is valid for a user or team.</summary>
    public static AdminVerdict? ValidateName(string name) =>
        name.Length is > 0 and <= MaxName
        && char.IsAsciiLetterLower(name[0])
        && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '.' or '-' or '_')
        && name is not ("root" or "nobody")
            ? null
            : Refuse(
                Errno.Invalid,
                $"'{PlainText.OneLine(name)}' is not a valid name: use up to {MaxName} of a-z, 0-9, '.', '-' and '_', starting with a letter; root and nobody are reserved"
            );

    /// <summary>
    /// Rejects the name of a removed user or team, because policies and mapping rules that use the name would apply to
    /// the new one.
    /// </summary>
    public static Revision? RejectUsedName(AdminFacts f, AccountTable book) =>
        book.WasUsed(f.Word(0)) && !f.Has("reuse-name")
            ? Revision.Refuse(
                Errno.Exists,
                $"{f.Word(0)} was removed earlier; check the bucket policies, egroup rules and mappings that use this name, then add --reuse-name"
            )
            : null;

    /// <summary>Returns why a new user can't have the uid, or null if it is valid.</summary>
    /// <param name="option">The value of `--uid`, or null if the uid is that of the name.</param>
    internal static string? ValidateUid(string name, uint? uid, string? option)
    {
        if (uid is > LastReservedUid and < 1 << 30 || (uid is null && option is null))
            return null;
        return option is null
            ? $"'{name}' is the name of a system account (uid {uid}); choose another name"
            : $"--uid must be between {LastReservedUid + 1} and {(1 << 30) - 1}, but is '{PlainText.OneLine(option)}'";
    }

    public static bool IsValidGid(uint gid) => gid is > LastReservedUid and < ClosedIds.Bit;

    /// <summary>Returns an error if <c>--gid</c> is specified and invalid, or else null.</summary>
    public static AdminVerdict? ValidateGid(AdminFacts f) =>
        f.Has("gid") && !IsValidGid(f.Users.Gid(f.Option("gid")) ?? 0)
            ? Refuse(
                Errno.Invalid,
                $"--gid must be between {LastReservedUid + 1} and {ClosedIds.Bit - 1}, but is '{PlainText.OneLine(f.Option("gid"))}'"
            )
            : null;

    /// <summary>Returns a new id that neither a system account nor another site uses.</summary>
    public static uint NewId(AdminFacts f, InstanceState now)
    {
        var taken = PeerIds.Reserved(now);
        return AccountTable.Of(now).NextId(id => f.Users.IsSystemId(id) || taken.Contains(id));
    }

    public static string DefaultHome(AdminFacts f, string name) => $"/eos/{f.Settings.Instance}/home/{name}";

    /// <summary>Rejects a further user if the instance has reached its limit, or else returns null.</summary>
    public static Revision? RejectIfFull(AccountTable accounts) =>
        accounts.UserCount >= AccountTable.MaxUsers
            ? Revision.Refuse(Errno.QuotaExceeded, $"an instance can have at most {AccountTable.MaxUsers} users")
            : null;

    /// <summary>Checks whether the user came from another site, is enabled, and has no way to log in yet.</summary>
    private static bool NeedsInvitation(Account user) =>
        user is { Peer: not null, IsDisabled: false, PasswordHash: "", Subject: "" };

    /// <summary>Returns the ids that a new user's name has at another site, if they are free here.</summary>
    private static Owner? IdsAtPeer(AdminFacts f, InstanceState now) =>
        PeerIds.User(now, f.Word(0)) is { } ids
        && ValidateUid(f.Word(0), ids.Uid, null) is null
        && IsValidGid(ids.Gid)
        && AccountTable.Of(now).User(ids.Uid) is null
        && AccountTable.Of(now).GroupName(ids.Gid) is null
        && !f.Users.IsSystemId(ids.Uid)
            ? ids
            : null;

    private static AdminVerdict Add(AdminFacts f)
    {
        var name = f.Word(0);
        var uid = f.Has("uid") ? f.Users.Uid(f.Option("uid")) : f.Users.Uid(name) ?? IdsAtPeer(f, f.Instance)?.Uid;
        if ((ValidateName(name) ?? ValidateEmail(f, name) ?? ValidateGid(f)) is { } invalid)
            return invalid;
        if (ValidateUid(name, uid, f.Has("uid") ? f.Option("uid") : null) is { } error)
            return Refuse(Errno.Invalid, error);
        if (uid is { } given && (f.Users.Uid(name) ?? given) != given)
            return Refuse(Errno.Exists, $"{name} already has uid {f.Users.Uid(name)}");

        var home = f.Has("home") ? f.Option("home") : DefaultHome(f, name);
        return Run(facts => new AccountOperation(f, facts)
        {
            Directory = home,
            OwnerIn = now =>
                AccountTable.Of(now).User(name) is { } user ? new Owner(user.Uid, user.Gid)
                : uid is { } id ? new Owner(id, 0)
                : null,
            Exists = f.Users.Accounts.User(name) is not null,
            Revise = (now, path) => Create(f, now, uid, path),
            Describe = (now, lines) => InvitationReport(f, facts, AccountTable.Of(now).User(name)!, lines),
        });
    }

    private static Revision Create(AdminFacts f, InstanceState now, uint? wanted, string home)
    {
        var (name, book) = (f.Word(0), AccountTable.Of(now));
        if (book.User(name) is not null)
            return Revision.None;
        if (book.Team(name) is not null)
            return Revision.Refuse(Errno.Exists, $"{name} is already the name of a team");
        if ((RejectUsedName(f, book) ?? RejectIfFull(book)) is { } rejected)
            return rejected;
        var uid = wanted ?? NewId(f, now);
        if (book.User(uid) is { IsRemoved: false } other)
            return Revision.Refuse(Errno.Exists, $"uid {uid} belongs to {other.Name}");

        var gid = f.Users.Gid(f.Option("gid"))
            ?? book.User(uid)?.Gid
            ?? (IdsAtPeer(f, now) is { } peer && peer.Uid == uid ? peer.Gid : (uint?)null)
            ?? (wanted is null ? uid : f.Users.PrimaryGroupOf(uid));
        if (f.Has("gid") && book.UserOfGroup(gid) is { } owner)
            return Revision.Refuse(Errno.Exists, $"gid {gid} is the private group of {owner.Name}");

        var user = new Account(name, uid, gid)
        {
            Home = home,
            CountsBuckets = true,
            HasOwnGroup = !f.Users.IsSystemId(gid) && f.Users.Gid(name) is null && book.GroupName(gid) is null,
            Email = f.Option("email").ToLowerInvariant(),
            FullName = FullNames.Of(f),
        };
        var revision = AccountTable.Store(
            Revision.None with
            {
                Note = $"add user {name}, uid {uid}",
            },
            WithInvitation(f, user)
        );
        return f.Has("admin") ? revision.And(VidBook.Section, $"{uid}:root", "true") : revision;
    }

    private static AdminVerdict? ValidateEmail(AdminFacts f, string name)
    {
        var email = f.Option("email").ToLowerInvariant();
        if (email.Length == 0)
            return null;
        if (
            email.Length > MaxEmail
            || !email.Contains('@')
            || email.Any(c => char.IsWhiteSpace(c) || char.IsControl(c))
        )
            return Refuse(Errno.Invalid, "--email takes an email address");
        return f.Users.Accounts.UsersOfEmail(email).FirstOrDefault(user => user.Name != name) is { } other
            ? Refuse(Errno.Exists, $"{email} belongs to {other.Name}")
            : null;
    }

    private static Account WithInvitation(AdminFacts f, Account user) =>
        user with
        {
            Invitation = $"{f.Request.Head.Op}",
            InvitationExpires = f.Now.Seconds + InvitationCode.LifeSeconds,
        };

    /// <summary>Replaces any pending invitation. Accepting the new one replaces the password.</summary>
    private static AdminVerdict Invite(AdminFacts f, Account user) =>
        ValidateEmail(f, user.Name)
        ?? Run(facts => new AccountOperation(f, facts)
        {
            Revise = (now, _) =>
                Revise(f, now, one =>
                    WithInvitation(
                        f,
                        f.Has("email") ? one with { Email = f.Option("email").ToLowerInvariant(), Subject = "" } : one
                    )
                ),
            Describe = (now, lines) => InvitationReport(f, facts, AccountTable.Of(now).User(user.Uid)!, lines),
        });

    /// <summary>Reports the user and the invitation code, then the nodes whose consoles accept it.</summary>
    private static Report InvitationReport(
        AdminFacts f,
        OperationFacts facts,
        Account user,
        ImmutableArray<string> lines
    )
    {
        var code =
            user.Invitation.Length > 0 && facts.SigningKeys() is { } keys ? InvitationCode.Of(user, keys.Current) : "";
        return new Report(
            f.Request.Head.Op,
            [RecordOf(f, user).Add("code", code), .. ConsoleVerbs.NodesOf(facts)],
            lines
        );
    }

    /// <summary>Without any option, the command removes the full name.</summary>
    private static AdminVerdict Set(AdminFacts f)
    {
        var naming = FullNames.Admit(
            f,
            Change(
                now => Revise(f, now, user => user with { FullName = FullNames.Of(f) }),
                $"success: {(FullNames.Of(f) is null ? "removed" : "set")} the full name of {f.Word(0)}"
            )
        );
        return HomeLimits.AreGiven(f)
            ? HomeLimits.Set(f, isPreview: false, f.Has(FullNames.Key) ? naming : null)
            : naming;
    }

    private static AdminVerdict Update(AdminFacts f, Func<Account, Account> change) =>
        Change(now => Revise(f, now, change), $"success: {f.Request.Verb}d user {f.Word(0)}");

    private static Revision Revise(AdminFacts f, InstanceState now, Func<Account, Account> change) =>
        AccountTable.Of(now).User(f.Word(0)) is { } user
            ? PeerIds.RejectFollowed(now, user.Name, user.Peer)
                ?? AccountTable.Store(Revision.None with { Note = $"{f.Request.Verb} user {user.Name}" }, change(user))
            : Revision.Refuse(Errno.NoEntry, NoSuchUserMessage(f));

    private static AdminVerdict Remove(AdminFacts f, Account user, ImmutableArray<CredentialVerbs.Credential> all) =>
        Change(
            now =>
            {
                if (PeerIds.RejectFollowed(now, user.Name, user.Peer) is { } followed)
                    return followed;
                var book = AccountTable.Of(now);
                var revision = book.TeamsOf(user.Uid)
                    .Select(gid => book.Team(gid)!)
                    .Aggregate(
                        CredentialVerbs
                            .RevokeAll(now, user.Uid, all, f.Now)
                            .And(VidBook.Section, $"{user.Uid}:root", null),
                        (others, team) =>
                            AccountTable.Store(others, team with { Members = team.Members.Remove(user.Uid) })
                    );
                return AccountTable.Store(
                    TrustRule.RemoveAllOf(revision, now, user.Uid) with
                    {
                        Note = $"remove user {user.Name}",
                    },
                    user.WithoutCredentials() with
                    {
                        IsRemoved = true,
                    }
                );
            },
            $"success: removed user {user.Name}; {user.Home} stays, and belongs to uid {user.Uid}"
        );

    private static AdminVerdict Show(AdminFacts f, Account user)
    {
        var record = RecordOf(f, user).Add("gid", user.Gid);
        if (user.FullName is { } fullName)
            record = record.Add(FullNames.Key, fullName);
        if (f.Who.IsSudoer || f.Who.Uid == user.Uid)
            record = SignOnRecords.AddDates(f, record.Add("email", user.Email), user);
        return HomeLimits.Show(f, user, record);
    }

    private static AdminVerdict WithUser(AdminFacts f, Func<Account, AdminVerdict> decide) =>
        (
            f.Word(0).Length == 0 && f.Request.Verb == "show"
                ? f.Users.Accounts.User(f.Who.Uid)
                : f.Users.Accounts.User(f.Word(0))
        )
            is { } user
            ? decide(user)
            : Refuse(Errno.NoEntry, NoSuchUserMessage(f));

    private static string RoleOf(AdminFacts f, Account user) =>
        f.Instance[VidBook.Section, $"{user.Uid}:root"] == "true" ? "admin" : "user";

    private static string StateOf(AdminFacts f, Account user) =>
        user switch
        {
            { IsDisabled: true } => "disabled",
            _ when SuspensionRules.Check(user.Uid, f.Instance) is not null => "suspended",
            { PasswordHash: "", Subject: "" } => "invited",
            _ => "active",
        };

    private static string NoSuchUserMessage(AdminFacts f) =>
        $"no such user: '{(f.Word(0).Length > 0 ? f.Word(0) : f.Who.Name)}'; 'eos user ls' lists the users";

    private static AdminRecord RecordOf(AdminFacts f, Account user) =>
        AdminRecord
            .Empty.Add("name", user.Name)
            .Add("uid", user.Uid)
            .Add("state", StateOf(f, user))
            .Add("teams", string.Join(',', f.Users.Accounts.TeamsOf(user.Uid).Select(f.Users.Group)))
            .Add("home", user.Home);
}
