using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Admin.AdminVerdict;

namespace Eos.Admin;

/// <summary>A user or team that is being removed or was removed, and whose files are handed over or archived.</summary>
/// <param name="Bin">The account's bin, which also has its uid or gid.</param>
/// <param name="Directory">The home or team directory.</param>
/// <param name="OwnGroup">The group that ends with the account, or null if its primary group is shared.</param>
internal sealed record FormerAccount(string Name, AccountBin Bin, string Directory, uint? OwnGroup, string? Peer)
{
    public bool IsTeam => Bin.IsOfTeam;

    /// <summary>Implements <c>user rm</c>. <c>--to</c> and <c>--archive</c> also accept a removed user.</summary>
    /// <param name="remove">Removes the account if it still exists.</param>
    public static AdminVerdict RemoveUser(AdminFacts f, AdminVerdict remove)
    {
        var accounts = f.Users.Accounts;
        var user = accounts.User(f.Word(0)) ?? accounts.UsersWithRemoved.LastOrDefault(one => one.Name == f.Word(0));
        return user is not null && MovesFiles(f)
            ? new FormerAccount(
                user.Name,
                AccountBin.OfUser(user.Uid),
                user.Home,
                user.HasOwnGroup ? user.Gid : null,
                user.Peer
            ).Start(f, user.IsRemoved ? Say() : remove)
            : remove;
    }

    /// <summary>Implements <c>team rm</c>. <c>--to</c> and <c>--archive</c> also accept a removed team.</summary>
    /// <param name="remove">Removes the account if it still exists.</param>
    public static AdminVerdict RemoveTeam(AdminFacts f, AdminVerdict remove)
    {
        var accounts = f.Users.Accounts;
        var team = accounts.Team(f.Word(0)) ?? accounts.TeamsWithRemoved.LastOrDefault(one => one.Name == f.Word(0));
        return team is not null && MovesFiles(f)
            ? new FormerAccount(team.Name, new(BinKind.Team, team.Gid), team.Directory, team.Gid, team.Peer).Start(
                f,
                team.IsRemoved ? Say() : remove
            )
            : remove;
    }

    /// <summary>Checks whether an entry belongs to the user, or to the team's group.</summary>
    public bool Owns(Owner owner) => (IsTeam ? owner.Gid : owner.Uid) == Bin.Id;

    private static bool MovesFiles(AdminFacts f) => f.Has("to") || f.Has("archive");

    private AdminVerdict Start(AdminFacts f, AdminVerdict remove)
    {
        if (f.Has("to") && f.Has("archive"))
            return Refuse(Errno.Invalid, "--to and --archive are mutually exclusive");
        if (PeerIds.RejectFollowed(f.Instance, Name, Peer)?.Refusal is { } followed)
            return new No(followed);
        if (Directory.Length == 0)
            return Refuse(Errno.NoEntry, $"{Name} has no directory at this site; omit --to and --archive");

        var successor = f.Users.Accounts.User(f.Option("to"));
        if (f.Has("to") && (successor is not { Home.Length: > 0 } || AccountBin.OfUser(successor.Uid) == Bin))
            return Refuse(
                Errno.Invalid,
                $"--to must be another user with a home, but is '{PlainText.OneLine(f.Option("to"))}'; 'eos user ls' lists the users"
            );
        return Run(facts => new AccountRemovalOperation(f, this, successor, remove, facts));
    }
}
