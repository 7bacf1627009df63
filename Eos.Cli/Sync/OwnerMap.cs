using Eos.Api;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Maps the users and groups of a source to those of the target.</summary>
internal sealed class OwnerMap
{
    private const string Any = "*";

    /// <summary>The ids by the first two fields of their line. It is null for a team, and for <c>* *</c>.</summary>
    private readonly Dictionary<(string Kind, string From), uint?> _ids = [];
    private readonly Dictionary<string, Owner> _buckets = [];

    /// <summary>The principals that are mapped to teams, with the names of those.</summary>
    private readonly Dictionary<string, string> _teams = [];

    private OwnerMap(MapAccounts accounts) => Accounts = accounts;

    public MapAccounts Accounts { get; }

    /// <summary>The buckets that have a line.</summary>
    public IEnumerable<string> Buckets => _buckets.Keys;

    /// <summary>The principals that have a line.</summary>
    public IEnumerable<string> Principals => _ids.Keys.Where(key => key.Kind == "principal").Select(key => key.From);

    /// <param name="lines">The lines <c>KIND FROM TO</c>; # starts a comment.</param>
    /// <param name="accounts">The users and teams that <c>TO</c> can name, or null for none.</param>
    public static OwnerMap Parse(IEnumerable<string> lines, MapAccounts? accounts = null)
    {
        var map = new OwnerMap(accounts ?? MapAccounts.None);
        foreach (var (index, line) in lines.Index())
        {
            var fields = line.Split('#')[0].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            if (map.TryAdd(fields))
                continue;

            var problem =
                fields is [_, _, [>= 'a' and <= 'z', ..] to] && map.ParseOwner(to) is null
                    ? $"the target has no user or team '{to}'"
                    : "expected 'user UID USER', 'group GID GROUP', 'principal NAME USER', 'egroup NAME GROUP' or "
                        + "'bucket NAME OWNER', each UID, GID or NAME once";
            throw new EosException(Errno.Invalid, $"--map, line {index + 1}: {problem}");
        }

        return map;
    }

    /// <summary>Parses the name of a user or team, or <c>USER:GROUP</c>. Returns null if the text is invalid.</summary>
    public Owner? ParseOwner(string text) =>
        text.Split(':') is [var user, var group] && (UidOf(user), GidOf(group)) is ({ } uid, { } gid)
            ? new(uid, gid)
            : Accounts.FindOwner(text);

    /// <summary>Returns the name of the team to which a principal is mapped, or null.</summary>
    public string? FindTeam(string principal) => _teams.GetValueOrDefault(principal);

    /// <summary>Returns the uid for a source's uid or name, or null if the map does not have it.</summary>
    public uint? FindUser(string name) => Find("principal", name) ?? FindId("user", name);

    public uint? FindGroup(string gid) => FindId("group", gid);

    public uint? FindEgroup(string name) => Find("egroup", name);

    public Owner? FindBucketOwner(string bucket) => _buckets.TryGetValue(bucket, out var owner) ? owner : null;

    /// <summary>Maps an owner. Unmapped ids stay the same.</summary>
    public Owner Apply(Owner owner) => new(Map('u', owner.Uid), Map('g', owner.Gid));

    /// <summary>Maps the owner and the POSIX ACLs of an entry. Unmapped ids stay the same.</summary>
    public SyncEntry Apply(SyncEntry entry)
    {
        var attributes = entry.Attributes;
        foreach (var (key, text) in entry.Attributes.Where(one => _ids.Count > 0 && PosixAcl.IsKey(one.Key)))
        {
            var entries = PosixAcl
                .Parse(text)!
                .Entries.Select(one => one with { Id = one.Id is { } id ? Map(one.Tag, id) : null });
            attributes = attributes.SetItem(key, $"{PosixAcl.Of(entries.DistinctBy(one => (one.Tag, one.Id)))}");
        }

        return entry with
        {
            Owner = Apply(entry.Owner),
            Attributes = attributes,
        };
    }

    private static uint? IdOf(string text) => Digits.TryParse(text, out uint id) && id != uint.MaxValue ? id : null;

    private uint? UidOf(string text) => IdOf(text) ?? Accounts.FindUid(text);

    private uint? GidOf(string text) => IdOf(text) ?? Accounts.FindGid(text);

    private bool TryAdd(string[] fields) =>
        fields switch
        {
            [] => true,
            [("user" or "group") and var kind, Any, Any] => _ids.TryAdd((kind, Any), null),
            ["user", var from, var to] => IdOf(from) is { } old && TryAdd("user", $"{old}", UidOf(to)),
            ["group", var from, var to] => IdOf(from) is { } old && TryAdd("group", $"{old}", GidOf(to)),
            ["principal", var name, var to] when UidOf(to) is null && Accounts.Teams.ContainsKey(to) => _ids.TryAdd(
                ("principal", name),
                null
            ) && _teams.TryAdd(name, to),
            ["principal", var name, var to] => TryAdd("principal", name, UidOf(to)),
            ["egroup", var name, var to] => TryAdd("egroup", name, GidOf(to)),
            ["bucket", var name, var to] => ParseOwner(to) is { } owner && _buckets.TryAdd(name, owner),
            _ => false,
        };

    private bool TryAdd(string kind, string from, uint? id) => id is not null && _ids.TryAdd((kind, from), id);

    private uint Map(char tag, uint id) => FindId(tag == 'u' ? "user" : "group", $"{id}") ?? id;

    private uint? Find(string kind, string from) => _ids.GetValueOrDefault((kind, from));

    /// <summary>Root needs no line, and neither does any id after the line <c>KIND * *</c>.</summary>
    private uint? FindId(string kind, string text) =>
        IdOf(text) is { } id ? Find(kind, $"{id}") ?? (id == 0 || _ids.ContainsKey((kind, Any)) ? id : null) : null;
}
