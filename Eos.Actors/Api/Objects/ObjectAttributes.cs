using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>Defines the extended attributes that store the S3 metadata of a file or directory.</summary>
internal static class ObjectAttributes
{
    public const string System = "sys.s3.",
        User = "user.s3.";

    /// <summary>Of the bytes: a write by another protocol removes them.</summary>
    public const string ETag = System + "etag",
        Checksum = System + "checksum",
        Parts = System + "parts",
        PartChecksums = System + "part-checksums",
        Upload = System + "upload";

    /// <summary>
    /// The file was stored while its bucket kept versions. The value is its version id, or <see cref="OwnId"/>.
    /// </summary>
    public const string Versioned = System + "versioned";

    /// <summary>The version id is the id of the file.</summary>
    public const string OwnId = "1";

    public const string DeleteMarker = System + "delete-marker";

    public const string Grants = System + "grants",
        Retention = System + "retention",
        LegalHold = System + "legal-hold";

    public const string Tags = User + "tags";

    /// <summary>Before the name of a header that is sent with the object.</summary>
    public const string Header = User + "header.";

    /// <summary>The headers that HTTP and WebDAV share with S3.</summary>
    public const string ContentType = Header + "content-type",
        ContentEncoding = Header + "content-encoding";

    /// <summary>Of a directory that S3 has made. It has the key of an upload, or nothing.</summary>
    public const string Folder = System + "folder";

    /// <summary>Of a bucket.</summary>
    public const string Lifecycle = User + "lifecycle",
        Versioning = User + "versioning",
        Notifications = User + "notification";

    /// <summary>Of a bucket: `Enabled`, or its <see cref="DefaultRetention"/>.</summary>
    public const string ObjectLock = User + "object-lock";

    /// <summary>The id of the one version of a key that was stored while versions were not kept.</summary>
    public const string NullVersion = "null";

    private static readonly string[] OfBytes = [ETag, Checksum, Parts, PartChecksums, Upload];

    private static readonly string[] Listed = [ETag, Checksum, Versioned, DeleteMarker, Tags];

    public static bool IsKey(string key) =>
        key.StartsWith(System, StringComparison.Ordinal) || key.StartsWith(User, StringComparison.Ordinal);

    /// <summary>A setting of a bucket, such as its lifecycle or grants. Only requests of S3 change one.</summary>
    public static bool IsBucketSetting(string key) =>
        key.StartsWith(User, StringComparison.Ordinal)
        && key != Tags
        && !key.StartsWith(Header, StringComparison.Ordinal);

    public static bool IsDeleteMarker(this FileRecord file) => file.Attributes.ContainsKey(DeleteMarker);

    public static bool IsNullVersion(this FileRecord file) => !file.Attributes.ContainsKey(Versioned);

    public static string VersionId(this FileRecord file) => file.IsNullVersion() ? NullVersion : file.ExactVersion();

    /// <summary>Names this very version, also if it is the null version.</summary>
    public static string ExactVersion(this FileRecord file) =>
        file.Attributes.GetValueOrDefault(Versioned) is { Length: 16 } id ? id : IdOf(file.Id);

    /// <summary>A version id that no file has as its own, and that is the same for the same text.</summary>
    public static string DeriveVersionId(string text) =>
        "f" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..15];

    /// <summary>Whether Eos has made the directory for the parts of an upload. Users can't set the attribute.</summary>
    public static bool HoldsParts(this DirectoryRecord directory) =>
        directory.Attributes.GetValueOrDefault(Folder, "").Length > 0;

    /// <summary>
    /// When Eos stored the contents, or a later time. Clients set the modification time, and an overwrite keeps the
    /// time of birth. So that counts only while the file has the ETag of its upload, which any other write removes.
    /// </summary>
    public static Instant StoredAt(this FileRecord file) =>
        file.Attributes.ContainsKey(ETag) ? file.Times.Born : file.Times.Changed;

    public static string IdOf(FileId file) => file.Value.ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>The null version is also known by its number.</summary>
    public static bool IsVersion(this FileRecord file, string id) =>
        id == file.VersionId() || id == file.ExactVersion();

    public static BucketVersioning VersioningOf(DirectoryRecord bucket) =>
        bucket.Attributes.GetValueOrDefault(Versioning) switch
        {
            nameof(BucketVersioning.Enabled) => BucketVersioning.Enabled,
            nameof(BucketVersioning.Suspended) => BucketVersioning.Suspended,
            _ => BucketVersioning.Off,
        };

    /// <summary>With the few attributes that a listing needs.</summary>
    public static FileRecord ForListing(this FileRecord file) =>
        file.Attributes.Keys.All(Listed.Contains)
            ? file
            : file with
            {
                Attributes = file.Attributes.RemoveRange(file.Attributes.Keys.Except(Listed)),
            };

    /// <summary>The attributes that describe the bytes, and so are true of a copy too.</summary>
    public static IEnumerable<KeyValuePair<string, string>> OfContents(FileRecord file) =>
        file.Attributes.Where(one => one.Key != Upload && OfBytes.Contains(one.Key));

    public static ImmutableSortedDictionary<string, string> AfterUpdate(
        ImmutableSortedDictionary<string, string> attributes
    ) => attributes.IsEmpty ? attributes : attributes.RemoveRange(OfBytes);

    /// <summary>What another protocol puts in the place of an object is a version of its own.</summary>
    public static ImmutableSortedDictionary<string, string> AfterOverwrite(
        ImmutableSortedDictionary<string, string> attributes
    ) =>
        attributes.IsEmpty
            ? attributes
            : attributes.RemoveRange(attributes.Keys.Where(k => IsKey(k) && k != Versioned));

    /// <summary>Selects the valid shared headers from the options of an upload. Null: there are none.</summary>
    public static ImmutableSortedDictionary<string, string>? SharedHeadersIn(
        ImmutableSortedDictionary<string, string> options
    )
    {
        var others = options.Where(one => one.Key is not (ContentType or ContentEncoding) || !IsHeaderValue(one.Value));
        return options.RemoveRange(others.Select(one => one.Key)) is { IsEmpty: false } headers ? headers : null;
    }

    /// <summary>Whether a header can have the text, and it is short enough for a capability or a URL.</summary>
    public static bool IsHeaderValue(string text) =>
        text.Length is > 0 and <= 200 && !text.AsSpan().ContainsAnyExceptInRange(' ', '~');

    /// <summary>Tags are kept as the query of a URL.</summary>
    public static IEnumerable<(string Key, string Value)> ParseTags(string text) =>
        from pair in text.Split('&', StringSplitOptions.RemoveEmptyEntries)
        let halves = pair.Replace('+', ' ').Split('=', 2)
        select (Uri.UnescapeDataString(halves[0]), halves is [_, var value] ? Uri.UnescapeDataString(value) : "");
}

/// <summary>Whether a bucket keeps versions. Append only.</summary>
internal enum BucketVersioning
{
    Off = 0,
    Enabled = 1,

    /// <summary>The versions stay, and each write replaces the null version.</summary>
    Suspended = 2,
}

/// <summary>Until when a version may be neither removed nor changed.</summary>
/// <param name="IsCompliance">Its owner can't lift it either.</param>
/// <param name="Until">In milliseconds since 1970.</param>
internal sealed record Retention(bool IsCompliance, long Until)
{
    public const string Compliance = "COMPLIANCE",
        Governance = "GOVERNANCE";

    public string Mode => IsCompliance ? Compliance : Governance;

    public string Text => string.Create(CultureInfo.InvariantCulture, $"{Mode},{Until}");

    public DateTimeOffset End => DateTimeOffset.FromUnixTimeMilliseconds(Until);

    /// <summary>Null: there is none.</summary>
    public static Retention? Of(IReadOnlyDictionary<string, string> attributes) =>
        attributes.GetValueOrDefault(ObjectAttributes.Retention)?.Split(',')
            is [(Compliance or Governance) and var mode, var end]
        && long.TryParse(end, NumberStyles.None, CultureInfo.InvariantCulture, out var until)
        && until <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? new(mode == Compliance, until)
            : null;

    public bool HoldsAt(long seconds) => Until > seconds * 1000;
}
