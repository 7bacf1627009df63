using System.Globalization;

namespace Eos.Api;

/// <summary>
/// Maps S3 keys to stored names. A key is a path below its bucket. A component gets an escape prefix if it is empty or
/// special, or if a directory already has that name.
/// </summary>
internal static class ObjectNames
{
    /// <summary>The prefix of all names that Eos generates.</summary>
    public const string Reserved = ".sys.";

    public const string EscapedFile = ".sys.k#.",
        EscapedFolder = ".sys.p#.";

    /// <summary>The prefix of an earlier version, stored beside its key so that one directory owns both.</summary>
    public const string Version = ".sys.s#.";

    /// <summary>The separator before the rank. It sorts below all name characters, so versions sort by key.</summary>
    public const char RankSeparator = '\u0001';

    /// <summary>The prefix of an upload that is stored but not yet published under a key.</summary>
    public const string Unpublished = ".sys.a#.s3-put.";

    /// <summary>The prefix of a directory in a bucket that holds the parts of an upload.</summary>
    public const string Parts = ".sys.a#.s3-parts.";

    /// <summary>The max length of a key, in UTF-8 bytes.</summary>
    public const int MaxKeyLength = 1024;

    /// <summary>The header that carries <see cref="FingerprintOf"/>. S3 clients treat its value as opaque.</summary>
    public const string FingerprintHeader = "x-amz-id-2";

    /// <summary>Returns a text that tells a bucket from those of the same name in other instances.</summary>
    public static string FingerprintOf(DirectoryRecord bucket) =>
        $"{bucket.Id.Value}-{bucket.Times.Born.Seconds}-{bucket.Times.Born.NanosecondOfSecond}";

    public static string BucketsOf(string instance) => $"/eos/{instance}/s3";

    public static bool IsPlain(string name) =>
        name is not ("" or "." or "..") && !name.StartsWith(Reserved, StringComparison.Ordinal);

    public static string FolderOf(string name) => IsPlain(name) ? name : EscapedFolder + name;

    /// <summary>Returns the name of a key's file, provided that no directory has that name.</summary>
    public static string FileOf(string name) => IsPlain(name) ? name : EscapedFile + name;

    /// <summary>Returns how many bytes a stored name may exceed the limit by, so any key can have versions.</summary>
    public static int OverheadOf(string name) =>
        EntryRoles.OfName(name) == EntryRole.ObjectVersion ? VersionOf("", 0).Length : 0;

    /// <summary>Returns the common prefix of the names of all earlier versions of a key.</summary>
    public static string VersionsOf(string name) => Version + name + RankSeparator;

    /// <param name="rank">Decreases with each new version, so that the newest sorts first.</param>
    public static string VersionOf(string name, uint rank) =>
        VersionsOf(name) + rank.ToString("x8", CultureInfo.InvariantCulture);

    /// <summary>Parses the text after the <see cref="Version"/> prefix. Returns null if it is malformed.</summary>
    public static (string Name, uint Rank)? ParseVersion(string rest) =>
        rest is [.. var name, RankSeparator, _, _, _, _, _, _, _, _]
        && uint.TryParse(rest[^8..], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var rank)
            ? (name, rank)
            : null;
}
