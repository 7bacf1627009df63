using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>
/// Users and groups of a node: names, numbers, members, as the files `passwd` and `group` have them. Immutable.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class UserBook
{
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

    /// <summary>
    /// Reads both files; lines that are none are passed over, and of two for one name or number the first counts.
    /// </summary>
    public static UserBook Parse(string passwd, string group)
    {
        var users = ImmutableDictionary.CreateBuilder<string, (uint, uint)>(StringComparer.Ordinal);
        var userNames = ImmutableDictionary.CreateBuilder<uint, string>();
        foreach (var fields in Rows(passwd))
        {
            if (fields.Length < 4 || Number(fields[2]) is not { } uid || Number(fields[3]) is not { } gid)
                continue;
            users.TryAdd(fields[0], (uid, gid));
            userNames.TryAdd(uid, fields[0]);
        }
        var groups = ImmutableDictionary.CreateBuilder<string, uint>(StringComparer.Ordinal);
        var groupNames = ImmutableDictionary.CreateBuilder<uint, string>();
        var members = ImmutableDictionary.CreateBuilder<string, ImmutableArray<uint>>(StringComparer.Ordinal);
        foreach (var fields in Rows(group))
        {
            if (fields.Length < 3 || Number(fields[2]) is not { } gid)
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

    /// <summary>With what the system says of a user: it counts before the files.</summary>
    public UserBook With(SystemUser user) =>
        new(
            _users.SetItem(user.Name, (user.Uid, user.Groups[0].Gid)),
            _userNames.SetItem(user.Uid, user.Name),
            _groups.SetItems(user.Groups.Where(g => g.Name.Length > 0).Select(g => KeyValuePair.Create(g.Name, g.Gid))),
            _groupNames.SetItems(
                user.Groups.Where(g => g.Name.Length > 0).Select(g => KeyValuePair.Create(g.Gid, g.Name))
            ),
            _memberships.SetItem(user.Name, [.. user.Groups.Skip(1).Select(g => g.Gid)])
        );

    /// <summary>The number of a user, of a name or of a number as text; null: nobody has that name.</summary>
    public uint? Uid(string nameOrNumber) =>
        Number(nameOrNumber) ?? (_users.TryGetValue(nameOrNumber, out var user) ? user.Uid : null);

    /// <inheritdoc cref="Uid"/>
    public uint? Gid(string nameOrNumber) =>
        Number(nameOrNumber) ?? (_groups.TryGetValue(nameOrNumber, out var gid) ? gid : null);

    /// <summary>The name of a number; the number itself where it has none.</summary>
    public string User(uint uid) => _userNames.GetValueOrDefault(uid) ?? uid.ToString(CultureInfo.InvariantCulture);

    /// <inheritdoc cref="User"/>
    public string Group(uint gid) => _groupNames.GetValueOrDefault(gid) ?? gid.ToString(CultureInfo.InvariantCulture);

    /// <summary>A user's own number and group; null: nobody has that name.</summary>
    public (uint Uid, uint Gid)? Find(string name) => _users.TryGetValue(name, out var user) ? user : null;

    /// <summary>The groups that a user is in beside its own.</summary>
    public ImmutableArray<uint> Memberships(string name) => _memberships.GetValueOrDefault(name, []);

    private static IEnumerable<string[]> Rows(string text) =>
        text.Split('\n')
            .Where(line => line.Length > 0 && line[0] is not ('#' or '+' or '-'))
            .Select(line => line.TrimEnd('\r').Split(':'));

    private static uint? Number(string text) =>
        uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
