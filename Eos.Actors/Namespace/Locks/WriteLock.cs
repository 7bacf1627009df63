using System.Globalization;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// A WebDAV lock (RFC 4918, section 6), stored as an attribute of the locked entry. A deep lock is stored on every
/// directory of its tree, so that each directory can check it locally.
/// </summary>
/// <param name="Expires">The expiry, in Unix seconds.</param>
/// <param name="Root">The path that was locked.</param>
/// <param name="Owner">The client's description of the lock owner, as XML.</param>
internal sealed record WriteLock(string Id, long Expires, bool IsShared, bool IsDeep, string Root, string Owner)
{
    /// <summary>The prefix of the attribute key, which the lock id follows.</summary>
    public const string Prefix = "sys.dav.lock.";

    /// <summary>The max lifetime of a lock that is not refreshed.</summary>
    public const int MaxSeconds = 3600;

    /// <summary>The user who holds the lock.</summary>
    public uint Uid { get; init; }

    /// <summary>The id of the locked file's directory. The lock lapses if the file moves elsewhere.</summary>
    public ulong Directory { get; init; }

    public string Key => Prefix + Id;

    /// <summary>The lock as an attribute value.</summary>
    public string Text =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Expires},{(IsShared ? "shared" : "exclusive")},{(IsDeep ? "infinity" : "0")},{Uid},{Directory},{Uri.EscapeDataString(Root)},{Owner}"
        );

    public static bool IsKey(string key) => key.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Parses an attribute. Returns null if it is not a valid lock.</summary>
    public static WriteLock? Parse(string key, string text) =>
        IsKey(key)
        && text.Split(',', 7)
            is [var end, "shared" or "exclusive", "infinity" or "0", var user, var place, var root, var owner] parts
        && Digits.TryParse(end, out long expires)
        && Digits.TryParse(user, out uint uid)
        && Digits.TryParse(place, out ulong directory)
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

    /// <summary>Returns the unexpired locks in a set of attributes.</summary>
    public static IEnumerable<WriteLock> In(IReadOnlyDictionary<string, string> attributes, long now) =>
        attributes.Count == 0
            ? []
            : attributes.Select(one => Parse(one.Key, one.Value)).OfType<WriteLock>().Where(one => one.Expires > now);
}
