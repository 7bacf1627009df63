using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>login hash|invited|accept|change|begin</c>, which a node's HTTP endpoint sends as root during a
/// login. The endpoint itself computes slow hashes and contacts the identity provider. Each response names the user and
/// the credential from which <c>login begin</c> derives a session or stored login.
/// </summary>
internal static class LoginVerbs
{
    public static readonly Refusal WrongPassword = new(Errno.AccessDenied, "the user or the password is wrong")
    {
        Reason = ErrorReason.WrongPassword,
    };

    private const string InvitationUsed =
        "this invitation was used already or has expired; if you have entered a password for it, even without an "
        + "answer, log in with your user name and that password; otherwise ask for a new one";

    private const int MaxLogins = 50,
        MaxLabel = 100;

    public static readonly AdminVerb[] All =
    [
        new("login", "hash", AdminRight.Root, f =>
            Rows(
                f.Users.Accounts.User(f.Word(0)) is { PasswordHash.Length: > 0 } user
                    ? [RecordOf(user, user.PasswordId()).Add("hash", user.PasswordHash)]
                    : []
            )
        ),
        new("login", "invited", AdminRight.Root, f =>
            Run(facts => new AdminOperation(f.Request, FindInvited(f, facts), f.Who, facts))
        ),
        new("login", "accept", AdminRight.Root, f => Run(facts => Accept(f, facts))),
        new("login", "change", AdminRight.Root, f =>
            Run(facts =>
                SetPassword(f, facts, now =>
                    AccountTable.Of(now).User(f.Word(0)) is { } user && user.PasswordId() == f.Option("credential")
                        ? user
                        : null
                )
            )
        ),
        new("login", "begin", AdminRight.Root, f => Change(now => Begin(f, now))),
    ];

    private static AdminVerdict FindInvited(AdminFacts f, OperationFacts facts) =>
        facts.SigningKeys() is { } keys
        && InvitationCode.Open(f.Option("code"), f.Users.Accounts, keys, f.Now) is { } user
            ? Rows([RecordOf(user, "")])
            : Refuse(Errno.KeyExpired, InvitationUsed);

    private static AccountOperation Accept(AdminFacts f, OperationFacts facts) =>
        SetPassword(f, facts, now =>
            facts.SigningKeys() is { } keys
                ? InvitationCode.Open(f.Option("code"), AccountTable.Of(now), keys, f.Now)
                : null
        );

    /// <summary>Sets a password and logs the user out everywhere. Keys and tokens stay valid.</summary>
    private static AccountOperation SetPassword(
        AdminFacts f,
        OperationFacts facts,
        Func<InstanceState, Account?> find
    ) =>
        CreateStoreOperation(
            f,
            facts,
            now =>
            {
                if (find(now) is not { } user)
                    return f.Has("code")
                        ? Revision.Refuse(Errno.KeyExpired, InvitationUsed)
                        : Revision.Refuse(WrongPassword);
                if (Lineage.CheckUser(user.Uid, now) is { } lockedOut)
                    return Revision.Refuse(lockedOut);
                var changed = user with { PasswordHash = f.Option("hash"), Invitation = "" };
                var revision = AccountTable.Store(
                    CredentialRules.Forget(Revision.None, user.PasswordId()) with
                    {
                        Note = $"{user.Name} has chosen a password",
                    },
                    changed
                );
                return CredentialTable
                    .Of(now)
                    .Derived[user.PasswordId()]
                    .Aggregate(revision, (all, id) =>
                        IsSession(id)
                            ? CredentialRules.Drop(all, now, id, f.Now)
                            : CredentialRules.Record(
                                all,
                                id,
                                now[Lineage.OriginSection, id]!.Replace(user.PasswordId(), changed.PasswordId())
                            )
                    );
            },
            book =>
                (f.Has("code") ? InvitationCode.NamedUser(f.Option("code"), book) : book.User(f.Word(0))) is { } user
                && user.PasswordHash == f.Option("hash")
                    ? RecordOf(user, user.PasswordId())
                    : null
        );

    private static bool IsSession(string id) =>
        id.StartsWith(CredentialIds.Login, StringComparison.Ordinal)
        || id.StartsWith(CredentialIds.Console, StringComparison.Ordinal);

    /// <param name="describe">Returns the record of the user who has the presented credential, or null.</param>
    private static AccountOperation CreateStoreOperation(
        AdminFacts f,
        OperationFacts facts,
        Func<InstanceState, Revision> revise,
        Func<AccountTable, AdminRecord?> describe
    ) =>
        new(f, facts)
        {
            Revise = (now, _) => revise(now),
            Describe = (now, lines) =>
                new Report(f.Request.Head.Op, describe(AccountTable.Of(now)) is { } record ? [record] : [], lines),
        };

    /// <summary>
    /// Starts a session or stored login. Options: the presented <c>credential</c>, the new <c>id</c> and <c>digest</c>,
    /// <c>host</c>, and <c>console</c> or <c>label</c>.
    /// </summary>
    private static Revision Begin(AdminFacts f, InstanceState now)
    {
        var (credential, id, book) = (f.Option("credential"), f.Option("id"), AccountTable.Of(now));
        if (book.User(f.Word(0)) is not { } user || (credential != user.PasswordId() && credential != user.SubjectId()))
            return Revision.Refuse(WrongPassword);
        if (Lineage.CheckUser(user.Uid, now) is { } lockedOut)
            return Revision.Refuse(lockedOut);
        var origin = Lineage.Join(Lineage.OfUser(user.Uid, now), credential);
        var note = $"{user.Name} has logged in from {f.Option("host")}";
        if (f.Has("console"))
        {
            var session = new ConsoleSession(
                user.Uid,
                user.Gid,
                f.Now.Seconds + ConsoleSession.LifeSeconds,
                f.Option("digest")
            );
            var begun = ConsoleVerbs.Begin(now, id, session, origin, f.Now) with { Note = $"console: {note}" };
            return CredentialRules.RecordLogin(begun, f, credential, ConsoleSession.CredentialOf(id));
        }

        var table = CredentialTable.Of(now);
        var unused = table
            .LoginIds[user.Uid]
            .OrderByDescending(other => table.Logins[other].Expires)
            .Skip(MaxLogins - 1);
        var revision = table
            .ExpiredLogins(f.Now)
            .Concat(unused)
            .Aggregate(Revision.None with { Note = note }, (all, old) =>
                CredentialRules.Drop(all, now, CredentialIds.Login + old, f.Now)
            );
        var label = string.Concat(PlainText.OneLine(f.Option("label")).EnumerateRunes().Take(MaxLabel));
        var login = new StoredLogin(
            user.Uid,
            user.Gid,
            f.Option("digest"),
            f.Now.Seconds,
            f.Now.Seconds + StoredLogin.LifeSeconds,
            label
        );
        revision = CredentialRules.RecordLogin(revision, f, credential, CredentialIds.Login + id);
        return CredentialRules.Record(AccountTable.Store(revision, id, login), CredentialIds.Login + id, origin);
    }

    public static AdminRecord RecordOf(Account user, string credential) =>
        AdminRecord
            .Empty.Add("name", user.Name)
            .Add("uid", user.Uid)
            .Add("gid", user.Gid)
            .Add("home", user.Home)
            .Add("credential", credential);
}
