using Eos.Api;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Maps the users and groups of a source to those of the target.</summary>
internal sealed class OwnerMap
{
    private const string Any = "*";

    /// <summary>The ids by the first two fields of their line. A null id stands for the source's own.</summary>
    private readonly Dictionary<(string Kind, string From), uint?> _ids = [];
    private readonly Dictionary<string, Owner> _buckets = [];

    /// <param name="lines">The lines <c>KIND FROM TO</c>; # starts a comment.</param>
    public static OwnerMap Parse(IEnumerable<string> lines)
    {
        var map = new OwnerMap();
        foreach (var (index, line) in lines.Index())
        {
            if (!map.TryAdd(line.Split('#')[0].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)))
                throw new EosException(
                    Errno.Invalid,
                    $"--map, line {index + 1}: expected 'user FROM TO' or 'group FROM TO' with numbers, "
                        + "'principal NAME UID', 'egroup NAME GID' or 'bucket NAME UID:GID', each FROM or NAME once"
                );
        }

        return map;
    }

    /// <summary>Parses <c>UID:GID</c>. Returns null if the text is invalid.</summary>
    public static Owner? ParseOwner(string text) =>
        text.Split(':') is [var user, var group] && (IdOf(user), IdOf(group)) is ({ } uid, { } gid)
            ? new(uid, gid)
            : null;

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

    private bool TryAdd(string[] fields) =>
        fields switch
        {
            [] => true,
            [("user" or "group") and var kind, Any, Any] => _ids.TryAdd((kind, Any), null),
            [("user" or "group") and var kind, var from, var to] => (IdOf(from), IdOf(to)) is ({ } old, { } id)
                && _ids.TryAdd((kind, $"{old}"), id),
            [("principal" or "egroup") and var kind, var name, var to] => IdOf(to) is { } id
                && _ids.TryAdd((kind, name), id),
            ["bucket", var name, var to] => ParseOwner(to) is { } owner && _buckets.TryAdd(name, owner),
            _ => false,
        };

    private uint Map(char tag, uint id) => FindId(tag == 'u' ? "user" : "group", $"{id}") ?? id;

    private uint? Find(string kind, string from) => _ids.GetValueOrDefault((kind, from));

    /// <summary>Root needs no line, and neither does any id after the line <c>KIND * *</c>.</summary>
    private uint? FindId(string kind, string text) =>
        IdOf(text) is { } id ? Find(kind, $"{id}") ?? (id == 0 || _ids.ContainsKey((kind, Any)) ? id : null) : null;
}
