using System.Globalization;

namespace Eos.Api;

/// <summary>
/// The names under which keys of S3 are stored. A key is a path below its bucket, unless a tree can't hold it so: its
/// part is empty or special, or a directory has the name. Then the name has a prefix.
/// </summary>
internal static class ObjectNames
{
    /// <summary>All names that Eos makes itself begin so.</summary>
    public const string Reserved = ".sys.";

    public const string EscapedFile = ".sys.k#.",
        EscapedFolder = ".sys.p#.";

    /// <summary>Of an earlier version, which lies beside its key so that one directory decides about both.</summary>
    public const string Version = ".sys.s#.";

    /// <summary>Sorts before all that a versioned name may have, so versions are in the order of their keys.</summary>
    public const char BeforeRank = '\u0001';

    /// <summary>Of an upload that is stored and has no key yet.</summary>
    public const string Unpublished = ".sys.a#.s3-put.";

    /// <summary>Of the directory in a bucket that has the parts of an upload.</summary>
    public const string Parts = ".sys.a#.s3-parts.";

    /// <summary>In bytes of UTF-8.</summary>
    public const int MaxKey = 1024;

    public static string BucketsOf(string instance) => $"/eos/{instance}/s3";

    public static bool IsPlain(string name) =>
        name is not ("" or "." or "..") && !name.StartsWith(Reserved, StringComparison.Ordinal);

    public static string FolderOf(string name) => IsPlain(name) ? name : EscapedFolder + name;

    /// <summary>By how many bytes a stored name may exceed the limit, so that every key can have versions.</summary>
    public static int OverheadOf(string name) =>
        EntryRoles.OfName(name) == EntryRole.ObjectVersion ? VersionOf("", 0).Length : 0;

    /// <summary>What the names of all earlier versions of a key begin with.</summary>
    public static string VersionsOf(string name) => Version + name + BeforeRank;

    /// <param name="rank">Falls from one version to the next, so the newest comes first.</param>
    public static string VersionOf(string name, uint rank) =>
        VersionsOf(name) + rank.ToString("x8", CultureInfo.InvariantCulture);

    /// <summary>Null: what follows <see cref="Version"/> is not that of a version.</summary>
    public static (string Name, uint Rank)? ParseVersion(string rest) =>
        rest is [.. var name, BeforeRank, _, _, _, _, _, _, _, _]
        && uint.TryParse(rest[^8..], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var rank)
            ? (name, rank)
            : null;
}
