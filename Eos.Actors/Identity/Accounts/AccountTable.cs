using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Eos.Instance;

namespace Eos.Identity;

/// <summary>The users, teams and logins in one version of the instance configuration. Immutable.</summary>
internal sealed class AccountTable
{
    /// <summary>The first id for users and teams. It is above the ids of system accounts.</summary>
    public const uint FirstId = 70_000;

    public const string LoginSection = InstanceState.AccountPrefix + "login",
        UserSection = InstanceState.AccountPrefix + "user";

    private const string TeamSection = InstanceState.AccountPrefix + "team";

    /// <summary>The section whose keys are the ids of users and teams that a restore has lost.</summary>
    private const string ReservedSection = InstanceState.AccountPrefix + "reserved";

    private static readonly ConditionalWeakTable<InstanceState, AccountTable> Parsed = [];

    private readonly FrozenDictionary<uint, Account> _users;
    private readonly FrozenDictionary<uint, Team> _teams;
    private readonly FrozenDictionary<string, Account> _userNames;
    private readonly FrozenDictionary<string, Team> _teamNames;
    private readonly FrozenDictionary<uint, string> _groupNames;
    private readonly FrozenSet<uint> _reserved;
    private readonly ILookup<uint, uint> _memberships;
    private readonly ILookup<string, Account> _homes;

    private AccountTable(InstanceState instance)
    {
        _users = Read<Account>(instance, UserSection).ToFrozenDictionary(row => row.Value.Uid, row => row.Value);
        _teams = Read<Team>(instance, TeamSection).ToFrozenDictionary(row => row.Value.Gid, row => row.Value);
        _userNames = _users.Values.Where(user => !user.IsRemoved).ToFrozenDictionary(user => user.Name);
        _teamNames = _teams.Values.Where(team => !team.IsRemoved).ToFrozenDictionary(team => team.Name);
        _groupNames = Teams
            .Select(team => (team.Gid, team.Name))
            .Concat(Users.Where(user => user.HasOwnGroup).Select(user => (user.Gid, user.Name)))
            .DistinctBy(group => group.Gid)
            .ToFrozenDictionary(group => group.Gid, group => group.Name);
        _memberships = Teams
            .SelectMany(team => team.Members, (team, uid) => (Uid: uid, team.Gid))
            .ToLookup(pair => pair.Uid, pair => pair.Gid);
        _homes = _userNames.Values.ToLookup(user => user.Home);
        Logins = Read<StoredLogin>(instance, LoginSection).ToFrozenDictionary();
        _reserved = instance
            .Section(ReservedSection)
            .Keys.Select(id => uint.Parse(id, CultureInfo.InvariantCulture))
            .ToFrozenSet();
        UsedIds = _reserved
            .Concat(_users.Values.SelectMany(user => new[] { user.Uid, user.Gid }))
            .Concat(_teams.Keys)
            .ToFrozenSet();
    }

    public static AccountTable Empty { get; } = new(InstanceState.Empty);

    public IEnumerable<Account> Users => _userNames.Values.OrderBy(user => user.Name, StringComparer.Ordinal);

    public IEnumerable<Team> Teams => _teamNames.Values.OrderBy(team => team.Name, StringComparer.Ordinal);

    public IEnumerable<Account> UsersWithRemoved => _users.Values.OrderBy(user => user.Uid);

    public IEnumerable<Team> TeamsWithRemoved => _teams.Values.OrderBy(team => team.Gid);

    public FrozenDictionary<string, StoredLogin> Logins { get; }

    /// <summary>The uids and gids that were ever assigned.</summary>
    public FrozenSet<uint> UsedIds { get; }

    /// <summary>The number of users and teams, including removed ones.</summary>
    public int Count => _users.Count + _teams.Count;

    public static AccountTable Of(InstanceState instance) => Parsed.GetValue(instance, state => new(state));

    public static Revision Store(Revision revision, Account user) =>
        revision.And(UserSection, $"{user.Uid}", Write(user));

    public static Revision Store(Revision revision, Team team) => revision.And(TeamSection, $"{team.Gid}", Write(team));

    public static Revision Store(Revision revision, string id, StoredLogin login) =>
        revision.And(LoginSection, id, Write(login));

    public Account? User(string name) => _userNames.GetValueOrDefault(name);

    /// <summary>Returns the user with this uid, even if the user was removed.</summary>
    public Account? User(uint uid) => _users.GetValueOrDefault(uid);

    /// <summary>Returns the user whose home has this path, or null.</summary>
    public Account? UserOfHome(string path) => _homes[path].FirstOrDefault();

    public Team? Team(string name) => _teamNames.GetValueOrDefault(name);

    /// <summary>Returns the team with this gid, even if the team was removed.</summary>
    public Team? Team(uint gid) => _teams.GetValueOrDefault(gid);

    /// <summary>Checks whether a removed user or team had this name.</summary>
    public bool WasUsed(string name) =>
        _users.Values.Any(user => user.IsRemoved && user.Name == name)
        || _teams.Values.Any(team => team.IsRemoved && team.Name == name);

    public bool IsDisabled(uint uid) => User(uid) is { IsDisabled: true } or { IsRemoved: true };

    /// <summary>Checks whether a restore has lost the user or team with this id.</summary>
    public bool IsLost(uint id) => _reserved.Contains(id) && !_users.ContainsKey(id) && !_teams.ContainsKey(id);

    public uint? Gid(string name) => Team(name)?.Gid ?? (User(name) is { HasOwnGroup: true } user ? user.Gid : null);

    public string? GroupName(uint gid) => _groupNames.GetValueOrDefault(gid);

    public ImmutableArray<uint> TeamsOf(uint uid) => [.. _memberships[uid]];

    /// <summary>Returns the lowest id that was never assigned.</summary>
    /// <param name="isTaken">Checks whether a system account uses an id.</param>
    public uint NextId(Predicate<uint> isTaken)
    {
        var id = FirstId;
        while (UsedIds.Contains(id) || isTaken(id))
            id++;
        return id;
    }

    /// <summary>Returns the change after which <see cref="NextId"/> skips the ids.</summary>
    public Revision Reserve(IEnumerable<uint> ids) =>
        ids.Where(id => id >= FirstId && !UsedIds.Contains(id))
            .Aggregate(Revision.None, (revision, id) => revision.And(ReservedSection, $"{id}", "restore"));

    /// <summary>Removes the credentials from a value of <see cref="UserSection"/>.</summary>
    public static string RedactUser(string row) =>
        Write(JsonSerializer.Deserialize(row, AccountJson.Default.Account)!.WithoutCredentials());

    private static IEnumerable<KeyValuePair<string, T>> Read<T>(InstanceState instance, string section) =>
        instance
            .Section(section)
            .Select(row =>
                KeyValuePair.Create(row.Key, (T)JsonSerializer.Deserialize(row.Value, typeof(T), AccountJson.Default)!)
            );

    private static string Write<T>(T row) => JsonSerializer.Serialize(row, typeof(T), AccountJson.Default);
}

[JsonSerializable(typeof(Account))]
[JsonSerializable(typeof(Team))]
[JsonSerializable(typeof(StoredLogin))]
internal sealed partial class AccountJson : JsonSerializerContext;
