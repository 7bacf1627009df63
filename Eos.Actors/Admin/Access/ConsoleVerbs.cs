using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Identity.ConsoleSession;

namespace Eos.Admin;

/// <summary>Implements <c>console link|login|logout|status</c>, which manage browser sessions.</summary>
internal static class ConsoleVerbs
{
    private const int MaxPerUser = 100;
    private const string LinkUsedMessage =
        "this link was used already or is older than ten minutes; run 'eos console' to get a new one";

    public static readonly AdminVerb[] All =
    [
        new("console", "link", AdminRight.Everybody, f => WithOperationContext(f, Link)),
        // The HTTP endpoint sends this as root, because access rules may block anonymous callers.
        new("console", "login", AdminRight.Root, f => WithOperationContext(f, LogIn)),
        new("console", "logout", AdminRight.Everybody, LogOut),
        new("console", "status", AdminRight.Everybody, f => WithOperationContext(f, Status)),
    ];

    private static AdminVerdict WithOperationContext(
        AdminFacts f,
        Func<AdminFacts, OperationFacts, AdminVerdict> decide
    ) => Run(facts => new AdminOperation(f.Request, decide(f, facts), f.Who, facts));

    /// <summary>Requires a full login, so that a leaked token or password cannot be used to obtain one.</summary>
    private static AdminVerdict? ValidateCaller(AdminFacts f) =>
        !f.Who.IsLoggedIn
            ? Refuse(Errno.NotPermitted, "this command requires a full login; a token or password is not enough")
            : null;

    /// <summary>Creates a login link. If a session requests it, the new session expires no later.</summary>
    private static AdminVerdict Link(AdminFacts f, OperationFacts facts)
    {
        if (ValidateCaller(f) is { } refusal)
            return refusal;
        if (facts.SigningKeys() is not { } keys)
            return Refuse(Errno.NotSupported, "this instance has no keys for signing login links");

        if (f.Who.IsRoleOfUser)
            return Refuse(
                Errno.NotPermitted,
                "only root can create a login link while acting as another user, because the session would outlast the right to that role"
            );

        var ends = SessionOf(f)?.Ends ?? f.Now.Seconds + ConsoleSession.LifeSeconds;
        var expires = Math.Min(ends, f.Now.Seconds + ConsoleLink.LifeSeconds);
        var op = facts.NewOp();
        var family = FamilyOf(ConsoleSession.IdOf(f.Request.Head.Claim.Login));
        var id = $"{(family.Length > 0 ? family + "-" : "")}{op.Client:n}{op.Number:x}";
        var link = new ConsoleLink(id, f.Who.Uid, f.Who.Gid, expires, ends)
        {
            Lineage = CredentialRules.OriginOf(f, f.Who.Uid),
        };
        return Rows([AdminRecord.Empty.Add("code", link.Sign(keys.Current)), .. NodesOf(facts)]);
    }

    /// <summary>
    /// Redeems a link. Options: <c>code</c>, <c>digest</c> (of the session secret) and <c>host</c> (of the browser).
    /// </summary>
    private static AdminVerdict LogIn(AdminFacts f, OperationFacts facts)
    {
        if (facts.SigningKeys() is not { } keys || ConsoleLink.Open(f.Option("code"), keys) is not { } link)
            return Refuse(
                Errno.AccessDenied,
                "this link is not valid for this instance; run 'eos console' to get a new one"
            );
        if (link.Expires <= f.Now.Seconds)
            return Refuse(Errno.KeyExpired, LinkUsedMessage);

        var session = new ConsoleSession(link.Uid, link.Gid, link.Ends, f.Option("digest"));
        var note = $"console: {f.Users.User(link.Uid)} has logged in from {f.Option("host")}";
        return Change(Revise, link.Id);

        Revision Revise(InstanceState now) =>
            CredentialRules.RecordLogin(
                Begin(now, link.Id, session, link.Lineage, f.Now),
                f,
                CredentialOf(link.Id)
            ) with
            {
                Note = note,
            };
    }

    /// <summary>Returns the change that starts a session and removes the rows of expired sessions.</summary>
    internal static Revision Begin(
        InstanceState instance,
        string id,
        ConsoleSession session,
        string origin,
        Instant now
    )
    {
        if (Lineage.Validate(origin.Length > 0 ? origin : Lineage.OfUser(session.Uid), instance) is { } revoked)
            return Revision.Refuse(revoked);
        var table = CredentialTable.Of(instance);
        if (In(instance, table.Families[CredentialOf(id)]).Any(row => row.Id == id || row.Session.IsLoggedOut))
            return Revision.Refuse(Errno.KeyExpired, LinkUsedMessage);

        // Keep expired sessions for a while: a node with a slow clock would accept their links again.
        var keptAfter = now.Seconds - ConsoleLink.LifeSeconds;
        if (In(instance, table.SessionIds[session.Uid]).Count(row => row.Session.Ends > keptAfter) >= MaxPerUser)
            return Revision.Refuse(
                Errno.QuotaExceeded,
                $"a user can have at most {MaxPerUser} logins; run 'eos console logout' and wait twenty minutes"
            );
        var ended = table.SessionsEndedBy(keptAfter).ToHashSet();
        var pruned = ended.Aggregate(Revision.None, (revision, old) => revision.And(ConsoleSession.Section, old, null));
        pruned = ended
            .Select(CredentialOf)
            .Where(family => table.Families[family].All(ended.Contains))
            .Aggregate(pruned, CredentialRules.Forget);
        return CredentialRules.Record(
            pruned.And(ConsoleSession.Section, id, session.Write()),
            CredentialOf(id),
            origin
        );
    }

    /// <summary>
    /// Logs out the calling session and the sessions linked to it. Called without a session, logs out all sessions of
    /// the user, or with <c>all</c> of every user.
    /// </summary>
    private static AdminVerdict LogOut(AdminFacts f)
    {
        if (ValidateCaller(f) is { } refusal)
            return refusal;
        if (f.Has("all") && !f.Who.IsRoot)
            return Refuse(Errno.NotPermitted, "only root can log out other users");

        var own = FamilyOf(ConsoleSession.IdOf(f.Request.Head.Claim.Login));
        return Change(
            now =>
                In(now, f.Has("all") ? null : ChosenIn(CredentialTable.Of(now)))
                    .Where(row => !row.Session.IsLoggedOut)
                    .Aggregate(Revision.None, (revision, row) =>
                        revision.And(ConsoleSession.Section, row.Id, row.Session.LogOut(f.Now).Write())
                    ),
            "success: logged out"
        );

        IEnumerable<string> ChosenIn(CredentialTable table) =>
            own.Length > 0 ? table.Families[CredentialOf(own)] : table.SessionIds[f.Who.Uid];
    }

    /// <summary>Returns the caller's identity and the nodes. Works even if the metadata store is down.</summary>
    private static AdminVerdict Status(AdminFacts f, OperationFacts facts)
    {
        // The console takes the role of root for a sudoer who needs it.
        var right = f.Who is { IsSudoer: true, IsLoggedIn: true }
            ? AdminRight.Root
            : Enum.GetValues<AdminRight>().Last(one => AdminTable.May(one, f.Who));
        var caller = AdminRecord
            .Empty.Add("user", f.Who.Name)
            .Add("uid", f.Who.Uid)
            .Add("proof", f.Who.Caller.Token is null ? f.Who.Protocol : "token")
            .Add("right", right.ToString().ToLowerInvariant())
            .Add("instance", f.Settings.Instance)
            .Add(
                "home",
                f.Who.Token is { Paths: [var path, ..] } ? path : f.Users.Accounts.User(f.Who.Uid)?.Home ?? ""
            );
        return Rows([SignOnRecords.AddToStatus(f, caller), .. NodesOf(facts)]);
    }

    internal static IEnumerable<AdminRecord> NodesOf(OperationFacts facts) =>
        facts.Roster() is { } roster
            ? roster.NodeInfos.Select(info =>
                RosterResponses
                    .RecordOf(roster, info)
                    .Add("data", info.DataAddress)
                    .Add("console", info.ConsoleUrl)
                    .Add("root", info.RootAddresses)
                    .Add("s3", info.S3Urls)
                    .Add("authority", info.Authority)
            )
            : [];

    /// <summary>Returns the console's URL, preferably at a node that is up, or null if no node serves it.</summary>
    internal static string? FindConsoleUrl(OperationFacts facts) =>
        facts.Roster() is { } roster
            ? roster
                .NodeInfos.Where(info => info.ConsoleUrl.Length > 0)
                .OrderBy(info => RosterResponses.StateOf(roster, info) != "up")
                .FirstOrDefault()
                ?.ConsoleUrl
            : null;

    private static ConsoleSession? SessionOf(AdminFacts f) =>
        ConsoleSession.Parse(f.Instance[ConsoleSession.Section, ConsoleSession.IdOf(f.Request.Head.Claim.Login)]);
}
