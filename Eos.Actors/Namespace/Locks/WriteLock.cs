using System.Globalization;

namespace Eos.Namespace;

/// <summary>
/// A lock of WebDAV (RFC 4918, section 6), stored as an attribute of what it locks. A deep one is on each directory of
/// its tree, so that no directory has to ask another.
/// </summary>
/// <param name="Expires">In seconds since 1970.</param>
/// <param name="Root">The path that was locked.</param>
/// <param name="Owner">What its client says of itself, as XML.</param>
internal sealed record WriteLock(string Id, long Expires, bool IsShared, bool IsDeep, string Root, string Owner)
{
    /// <summary>Before the id in the key of the attribute.</summary>
    public const string Prefix = "sys.dav.lock.";

    /// <summary>A lock that is not refreshed ends after this time at the latest.</summary>
    public const int MaxSeconds = 3600;

    /// <summary>Who has taken it.</summary>
    public uint Uid { get; init; }

    /// <summary>The directory of a locked file, which leaves its lock behind if it goes elsewhere.</summary>
    public ulong Directory { get; init; }

    public string Key => Prefix + Id;

    /// <summary>The value of the attribute.</summary>
    public string Text =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Expires},{(IsShared ? "shared" : "exclusive")},{(IsDeep ? "infinity" : "0")},{Uid},{Directory},{Uri.EscapeDataString(Root)},{Owner}"
        );

    public static bool IsKey(string key) => key.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Null: the attribute is no lock.</summary>
    public static WriteLock? Parse(string key, string text) =>
        IsKey(key)
        && text.Split(',', 7)
            is [var end, "shared" or "exclusive", "infinity" or "0", var user, var place, var root, var owner] parts
        && long.TryParse(end, NumberStyles.None, CultureInfo.InvariantCulture, out var expires)
        && uint.TryParse(user, NumberStyles.None, CultureInfo.InvariantCulture, out var uid)
        && ulong.TryParse(place, NumberStyles.None, CultureInfo.InvariantCulture, out var directory)
            ? new(
                key[Prefix.Length..],
                expires,
                parts[1] == "shared",
                parts[2] != "0",
                Uri.UnescapeDataString(root),
                owner
            )
            {
                Uid = uid,
                Directory = directory,
            }
            : null;

    /// <summary>The locks among some attributes that have not ended.</summary>
    public static IEnumerable<WriteLock> In(IReadOnlyDictionary<string, string> attributes, long now) =>
        attributes.Count == 0
            ? []
            : attributes.Select(one => Parse(one.Key, one.Value)).OfType<WriteLock>().Where(one => one.Expires > now);
}
