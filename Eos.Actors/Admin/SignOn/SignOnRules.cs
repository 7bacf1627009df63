using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Admin;

/// <summary>
/// Decides what a single sign-on changes. The first one binds the identity to the user with the invitation or the
/// verified email address. With a <see cref="SignOnPolicy"/>, it may create the user instead, and every sign-on updates
/// the user's teams and suspension.
/// </summary>
/// <param name="findInvited">Returns the user of the presented invitation, or null.</param>
internal sealed class SignOnRules(AdminFacts f, SignOnClaims claims, Func<AccountTable, Account?> findInvited)
{
    private const string Unknown = "no user of this instance has this identity; ask for an invitation",
        NotAdmitted = "you are in no group that this instance admits; ask an administrator",
        NoGroups =
            "the identity provider has sent no groups, so no user was created; "
            + "an administrator must check eos.oidc.scopes and eos.oidc.groups-claim",
        Revoked = "the single sign-on of this identity was revoked, or its user was removed; ask for an invitation",
        OtherIssuer = "this identity is bound under another issuer URL; an administrator must run 'eos sso rebind'";

    public static readonly Refusal UserInfoFailed = new(
        Errno.NoNetwork,
        "single sign-on failed: the provider's UserInfo endpoint did not answer; try again, or see the node's log"
    );

    /// <summary>Checks whether the sign-on creates a user, who then needs a name.</summary>
    public bool CreatesUser(InstanceState now) => FindUser(AccountTable.Of(now)) is null && RejectNewUser(now) is null;

    /// <summary>Returns no values if nothing changes. An error changes nothing.</summary>
    /// <param name="names">The names for a new user whose homes can be created, best first.</param>
    public Revision Revise(InstanceState now, IEnumerable<string> names)
    {
        if (claims.Problem == GroupsProblem.UserInfoFailed)
            return RecordFailure(now);
        if (FindUser(AccountTable.Of(now)) is not { } user)
            return RejectNewUser(now) ?? Create(now, names);

        var isBound = user.Subject == claims.Subject;
        var next = isBound ? user : user.BoundTo(claims.Subject, f.Now);
        var notes = isBound ? [] : new List<string> { "uses single sign-on" };
        if (SignOnTable.Of(now).Policy is null)
            return Store(Revision.None, user, next with { Suspension = Suspension.None }, notes);
        if (user.IsDisabled)
            return Revision.Refuse(Lineage.Disabled);

        var suspension = SuspensionAfter(user, now);
        if (suspension != Suspension.None && !isBound)
            return Deny(NotAdmitted);
        next = next with
        {
            FollowedSubject = claims.Subject,
            FullName = user.FullName ?? FullNames.OfClaim(claims.FullName),
            Suspension = suspension,
        };
        return Store(Follow(now, next, isBound, notes), user, next, notes);
    }

    private static Revision Deny(string why) => Revision.Refuse(Errno.AccessDenied, why);

    /// <param name="before">Null if the user is new.</param>
    private static Revision Store(Revision revision, Account? before, Account user, List<string> notes)
    {
        if (before is not null && before.Suspension != user.Suspension)
            notes.Add(user.Suspension == Suspension.None ? "is no longer suspended" : "is in no admitted group");
        if (user != before)
            revision = AccountTable.Store(revision, user);
        if (revision.Values.IsEmpty)
            return revision;

        return revision with
        {
            Note = $"{user.Name} {(notes.Count > 0 ? string.Join(", ", notes) : "has signed on")}",
        };
    }

    private Account? FindUser(AccountTable accounts) =>
        accounts.UserOfSubject(claims.Subject)
        ?? findInvited(accounts)
        ?? accounts.UsersOfEmail(claims.VerifiedEmail).FirstOrDefault(user => user.Subject.Length == 0);

    /// <summary>A failed sign-on binds nobody, and stores only why the groups of a bound user are unknown.</summary>
    private Revision RecordFailure(InstanceState now)
    {
        if (SignOnTable.Of(now).Policy is null || AccountTable.Of(now).UserOfSubject(claims.Subject) is not { } user)
            return Revision.None;

        List<string> notes = [];
        return Store(RecordClaim(now, user, notes), user, user, notes);
    }

    /// <summary>If the groups are unknown, the user is as admitted as at the last sign-on.</summary>
    private Suspension SuspensionAfter(Account user, InstanceState now)
    {
        if (claims.Problem != GroupsProblem.None && user.Subject == claims.Subject)
            return user.Suspension;

        var isAdmitted = claims.IsAdmittedBy(SignOnTable.Of(now)) ?? user.Suspension != Suspension.NotAdmitted;
        return isAdmitted || SuspensionRules.IsExempt(user.Uid, now) ? Suspension.None : Suspension.NotAdmitted;
    }

    private Revision? RejectNewUser(InstanceState now)
    {
        if (SignOnTable.Of(now).Policy is null)
            return Deny(Unknown);

        // A second account would undo a revocation, or leave the person without her files.
        var accounts = AccountTable.Of(now);
        var earlier = accounts.FollowersOfAnyIssuer(claims.Subject).ToList();
        if (earlier.Count > 0)
            return Deny(earlier.Exists(user => user.FollowedSubject == claims.Subject) ? Revoked : OtherIssuer);

        return claims.IsAdmittedBy(SignOnTable.Of(now)) switch
        {
            null when claims.Problem != GroupsProblem.None => Deny(
                $"no user was created, because your groups are unknown: {SignOnRecords.Describe(claims.Problem)}"
            ),
            null => Deny(NoGroups),
            false => Deny(NotAdmitted),
            true => UserVerbs.RejectIfFull(accounts),
        };
    }

    private Revision Create(InstanceState now, IEnumerable<string> names)
    {
        if (names.FirstOrDefault(one => SignOnNames.IsFree(one, f, now)) is not { } name)
            return Revision.Refuse(
                Errno.TryAgain,
                "no unused user name was found; try again, or ask for an invitation"
            );

        var uid = UserVerbs.NewId(f, now);
        var user = new Account(name, uid, uid)
        {
            Home = UserVerbs.DefaultHome(f, name),
            AwaitsHome = true,
            CountsBuckets = true,
            HasOwnGroup = true,
            FullName = FullNames.OfClaim(claims.FullName),
            FollowedSubject = claims.Subject,
        }.BoundTo(claims.Subject, f.Now);
        var notes = new List<string> { $"is added by single sign-on with uid {uid}" };
        return Store(Follow(now, user, wasBound: false, notes), null, user, notes);
    }

    /// <summary>Returns the changes of the user's teams and of the date, and adds notes that describe them.</summary>
    private Revision Follow(InstanceState now, Account user, bool wasBound, List<string> notes)
    {
        var revision = RecordClaim(now, user, notes);
        foreach (
            var team in claims.GroupsIn(SignOnTable.Of(now)) is { } groups
                ? TeamLinks.Follow(now, user.Uid, groups)
                : []
        )
        {
            revision = AccountTable.Store(revision, team);
            notes.Add($"{(team.Members.Contains(user.Uid) ? "joins" : "leaves")} {team.Name}");
        }

        // Unknown groups do not restart the days. An invitation does, since an administrator has made it.
        return
            user.Suspension == Suspension.None
            && (claims.Problem == GroupsProblem.None || !wasBound)
            && SuspensionRules.DateToStore(user.Uid, SignOnTable.Of(now), f.Now) is { } date
            ? SignOnTable.Store(revision, user.Uid, date)
            : revision;
    }

    /// <summary>Records that the provider sends groups, or why it has not.</summary>
    private Revision RecordClaim(InstanceState now, Account user, List<string> notes)
    {
        var revision = Revision.None;
        if (f.Format < Levels.SafeDefaultsFormat)
            return revision;
        if (claims.Groups is not null && SignOnTable.Of(now).GroupsSource != claims.GroupsSource)
            revision = SignOnTable.StoreGroupsSource(revision, claims.GroupsSource);
        if (SignOnTable.ProblemOf(user.Uid, now) == claims.Problem)
            return revision;

        if (claims.Problem != GroupsProblem.None)
            notes.Add($"has unknown groups: {SignOnRecords.Describe(claims.Problem)}");
        return SignOnTable.Store(revision, user.Uid, claims.Problem);
    }
}
