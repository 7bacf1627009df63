using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>One entry of a POSIX ACL.</summary>
/// <param name="Tag">The entry type: <c>u</c>, <c>g</c>, <c>m</c> or <c>o</c>.</param>
/// <param name="Id">The uid or gid, or null for the owner, owning group, mask and others.</param>
/// <param name="Bits">The permissions: 4 for read, 2 for write, and 1 for execute or search.</param>
internal readonly record struct PosixAclEntry(char Tag, uint? Id, uint Bits)
{
    public override string ToString() => $"{Tag}:{Id}:{Letter(4, 'r')}{Letter(2, 'w')}{Letter(1, 'x')}";

    private char Letter(uint bit, char letter) => (Bits & bit) != 0 ? letter : '-';
}

/// <summary>
/// A POSIX ACL in the short text form of <c>setfacl</c>, with numeric ids. An access ACL stores only the named entries
/// and the owning group. The owner, mask and others entries are the mode bits, so <c>chmod</c> changes them.
/// </summary>
internal sealed record PosixAcl(ImmutableArray<PosixAclEntry> Entries)
{
    public const string AccessKey = "sys.posix.acl",
        DefaultKey = "sys.posix.default";

    /// <summary>The default ACL of a team's directories.</summary>
    public const string OfTeam = "u::rwx,g::rwx,o::---";

    public const int MaxEntries = 500;

    private const string Order = "ugmo";

    /// <summary>Whether the ACL has entries that mode bits cannot express.</summary>
    public bool IsExtended => Entries.Any(entry => entry.Id is not null || entry.Tag == 'm');

    /// <summary>Whether the ACL has the entries for the owner, the owning group and others.</summary>
    public bool IsComplete => "ugo".All(tag => Find(tag) is not null);

    /// <summary>The text of the entries that are stored in addition to the mode.</summary>
    public string StoredText => string.Join(',', Entries.Where(entry => entry.Id is not null || entry.Tag == 'g'));

    /// <summary>The mode of a complete ACL. Without a mask, the group bits combine the whole group class.</summary>
    public uint Mode =>
        (Find('u')!.Value << 6)
        | (
            (
                Find('m')
                ?? Entries
                    .Where(one => one.Id is not null || one.Tag == 'g')
                    .Aggregate(0u, (all, one) => all | one.Bits)
            ) << 3
        )
        | Find('o')!.Value;

    public static bool IsKey(string key) => key is AccessKey or DefaultKey;

    /// <summary>Parses an ACL. Returns null if an entry is malformed or repeated, or there are too many.</summary>
    public static PosixAcl? Parse(string text)
    {
        var entries = text.Split(',').Select(ParseEntry).ToList();
        return
            entries.Count <= MaxEntries
            && !entries.Contains(null)
            && entries.DistinctBy(one => (one?.Tag, one?.Id)).Count() == entries.Count
            ? Of(entries.Select(one => one!.Value))
            : null;
    }

    public static PosixAcl Of(IEnumerable<PosixAclEntry> entries) =>
        new([.. entries.OrderBy(entry => Order.IndexOf(entry.Tag)).ThenBy(entry => entry.Id)]);

    /// <summary>Returns the full access ACL of a file or directory, or null if it has only a mode.</summary>
    public static PosixAcl? Of(IReadOnlyDictionary<string, string> attributes, uint mode) =>
        attributes.TryGetValue(AccessKey, out var text) ? Parse(text)?.WithMode(mode) : null;

    /// <summary>Returns a copy of the ACL with the missing entries filled in from a mode.</summary>
    public PosixAcl WithMode(uint mode)
    {
        PosixAclEntry[] bits =
        [
            new('u', null, (mode >> 6) & 7),
            new('g', null, (mode >> 3) & 7),
            new('o', null, mode & 7),
        ];
        var isStored = Find('u') is null && Find('g') is not null;
        return Of(
            Entries.Concat(isStored ? [.. bits, bits[1] with { Tag = 'm' }] : bits).DistinctBy(one => (one.Tag, one.Id))
        );
    }

    /// <summary>Returns the permissions of the unnamed entry with the tag, or null if there is none.</summary>
    public uint? Find(char tag) =>
        Entries.Where(one => one.Tag == tag && one.Id is null).Select(one => (uint?)one.Bits).FirstOrDefault();

    public override string ToString() => string.Join(',', Entries);

    private static PosixAclEntry? ParseEntry(string text)
    {
        if (
            text.Split(':') is not [[var tag], var name, { Length: > 0 and <= 3 } letters]
            || !Order.Contains(tag)
            || letters.Any(letter => !"rwx-".Contains(letter))
        )
            return null;
        var bits =
            (letters.Contains('r') ? 4u : 0) | (letters.Contains('w') ? 2u : 0) | (letters.Contains('x') ? 1u : 0);
        if (name.Length == 0)
            return new(tag, null, bits);
        return tag is 'u' or 'g' && Digits.TryParse(name, out uint id) ? new(tag, id, bits) : null;
    }
}
