using System.Collections.Immutable;
using System.Globalization;

namespace Eos.Api;

/// <summary>One entry of a POSIX ACL.</summary>
/// <param name="Tag">`u`, `g`, `m` or `o`.</param>
/// <param name="Id">Null: the owner, the owning group, the mask or the others.</param>
/// <param name="Bits">4 reads, 2 writes, 1 executes or enters.</param>
internal readonly record struct PosixAclEntry(char Tag, uint? Id, uint Bits)
{
    public override string ToString() => $"{Tag}:{Id}:{Letter(4, 'r')}{Letter(2, 'w')}{Letter(1, 'x')}";

    private char Letter(uint bit, char letter) => (Bits & bit) != 0 ? letter : '-';
}

/// <summary>
/// A POSIX ACL in the short text form of `setfacl`, with numeric ids. Of an access ACL only the named entries and the
/// owning group's are stored. Owner, mask and others are the bits of the mode, so `chmod` changes them.
/// </summary>
internal sealed record PosixAcl(ImmutableArray<PosixAclEntry> Entries)
{
    public const string AccessKey = "sys.posix.acl",
        DefaultKey = "sys.posix.default";

    public const int MaxEntries = 500;

    private const string Order = "ugmo";

    /// <summary>It says more than a mode can.</summary>
    public bool IsExtended => Entries.Any(entry => entry.Id is not null || entry.Tag == 'm');

    /// <summary>It has the entries of owner, owning group and others.</summary>
    public bool IsComplete => "ugo".All(tag => Find(tag) is not null);

    /// <summary>What is stored beside the mode.</summary>
    public string StoredText => string.Join(',', Entries.Where(entry => entry.Id is not null || entry.Tag == 'g'));

    /// <summary>The permission bits of a complete ACL. Without a mask, all that its group class has.</summary>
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

    /// <summary>Null: an entry is malformed or there twice, or there are too many.</summary>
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

    /// <summary>The whole access ACL of an entry. Null: it has none but its mode.</summary>
    public static PosixAcl? Of(IReadOnlyDictionary<string, string> attributes, uint mode) =>
        attributes.TryGetValue(AccessKey, out var text) ? Parse(text)?.WithMode(mode) : null;

    /// <summary>Takes the entries that it lacks from a mode.</summary>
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

    /// <summary>The bits of an entry without an id. Null: there is none.</summary>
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
        return tag is 'u' or 'g' && uint.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            ? new(tag, id, bits)
            : null;
    }
}
