using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>A node's users, groups and memberships, from the <c>passwd</c> and <c>group</c> files. Immutable.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class UserBook
{
    /// <summary>The offset that is added to a uid to get the private gid of a user without a group.</summary>
    private const uint PrivateGidOffset = 1 << 30;

    private const string TeamSuffix = "(team)";

    public static readonly UserBook Empty = Parse("", "");

    private readonly ImmutableDictionary<string, (uint Uid, uint Gid)> _users;
    private readonly ImmutableDictionary<uint, string> _userNames;
    private readonly ImmutableDictionary<string, uint> _groups;
    private readonly ImmutableDictionary<uint, string> _groupNames;
    private readonly ImmutableDictionary<string, ImmutableArray<uint>> _memberships;

    private UserBook(
        ImmutableDictionary<string, (uint, uint)> users,
        ImmutableDictionary<uint, string> userNames,
        ImmutableDictionary<string, uint> groups,
        ImmutableDictionary<uint, string> groupNames,
        ImmutableDictionary<string, ImmutableArray<uint>> memberships
    )
    {
        _users = users;
        _userNames = userNames;
        _groups = groups;
        _groupNames = groupNames;
        _memberships = memberships;
    }

    /// <summary>The instance's own users and teams, which take precedence over system accounts.</summary>
    internal AccountTable Accounts { get; private init; } = AccountTable.Empty;

    /// <summary>The uids of the instance's users, and of the system accounts that this node knows.</summary>
    internal IEnumerable<uint> Uids =>
        Accounts.UsersWithRemoved.Where(user => !user.IsRemoved).Select(user => user.Uid).Union(_userNames.Keys);

    /// <summary>Parses both files. Skips malformed lines. For a duplicate name or id, the first line wins.</summary>
    public static UserBook Parse(string passwd, string group)
    {
        var users = ImmutableDictionary.CreateBuilder<string, (uint, uint)>(StringComparer.Ordinal);
        var userNames = ImmutableDictionary.CreateBuilder<uint, string>();
        foreach (var fields in Rows(passwd))
        {
            if (
                fields.Length < 4
                || Digits.Parse<uint>(fields[2]) is not { } uid
                || Digits.Parse<uint>(fields[3]) is not { } gid
            )
                continue;
            users.TryAdd(fields[0], (uid, gid));
            userNames.TryAdd(uid, fields[0]);
        }
        var groups = ImmutableDictionary.CreateBuilder<string, uint>(StringComparer.Ordinal);
        var groupNames = ImmutableDictionary.CreateBuilder<uint, string>();
        var members = ImmutableDictionary.CreateBuilder<string, ImmutableArray<uint>>(StringComparer.Ordinal);
        foreach (var fields in Rows(group))
        {
            if (fields.Length < 3 || Digits.Parse<uint>(fields[2]) is not { } gid)
                continue;
            groups.TryAdd(fields[0], gid);
            groupNames.TryAdd(gid, fields[0]);
            foreach (
                var member in fields.Length > 3
                    ? fields[3].Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                    : []
            )
                members[member] = members.GetValueOrDefault(member, []).Add(gid);
        }
        return new UserBook(
            users.ToImmutable(),
            userNames.ToImmutable(),
            groups.ToImmutable(),
            groupNames.ToImmutable(),
            members.ToImmutable()
        );
    }

    /// <summary>Adds a user from a system lookup, which takes precedence over the files.</summary>
    public UserBook With(SystemUser user) =>
        new(
            _users.SetItem(user.Name, (user.Uid, user.Groups[0].Gid)),
            _userNames.SetItem(user.Uid, user.Name),
            _groups.SetItems(user.Groups.Where(g => g.Name.Length > 0).Select(g => KeyValuePair.Create(g.Name, g.Gid))),
            _groupNames.SetItems(
                user.Groups.Where(g => g.Name.Length > 0).Select(g => KeyValuePair.Create(g.Gid, g.Name))
            ),
            _memberships.SetItem(user.Name, [.. user.Groups.Skip(1).Select(g => g.Gid)])
        )
        {
            Accounts = Accounts,
        };

    internal UserBook With(AccountTable accounts) =>
        new(_users, _userNames, _groups, _groupNames, _memberships) { Accounts = accounts };

    /// <summary>Returns the id for a name or a numeric string, or null if the name is unknown.</summary>
    public uint? Uid(string nameOrNumber) => Digits.Parse<uint>(nameOrNumber) ?? Find(nameOrNumber)?.Uid;

    /// <inheritdoc cref="Uid"/>
    public uint? Gid(string nameOrNumber) =>
        Digits.Parse<uint>(nameOrNumber)
        ?? Accounts.Gid(nameOrNumber)
        ?? (_groups.TryGetValue(nameOrNumber, out var gid) ? gid : null);

    /// <summary>Returns the name for an id, or the id as text if it has no name.</summary>
    public string User(uint uid) =>
        Accounts.User(uid) is { IsRemoved: false } account ? account.Name
        : _userNames.TryGetValue(uid, out var name) && Accounts.User(name) is null ? name
        : uid.ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns a name for display. A removed user's is marked, as another user may have it now.</summary>
    internal string DisplayName(uint uid) =>
        Accounts.User(uid) is { IsRemoved: true } former ? $"{former.Name}(removed)" : KeyOwner(uid);

    /// <summary>Returns the name of a user, or <c>NAME(team)</c> for the uid of a team's keys.</summary>
    internal string KeyOwner(uint uid) => Accounts.TeamOfKeyUid(uid) is { } team ? team.Name + TeamSuffix : User(uid);

    /// <summary>Returns the uid for a result of <see cref="KeyOwner"/>, or null if the name is unknown.</summary>
    internal uint? UidOfKeyOwner(string name) =>
        name.EndsWith(TeamSuffix, StringComparison.Ordinal)
            ? Accounts.Team(name[..^TeamSuffix.Length])?.KeyUid
            : Uid(name);

    /// <inheritdoc cref="User"/>
    public string Group(uint gid) =>
        Accounts.GroupName(gid)
        ?? (
            _groupNames.TryGetValue(gid, out var name) && Accounts.Gid(name) is null
                ? name
                : gid.ToString(CultureInfo.InvariantCulture)
        );

    /// <summary>Returns a user's uid and primary gid, or null if the name is unknown.</summary>
    public (uint Uid, uint Gid)? Find(string name) =>
        Accounts.User(name) is { } account ? (account.Uid, account.Gid)
        : _users.TryGetValue(name, out var user) ? user
        : null;

    /// <summary>Returns a user's supplementary groups.</summary>
    public ImmutableArray<uint> Memberships(string name) =>
        Accounts.User(name) is { } account ? GroupsOf(account.Uid) : _memberships.GetValueOrDefault(name, []);

    /// <summary>Returns a user's system groups and teams, other than the primary group.</summary>
    internal ImmutableArray<uint> GroupsOf(uint uid) =>
        (_userNames.TryGetValue(uid, out var name) ? _memberships.GetValueOrDefault(name, []) : []).AddRange(
            Accounts.TeamsOf(uid)
        );

    /// <summary>Returns those of <see cref="Uids"/> who are in one of the groups.</summary>
    internal IEnumerable<uint> MembersOf(HashSet<uint> gids) =>
        gids.SelectMany(gid => Accounts.Team(gid)?.Members ?? [])
            .Concat(gids.SelectMany(Accounts.UsersOfPrimaryGroup).Select(user => user.Uid))
            .Concat(gids.Select(gid => unchecked(gid - PrivateGidOffset)))
            .Where(uid => Accounts.User(uid) is { IsRemoved: false })
            .Union(_userNames.Keys)
            .Where(uid => gids.Overlaps(GroupsOf(uid).Add(PrimaryGroupOf(uid))));

    /// <summary>Returns the primary gid. A user without one gets a private gid, never that of nobody.</summary>
    internal uint PrimaryGroupOf(uint uid) =>
        uid is 0 or VirtualIdentity.NobodyId ? uid
        : Find(User(uid)) is { Gid: not VirtualIdentity.NobodyId and var gid } ? gid
        : unchecked(uid + PrivateGidOffset);

    internal bool IsSystemId(uint id) => _userNames.ContainsKey(id) || _groupNames.ContainsKey(id);

    private static IEnumerable<string[]> Rows(string text) =>
        text.Split('\n')
            .Where(line => line.Length > 0 && line[0] is not ('#' or '+' or '-'))
            .Select(line => line.TrimEnd('\r').Split(':'));
}
