using Eos.Identity;
using Eos.Instance;
using Eos.Operations;

namespace Eos.Admin;

/// <summary>
/// Decides how a mirror copies the users and teams of its source. They get neither credentials nor administrator's
/// rights, and users stay disabled until a promotion. An account that was not copied from that site is never changed.
/// </summary>
/// <param name="system">This site's system accounts.</param>
/// <param name="sourceTop">The path of the tree at the source; <paramref name="top"/> is its path here.</param>
internal sealed class FollowedAccounts(PeerSite site, UserBook system, string instance, string sourceTop, string top)
{
    /// <summary>The max number of users that one change enables, so that it fits into a log entry.</summary>
    public const int MaxPromoted = 2_000;

    /// <summary>Adds the changes that enable the next users who were followed from a site.</summary>
    public static Revision Promote(Revision revision, InstanceState now, string? store) =>
        AccountTable
            .Of(now)
            .Users.Where(user => user.AwaitsPromotion && user.Peer == store)
            .Take(MaxPromoted)
            .Aggregate(revision, (others, user) =>
                AccountTable.Store(others, user with { IsDisabled = false, AwaitsPromotion = false })
            );

    /// <summary>Returns the next changes, and describes the accounts that cannot be followed.</summary>
    public (Revision Revision, List<string> Skipped) Follow(InstanceState now)
    {
        var users = system.With(AccountTable.Of(now));
        var closed = new ClosedIds(site, users, hasFailedOver: false);
        var (revision, skipped) = (Revision.None, new List<string>());
        var names = new HashSet<string>();
        var freeUsers = AccountTable.MaxUsers - users.Accounts.UserCount;
        var freeTeams = AccountTable.MaxTeams - users.Accounts.TeamCount;

        foreach (var theirs in site.Users.TakeWhile(_ => revision.Values.Count < PeerIds.MaxChanges))
        {
            var ours = users.Accounts.User(theirs.Uid);
            if (ours?.Peer == site.Store && ours.Name == theirs.Name && !ours.IsRemoved)
                Store(Copy(theirs, ours), ours);
            else if (theirs.IsRemoved || (ours is { IsRemoved: false } && ours.Name == theirs.Name))
                continue;
            else if (ours is null && CanAdd(theirs, users, closed, now) && names.Add(theirs.Name) && freeUsers-- > 0)
                Store(
                    Copy(theirs, new(theirs.Name, theirs.Uid, theirs.Gid) { HasOwnGroup = theirs.HasOwnGroup }),
                    null
                );
            else
                skipped.Add($"user {theirs.Name} (uid {theirs.Uid})");
        }

        var same = site
            .Users.Where(user => users.Accounts.User(user.Name)?.Uid == user.Uid)
            .Select(user => user.Uid)
            .ToHashSet();
        foreach (var theirs in site.Teams.TakeWhile(_ => revision.Values.Count < PeerIds.MaxChanges))
        {
            var ours = users.Accounts.Team(theirs.Gid);
            var copy = theirs with
            {
                Members = [.. theirs.Members.Where(same.Contains)],
                Directory = PathHere(theirs.Directory, ours?.Directory),
                Peer = site.Store,
            };
            if (ours?.Peer == site.Store && ours.Name == theirs.Name && !ours.IsRemoved)
                revision =
                    ours with { Members = copy.Members } == copy && ours.Members.SequenceEqual(copy.Members)
                        ? revision
                        : AccountTable.Store(revision, copy);
            else if (theirs.IsRemoved || (ours is { IsRemoved: false } && ours.Name == theirs.Name))
                continue;
            else if (ours is null && CanAdd(theirs, users, closed) && names.Add(theirs.Name) && freeTeams-- > 0)
                revision = AccountTable.Store(revision, copy);
            else
                skipped.Add($"team {theirs.Name} (gid {theirs.Gid})");
        }

        return (
            revision.Values.IsEmpty
                ? revision
                : revision with
                {
                    Note = $"follow the accounts of site {site.Instance}",
                },
            skipped
        );

        void Store(Account user, Account? old)
        {
            if (user == old)
                return;
            revision = AccountTable.Store(revision, user);
            if (user.IsRemoved)
                revision = revision.And(VidBook.Section, $"{user.Uid}:root", null);
        }
    }

    private static bool CanAdd(PeerUser user, UserBook users, ClosedIds closed, InstanceState now) =>
        UserVerbs.ValidateName(user.Name) is null
        && UserVerbs.ValidateUid(user.Name, user.Uid, null) is null
        && UserVerbs.IsValidGid(user.Gid)
        && !closed.HasUid(user.Uid)
        && !closed.HasGid(user.Gid)
        && (users.Uid(user.Name) ?? user.Uid) == user.Uid
        && users.Accounts.Team(user.Name) is null
        && now[VidBook.Section, $"{user.Uid}:root"] is null;

    private static bool CanAdd(Team team, UserBook users, ClosedIds closed) =>
        UserVerbs.ValidateName(team.Name) is null
        && UserVerbs.IsValidGid(team.Gid)
        && !closed.HasGid(team.Gid)
        && users.Gid(team.Name) is null
        && users.Accounts.User(team.Name) is null;

    private Account Copy(PeerUser theirs, Account ours) =>
        (theirs.IsRemoved ? ours.WithoutCredentials() : ours) with
        {
            Home = PathHere(theirs.Home, ours.Home),
            Peer = site.Store,
            IsRemoved = theirs.IsRemoved,
            IsDisabled = true,
            AwaitsPromotion = !theirs.IsDisabled && !theirs.IsRemoved,
        };

    /// <summary>Returns the local path of a directory. Outside this tree, another mirror may know it better.</summary>
    private string PathHere(string path, string? known)
    {
        var (tree, root) = (sourceTop.TrimEnd('/'), $"/eos/{site.Instance}");
        if (Scopes.IsWithin(path, tree))
            return top + path[tree.Length..];
        if (known is { Length: > 0 })
            return known;
        return Scopes.IsWithin(path, root) ? $"/eos/{instance}{path[root.Length..]}" : path;
    }
}
