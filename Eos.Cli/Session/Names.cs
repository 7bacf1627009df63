using System.Collections.Concurrent;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Cli;

/// <summary>Maps user and group ids to names and back. An id without a name is shown as a number.</summary>
/// <param name="usesLibc">Whether to query libc for users and groups that are not in the files.</param>
/// <param name="accounts">The instance's own accounts, or null to ignore them.</param>
internal sealed class Names(string passwd, string group, bool usesLibc = false, AccountNames? accounts = null)
{
    private readonly Lazy<ConcurrentDictionary<uint, string>> _users = new(() => Read(passwd));
    private readonly Lazy<ConcurrentDictionary<uint, string>> _groups = new(() => Read(group));

    /// <summary>The local names: /etc/passwd and /etc/group, read on first use, with libc as the fallback.</summary>
    public static Names Local { get; } = new("/etc/passwd", "/etc/group", usesLibc: true);

    public Names With(AccountNames others) => new(passwd, group, usesLibc, others);

    public string User(uint uid) => Name(_users.Value, uid, SystemUsers.User, id => accounts?.User(id));

    public string Group(uint gid) => Name(_groups.Value, gid, SystemUsers.Group, id => accounts?.Group(id));

    /// <summary>Returns the <c>fileinfo</c> owner line for the instance's users and teams, otherwise "".</summary>
    public string OwnerLine(Owner owner) =>
        (accounts?.User(owner.Uid) ?? accounts?.Group(owner.Gid)) is null
            ? ""
            : $" Owner: {User(owner.Uid)} Group: {Group(owner.Gid)}\n";

    /// <summary>Returns the id for a name or a numeric string, or null if the name is unknown.</summary>
    public uint? Uid(string nameOrNumber) => FindId(_users, nameOrNumber, SystemUsers.Uid, name => accounts?.Uid(name));

    /// <inheritdoc cref="Uid"/>
    public uint? Gid(string nameOrNumber) =>
        FindId(_groups, nameOrNumber, SystemUsers.Gid, name => accounts?.Gid(name));

    /// <summary>Resolves an id and caches the name, because listings request the same few ids repeatedly.</summary>
    private string Name(
        ConcurrentDictionary<uint, string> names,
        uint id,
        Func<uint, string?> ask,
        Func<uint, string?> askInstance
    ) =>
        (accounts is { TakePrecedence: true } ? askInstance(id) : null)
        ?? names.GetOrAdd(id, number =>
            (usesLibc ? ask(number) : null) ?? askInstance(number) ?? number.ToString(CultureInfo.InvariantCulture)
        );

    private uint? FindId(
        Lazy<ConcurrentDictionary<uint, string>> names,
        string nameOrNumber,
        Func<string, uint?> ask,
        Func<string, uint?> askInstance
    )
    {
        if (Digits.TryParse(nameOrNumber, out uint id))
            return id;
        if (accounts is { TakePrecedence: true } && askInstance(nameOrNumber) is { } stored)
            return stored;
        foreach (var (number, name) in names.Value)
            if (name == nameOrNumber)
                return number;
        return (usesLibc ? ask(nameOrNumber) : null) ?? askInstance(nameOrNumber);
    }

    private static ConcurrentDictionary<uint, string> Read(string file)
    {
        var names = new ConcurrentDictionary<uint, string>();
        if (!File.Exists(file))
            return names;
        foreach (var line in File.ReadLines(file))
        {
            var fields = line.Split(':');
            if (fields.Length > 2 && uint.TryParse(fields[2], CultureInfo.InvariantCulture, out var id))
                names.TryAdd(id, fields[0]);
        }
        return names;
    }
}
