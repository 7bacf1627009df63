using Eos.Identity;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>user names</c>, with which clients display uids and gids as names. One of the options <c>uid</c>,
/// <c>name</c>, <c>gid</c> and <c>group</c> selects at most one user and one team.
/// </summary>
internal static class AccountNameTable
{
    public static AdminVerdict List(AdminFacts f)
    {
        var (users, teams) = Select(f, f.Users.Accounts);
        return AdminVerdict.Rows([
            .. users.Select(user =>
                AdminRecord
                    .Empty.Add("name", f.Users.DisplayName(user.Uid))
                    .Add("uid", user.Uid)
                    .Add("gid", user.Gid)
                    .Add("group", f.Users.Group(user.Gid))
            ),
            .. teams.Select(team => AdminRecord.Empty.Add("gid", team.Gid).Add("group", team.Name)),
        ]);
    }

    private static (IEnumerable<Account> Users, IEnumerable<Team> Teams) Select(AdminFacts f, AccountTable accounts)
    {
        if (f.Has("uid") || f.Has("name"))
        {
            var uid = f.Users.Uid(f.Option(f.Has("uid") ? "uid" : "name"));
            return (uid is { } id && accounts.User(id) is { } user ? [user] : [], []);
        }

        if (!f.Has("gid") && !f.Has("group"))
            return (accounts.Users.Concat(accounts.UsersWithRemoved.Where(user => user.IsRemoved)), accounts.Teams);
        if (f.Users.Gid(f.Option(f.Has("gid") ? "gid" : "group")) is not { } gid)
            return ([], []);
        return (
            accounts.UsersOfPrimaryGroup(gid).Take(1),
            accounts.Team(gid) is { IsRemoved: false } team ? [team] : []
        );
    }
}
