using Eos.Api;
using Eos.Identity;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Finds the bin of the home or team directory that contains a path. The directories on the path decide, not an
/// attribute, so the rule also holds for trees that were moved there and for entries that earlier releases recycled.
/// </summary>
internal sealed class BinLocator(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    /// <summary>The uid of a future member, whom no ACL names.</summary>
    private const uint UnlistedId = uint.MaxValue - 1;

    private readonly AccountTable _accounts = AccountTable.Of(facts.Instance());

    /// <summary>The last result, which saves lookups because a bin lists the entries of a directory together.</summary>
    private ((string Directory, long Time) Key, AccountBin? Bin) _last;

    /// <summary>Returns the name of the bin for an entry that is being removed.</summary>
    /// <param name="path">The entry's path with symbolic links resolved.</param>
    /// <param name="directory">The directory whose attribute may select a project's bin.</param>
    public async Task<string> ChooseAsync(EosPath path, DirectoryRecord directory, Owner owner)
    {
        var name = RecycleBin.BinOf(directory, owner);
        return AccountBin.Parse(name) is not null && await FindBinAsync(path) is { } bin ? $"{bin}" : name;
    }

    /// <summary>Returns a recycled entry with the bin that it belongs to, which need not store it.</summary>
    public async Task<BinEntry> LocateAsync(BinEntry stored)
    {
        if (stored.Bin is { IsOfTeam: true } team)
            return stored with { IsFromAccountDirectory = await IsInTeamDirectoryAsync(team.Id, stored.Path) };
        if (stored.Bin is null)
            return stored;

        var path = EosPath.ParseUnchecked(stored.Path);
        var key = (stored.Path[..(stored.Path.LastIndexOf('/') + 1)], stored.Deleted);
        if (_last.Key != key)
            _last = (key, await FindBinAsync(path, stored.Deleted));
        return _last.Bin is { } bin ? stored with { Bin = bin, IsFromAccountDirectory = true } : stored;
    }

    /// <summary>Returns the bin of the innermost home or team directory above a path, or null.</summary>
    /// <param name="time">The time, in Unix seconds, at which the directories must have existed.</param>
    public async Task<AccountBin?> FindBinAsync(EosPath path, long time = long.MaxValue)
    {
        var bin = default(AccountBin?);
        var top = default(DirectoryRecord);
        for (var depth = 1; depth < path.Names.Length && !_accounts.IsEmpty; depth++)
        {
            var above = path.Above(depth);
            var (place, end) = await GetCachedDirectoryAsync(above);
            if (end is not null || place.Links > 0 || place.Record.Times.Born.Seconds > time)
                return AsPrivate(bin); // The permissions of the original directory are unknown.

            if (await FindAccountAsync(above, place.Record) is { } account)
            {
                bin = account;
                top = place.Record;
            }
            else if (bin is { Kind: BinKind.Team } team && !IsOpenToTeam(team.Id, top!, place.Record))
                bin = AsPrivate(bin);
        }

        return bin;
    }

    private static AccountBin? AsPrivate(AccountBin? bin) =>
        bin is { IsOfTeam: true } team ? team with { Kind = BinKind.PrivateTeam } : bin;

    /// <summary>Returns the bin of the user or team whose top directory this is, or null.</summary>
    private async Task<AccountBin?> FindAccountAsync(EosPath path, DirectoryRecord directory)
    {
        var owner = directory.Owner;
        if (_accounts.Team(owner.Gid) is { } team && await IsDirectoryAsync(team.Directory))
            return new(BinKind.Team, team.Gid);
        return _accounts.User(owner.Uid) is { IsRemoved: false } user && await IsDirectoryAsync(user.Home)
            ? AccountBin.OfUser(user.Uid)
            : null;

        // The stored path may contain symbolic links.
        async Task<bool> IsDirectoryAsync(string stored) =>
            stored.EndsWith($"/{path.Name}", StringComparison.Ordinal)
            && (await ResolveDirectoryIdAsync(EosPath.ParseUnchecked(stored))).Value?.Directory == directory.Id;
    }

    /// <summary>Checks that all members who can list the team's directory can also list one below it.</summary>
    private bool IsOpenToTeam(uint gid, DirectoryRecord top, DirectoryRecord directory)
    {
        var team = _accounts.Team(gid)!;
        var users = Facts.Users();
        return team
            .Members.Select(uid => Mapping.WithGroups(uid, users.PrimaryGroupOf(uid), users))
            .Prepend(new TokenIssuer(UnlistedId, gid, [], [team.Name]))
            .Select(Caller.As)
            .All(member => MayList(member, directory) || !MayList(member, top));

        bool MayList(Caller member, DirectoryRecord listed) =>
            Facts.AuthorizeWithoutPath(member, EntryAction.List, listed) is null;
    }

    /// <summary>Excludes the entries of an earlier team that had the same gid but another directory.</summary>
    private async Task<bool> IsInTeamDirectoryAsync(uint gid, string path) =>
        _accounts.Team(gid) is { Directory: { Length: > 0 } directory }
        && (
            Scopes.IsWithin(path, directory)
            || (
                await ResolveDirectoryIdAsync(EosPath.ParseUnchecked(directory)) is ({ } place, null)
                && Scopes.IsWithin(path, $"{place.Path}")
            )
        );
}
