using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>The user or team that gets an imported key.</summary>
/// <param name="Uid">The uid under which the key acts.</param>
/// <param name="Team">The name of the team, or null for a user.</param>
/// <param name="Buckets">The buckets that the owner has, or that are shared with the owner.</param>
internal sealed record KeyOwner(uint Uid, string? Team, ImmutableArray<uint> Gids, IReadOnlyList<string> Buckets);

/// <summary>Finds the owners of keys. Only a <c>principal</c> line of the map chooses one.</summary>
internal sealed class KeyOwners(ImportContext context, CancellationToken cancel)
{
    private readonly OwnerMap _map = context.Options.Owners;
    private readonly HashSet<string> _principals = [.. context.Options.Owners.Principals];
    private readonly Dictionary<uint, KeyOwner> _known = [];

    /// <summary>Returns the owner of a key, who for a service account without a line is that of its parent.</summary>
    /// <exception cref="EosException">The map gives the key to nobody who can have it.</exception>
    public async Task<KeyOwner> FindAsync(IamKey key)
    {
        var principal = _principals.Contains(key.Id) ? key.Id : key.Parent ?? key.Id;
        if (!_principals.Contains(principal))
            throw new EosException(Errno.NoEntry, $"--map has no line 'principal {principal} OWNER'");

        // In a role, the group nobody stands for the primary group of the user.
        var team = _map.FindTeam(principal);
        var ids = team is null
            ? new Owner(_map.FindUser(principal)!.Value, Posix.Nobody)
            : new Owner(_map.Accounts.Teams[team] + TeamBuckets.KeyUidOffset, _map.Accounts.Teams[team]);
        if (ids.Uid is 0 or Posix.Nobody)
            throw new EosException(Errno.NotPermitted, "an imported key must not belong to root or to the user nobody");
        if (_known.TryGetValue(ids.Uid, out var known))
            return known;

        var client = context.Client.ActAs(ids);
        var who = (await client.AdministerAsync("whoami", "", [], cancel: cancel)).Records[0];
        var gids = $"{who["gid"]},{who["gids"]}"
            .Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(gid => uint.Parse(gid, CultureInfo.InvariantCulture));
        var buckets = await client.AdministerAsync("s3", "bucket", ["ls"], cancel: cancel);
        return _known[ids.Uid] = new(ids.Uid, team, [.. gids], [.. buckets.Records.Select(one => one["name"]!)]);
    }
}
