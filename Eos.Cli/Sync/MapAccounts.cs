using System.Globalization;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>The users and teams of an instance, which a map can name instead of their ids.</summary>
/// <param name="Teams">The gid of each team.</param>
internal sealed record MapAccounts(IReadOnlyDictionary<string, Owner> Users, IReadOnlyDictionary<string, uint> Teams)
{
    public static MapAccounts None { get; } = new(new Dictionary<string, Owner>(), new Dictionary<string, uint>());

    /// <summary>Returns no accounts to a caller who may not list them.</summary>
    public static async Task<MapAccounts> ReadAsync(EosClient client, CancellationToken cancel)
    {
        var (users, teams) = (new Dictionary<string, Owner>(), new Dictionary<string, uint>());
        try
        {
            foreach (var record in (await client.AdministerAsync("user", "names", [], cancel: cancel)).Records)
            {
                if (record["name"] is { } name)
                    users[name] = new(IdOf(record["uid"]), IdOf(record["gid"]));
                else
                    teams[record["group"]!] = IdOf(record["gid"]);
            }
        }
        catch (EosException refusal) when (refusal.Why is Errno.NotPermitted or Errno.AccessDenied)
        {
            return None;
        }

        return new(users, teams);

        static uint IdOf(string? text) => uint.Parse(text!, CultureInfo.InvariantCulture);
    }

    public uint? FindUid(string name) => Users.TryGetValue(name, out var user) ? user.Uid : null;

    /// <summary>Returns the gid of a team, or the primary group of a user.</summary>
    public uint? FindGid(string name) => Teams.TryGetValue(name, out var gid) ? gid : FindOwner(name)?.Gid;

    /// <summary>Returns a user's ids, or for a team those of root and the team.</summary>
    public Owner? FindOwner(string name)
    {
        if (Users.TryGetValue(name, out var user))
            return user;
        return Teams.TryGetValue(name, out var gid) ? new Owner(0, gid) : null;
    }

    /// <summary>Returns the name of the team that an owner stands for, or null if it is a user.</summary>
    public string? TeamOf(Owner owner) =>
        owner.Uid == 0 ? Teams.FirstOrDefault(one => one.Value == owner.Gid).Key : null;
}
