using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Eos.Api;
using Eos.Instance;

namespace Eos.Identity;

/// <summary>
/// The users and teams in the instance configuration. Immutable; states with the same accounts share one table.
/// </summary>
internal sealed class AccountTable
{
    /// <summary>The first id for users and teams. It is above the ids of system accounts.</summary>
    public const uint FirstId = 70_000;

    /// <summary>The max numbers of users and teams, without removed ones. Every node holds them in memory.</summary>
    public const int MaxUsers = 20_000,
        MaxTeams = 5_000;

    public const string LoginSection = AccountSections.Login,
        UserSection = AccountSections.User;

    private static readonly InstanceIndex<AccountTable> Index = new(new(), (table, edit) => table.Apply(edit));

    // Only Apply assigns these fields, in a new copy.
    private ImmutableSortedDictionary<uint, Account> _users = ImmutableSortedDictionary<uint, Account>.Empty;
    private ImmutableSortedDictionary<uint, Team> _teams = ImmutableSortedDictionary<uint, Team>.Empty;
    private RowLookup<string, uint> _userNames = RowLookup<string, uint>.Empty,
        _teamNames = RowLookup<string, uint>.Empty,
        _removedUsers = RowLookup<string, uint>.Empty,
        _removedTeams = RowLookup<string, uint>.Empty,
        _homes = RowLookup<string, uint>.Empty,
        _teamDirectories = RowLookup<string, uint>.Empty,
        _subjects = RowLookup<string, uint>.Empty,
        _followers = RowLookup<string, uint>.Empty,
        _emails = RowLookup<string, uint>.Empty;
    private RowLookup<uint, uint> _memberships = RowLookup<uint, uint>.Empty,
        _primaryGroups = RowLookup<uint, uint>.Empty,
        _ownGroups = RowLookup<uint, uint>.Empty;

    /// <summary>The ids of users and teams that a restore has lost.</summary>
    private ImmutableHashSet<uint> _reserved = [];

    private AccountTable() { }

    public static AccountTable Empty { get; } = Of(InstanceState.Empty);

    /// <summary>The users, sorted by name.</summary>
    public IEnumerable<Account> Users => _userNames.All.Select(pair => _users[pair.Id]);

    /// <summary>The teams, sorted by name.</summary>
    public IEnumerable<Team> Teams => _teamNames.All.Select(pair => _teams[pair.Id]);

    public IEnumerable<Account> UsersWithRemoved => _users.Values;

    public IEnumerable<Team> TeamsWithRemoved => _teams.Values;

    /// <summary>The uids and gids that were ever assigned.</summary>
    public ImmutableSortedSet<uint> UsedIds { get; private set; } = [];

    public int UserCount => _userNames.Count;

    public int TeamCount => _teamNames.Count;

    /// <summary>Whether there never was a user or team.</summary>
    public bool IsEmpty => _users.IsEmpty && _teams.IsEmpty;

    public static AccountTable Of(InstanceState instance) => Index.Of(instance);

    public static Account ParseUser(string row) => JsonSerializer.Deserialize(row, AccountJson.Default.Account)!;

    public static Team ParseTeam(string row) => JsonSerializer.Deserialize(row, AccountJson.Default.Team)!;

    public static StoredLogin ParseLogin(string row) =>
        JsonSerializer.Deserialize(row, AccountJson.Default.StoredLogin)!;

    public static Revision Store(Revision revision, Account user) =>
        revision.And(UserSection, $"{user.Uid}", Write(user));

    public static Revision Store(Revision revision, Team team) =>
        revision.And(AccountSections.Team, $"{team.Gid}", Write(team));

    public static Revision Store(Revision revision, string id, StoredLogin login) =>
        revision.And(LoginSection, id, Write(login));

    public Account? User(string name) => UsersIn(_userNames[name]).FirstOrDefault();

    /// <summary>Returns the user with this uid, even if the user was removed.</summary>
    public Account? User(uint uid) => _users.GetValueOrDefault(uid);

    /// <summary>Returns the users whose name is at least the given one, sorted by name.</summary>
    public IEnumerable<Account> UsersFrom(string name) => _userNames.From(name).Select(pair => _users[pair.Id]);

    /// <summary>Returns the user whose home has this path, or null.</summary>
    public Account? UserOfHome(string path) => UsersIn(_homes[path]).FirstOrDefault();

    /// <summary>Returns the user to whom a single sign-on identity is bound, or null.</summary>
    public Account? UserOfSubject(string subject) => UsersIn(_subjects[subject]).FirstOrDefault();

    /// <summary>Returns the users, removed ones too, who follow an identity or its subject at another issuer.</summary>
    public IEnumerable<Account> FollowersOfAnyIssuer(string subject) => UsersIn(_followers[WithoutIssuer(subject)]);

    public IEnumerable<Account> UsersOfEmail(string email) => UsersIn(_emails[email]);

    public IEnumerable<Account> UsersOfPrimaryGroup(uint gid) =>
        UsersIn(_primaryGroups[gid]).Where(user => !user.IsRemoved);

    /// <summary>Returns the user whose private group has this gid, or null.</summary>
    public Account? UserOfGroup(uint gid) => UsersIn(_ownGroups[gid]).FirstOrDefault();

    public Team? Team(string name) => TeamsIn(_teamNames[name]).FirstOrDefault();

    /// <summary>Returns the team with this gid, even if the team was removed.</summary>
    public Team? Team(uint gid) => _teams.GetValueOrDefault(gid);

    /// <summary>Returns the teams whose name is at least the given one, sorted by name.</summary>
    public IEnumerable<Team> TeamsFrom(string name) => _teamNames.From(name).Select(pair => _teams[pair.Id]);

    /// <summary>Returns the team whose directory has this path, or null.</summary>
    public Team? TeamOfDirectory(string path) => TeamsIn(_teamDirectories[path]).FirstOrDefault();

    /// <summary>Returns the team whose own keys act under this uid, even if the team was removed.</summary>
    public Team? TeamOfKeyUid(uint uid) =>
        Team(unchecked(uid - TeamBuckets.KeyUidOffset)) is { } team && team.KeyUid == uid ? team : null;

    /// <summary>Checks whether a removed user or team had this name.</summary>
    public bool WasUsed(string name) => _removedUsers[name].Any() || _removedTeams[name].Any();

    public bool IsDisabled(uint uid) =>
        User(uid) is { IsDisabled: true } or { IsRemoved: true } || TeamOfKeyUid(uid) is { IsRemoved: true };

    /// <summary>Checks whether a restore has lost the user or team with this id.</summary>
    public bool IsLost(uint id) => _reserved.Contains(id) && !_users.ContainsKey(id) && !_teams.ContainsKey(id);

    public uint? Gid(string name) => Team(name)?.Gid ?? (User(name) is { HasOwnGroup: true } user ? user.Gid : null);

    public string? GroupName(uint gid) => Team(gid) is { IsRemoved: false } team ? team.Name : UserOfGroup(gid)?.Name;

    /// <summary>Returns the gids of a user's teams, sorted by their names.</summary>
    public ImmutableArray<uint> TeamsOf(uint uid) =>
        [.. _memberships[uid].OrderBy(gid => _teams[gid].Name, StringComparer.Ordinal)];

    /// <summary>Returns the lowest id that was never assigned.</summary>
    /// <param name="isTaken">Checks whether a system account uses an id.</param>
    public uint NextId(Predicate<uint> isTaken)
    {
        var id = FirstUnusedFrom(FirstId);
        while (isTaken(id))
            id = FirstUnusedFrom(id + 1);
        return id;
    }

    /// <summary>Returns the change after which <see cref="NextId"/> skips the ids.</summary>
    public Revision Reserve(IEnumerable<uint> ids) =>
        ids.Where(id => id >= FirstId && !UsedIds.Contains(id))
            .Aggregate(Revision.None, (revision, id) => revision.And(AccountSections.Reserved, $"{id}", "restore"));

    /// <summary>
    /// Removes the credentials from a value of <see cref="UserSection"/>. A user who follows the provider stays bound:
    /// the identity is no secret, and after a restore everybody would otherwise need an invitation.
    /// </summary>
    public static string RedactUser(string row)
    {
        var user = ParseUser(row);
        return Write(
            user.WithoutCredentials() with
            {
                Subject = user.Subject == user.FollowedSubject ? user.Subject : "",
            }
        );
    }

    private static string WithoutIssuer(string subject) => subject[(subject.IndexOf('#') + 1)..];

    private static string Write<T>(T row) => JsonSerializer.Serialize(row, typeof(T), AccountJson.Default);

    private IEnumerable<Account> UsersIn(IEnumerable<uint> uids) => uids.Select(uid => _users[uid]);

    private IEnumerable<Team> TeamsIn(IEnumerable<uint> gids) => gids.Select(gid => _teams[gid]);

    /// <summary>Finds the end of a run of consecutive ids by binary search.</summary>
    private uint FirstUnusedFrom(uint id)
    {
        var first = UsedIds.IndexOf(id);
        if (first < 0)
            return id;

        var (inRun, beyond) = (first, UsedIds.Count);
        while (beyond - inRun > 1)
        {
            var middle = (inRun + beyond) / 2;
            (inRun, beyond) = UsedIds[middle] - id == middle - first ? (middle, beyond) : (inRun, middle);
        }
        return UsedIds[inRun] + 1;
    }

    private AccountTable Apply(RowEdit edit)
    {
        if (edit.Section is not (AccountSections.User or AccountSections.Team or AccountSections.Reserved))
            return this;

        var next = (AccountTable)MemberwiseClone();
        foreach (var (row, isPresent) in edit.Steps)
            if (edit.Section == AccountSections.User)
                next.Set(ParseUser(row), isPresent);
            else if (edit.Section == AccountSections.Team)
                next.Set(ParseTeam(row), isPresent);
            else
                next.SetReserved(uint.Parse(edit.Key, CultureInfo.InvariantCulture), isPresent);
        return next;
    }

    private void Set(Account user, bool isPresent)
    {
        var (uid, exists) = (user.Uid, isPresent && !user.IsRemoved);
        _users = isPresent ? _users.SetItem(uid, user) : _users.Remove(uid);
        _primaryGroups = _primaryGroups.Set(user.Gid, uid, isPresent);
        _removedUsers = _removedUsers.Set(user.Name, uid, isPresent && user.IsRemoved);
        _userNames = _userNames.Set(user.Name, uid, exists);
        _homes = _homes.Set(user.Home, uid, exists);
        _ownGroups = _ownGroups.Set(user.Gid, uid, exists && user.HasOwnGroup);
        _subjects = _subjects.Set(user.Subject, uid, exists && !string.IsNullOrEmpty(user.Subject));
        _emails = _emails.Set(user.Email, uid, exists && !string.IsNullOrEmpty(user.Email));
        if (user.FollowedSubject is { } followed)
            _followers = _followers.Set(WithoutIssuer(followed), uid, isPresent);
        UpdateUsedId(uid);
        UpdateUsedId(user.Gid);
    }

    private void Set(Team team, bool isPresent)
    {
        var (gid, exists) = (team.Gid, isPresent && !team.IsRemoved);
        _teams = isPresent ? _teams.SetItem(gid, team) : _teams.Remove(gid);
        _removedTeams = _removedTeams.Set(team.Name, gid, isPresent && team.IsRemoved);
        _teamNames = _teamNames.Set(team.Name, gid, exists);
        _teamDirectories = _teamDirectories.Set(team.Directory, gid, exists);
        foreach (var uid in team.Members)
            _memberships = _memberships.Set(uid, gid, exists);
        UpdateUsedId(gid);
    }

    private void SetReserved(uint id, bool isPresent)
    {
        _reserved = isPresent ? _reserved.Add(id) : _reserved.Remove(id);
        UpdateUsedId(id);
    }

    private void UpdateUsedId(uint id) =>
        UsedIds =
            _users.ContainsKey(id) || _teams.ContainsKey(id) || _reserved.Contains(id) || _primaryGroups[id].Any()
                ? UsedIds.Add(id)
                : UsedIds.Remove(id);
}

[JsonSerializable(typeof(Account))]
[JsonSerializable(typeof(Team))]
[JsonSerializable(typeof(StoredLogin))]
internal sealed partial class AccountJson : JsonSerializerContext;
