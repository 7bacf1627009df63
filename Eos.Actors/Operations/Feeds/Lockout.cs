using System.Collections.Immutable;
using Eos.Identity;

namespace Eos.Operations;

/// <summary>
/// Access that the other site has taken from a user, and that the user's local account still has. A mirror never
/// changes local accounts, so an administrator has to repeat the change before a promotion.
/// </summary>
/// <param name="Team">The team that the user has left, or null if the whole account is locked out.</param>
/// <param name="IsRemoval">Whether the user was removed rather than disabled.</param>
internal sealed record Lockout(string User, string? Team = null, bool IsRemoval = false)
{
    /// <summary>The max number of lockouts in a mirror's status. Further ones appear as these are settled.</summary>
    public const int MaxStored = 100;

    /// <summary>Compares the users and teams that have the same name and id at both sites.</summary>
    public static IEnumerable<Lockout> Find(PeerSite site, AccountTable accounts)
    {
        var shared = site.Users.Where(user => accounts.User(user.Name)?.Uid == user.Uid).ToDictionary(user => user.Uid);
        var users =
            from user in shared.Values
            where user.IsRemoved || user is { IsDisabled: true, AwaitsPromotion: false }
            select new Lockout(user.Name, IsRemoval: user.IsRemoved);
        var members =
            from theirs in site.Teams
            let ours = accounts.Team(theirs.Name)
            where ours?.Gid == theirs.Gid
            from uid in ours.Members.Except(theirs.IsRemoved ? [] : theirs.Members)
            where shared.ContainsKey(uid)
            select new Lockout(shared[uid].Name, theirs.Name);
        return users.Concat(members).Where(lockout => !lockout.IsSettled(accounts));
    }

    /// <summary>Lists the commands that settle the lockouts.</summary>
    public static string CommandsFor(ImmutableArray<Lockout> lockouts) =>
        ClosedIds.Summarize([.. lockouts.Select(lockout => $"'{lockout.Command()}'")]);

    public bool IsSettled(AccountTable accounts) =>
        accounts.User(User) is not { } user
        || (
            Team is null
                ? user.IsDisabled || user.Suspension != Suspension.None
                : accounts.Team(Team)?.Members.Contains(user.Uid) != true
        );

    private string Command() =>
        Team is null ? $"eos user {(IsRemoval ? "rm" : "disable")} {User}" : $"eos team leave {Team} {User}";
}
