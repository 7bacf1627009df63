using System.Collections.Immutable;
using System.ComponentModel;

namespace Eos.Namespace;

/// <summary>
/// Merges a space's attributes into a directory's. A plain value overrides the directory's, and <c>|value</c> applies
/// only if the directory has none. For <c>sys.acl</c> and <c>user.acl</c>, <c>&lt;value</c> prepends and
/// <c>&gt;value</c> appends the rules that are not yet present.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SpaceAttributes
{
    /// <summary>Returns the space that a directory's attributes select, or an empty string if none.</summary>
    public static string SpaceOf(ImmutableSortedDictionary<string, string> attributes) =>
        attributes.GetValueOrDefault("user.forced.space") ?? attributes.GetValueOrDefault("sys.forced.space") ?? "";

    /// <summary>Applies the space's attributes. Returns the same instance if nothing changes.</summary>
    public static ImmutableSortedDictionary<string, string> Over(
        ImmutableSortedDictionary<string, string> own,
        IEnumerable<KeyValuePair<string, string>> ofSpace
    ) => ofSpace.Aggregate(own, (all, given) => Merge(all, given.Key, given.Value));

    private static ImmutableSortedDictionary<string, string> Merge(
        ImmutableSortedDictionary<string, string> all,
        string key,
        string value
    )
    {
        var has = all.TryGetValue(key, out var there) && there.Length > 0;
        if (value.StartsWith('|'))
            return has ? all : all.SetItem(key, value[1..]);
        if (key is not (EntryAcl.SysKey or EntryAcl.UserKey) || !(value.StartsWith('<') || value.StartsWith('>')))
            return all.SetItem(key, value);
        if (!has)
            return all.SetItem(key, value[1..]);
        var rules = there!.Split(',');
        var added = value[1..].Split(',').Where(rule => !rules.Contains(rule)).ToList();
        if (added.Count == 0)
            return all;
        return all.SetItem(key, string.Join(',', value[0] == '<' ? added.Concat(rules) : rules.Concat(added)));
    }
}
