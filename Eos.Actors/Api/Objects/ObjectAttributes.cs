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

    /// <summary>The attributes that describe the data. A write through another protocol removes them.</summary>
    public const string ETag = System + "etag",
        Checksum = System + "checksum",
        Parts = System + "parts",
        PartChecksums = System + "part-checksums",
        Upload = System + "upload",
        Origin = System + "origin";

    /// <summary>
    /// Marks a file that was stored while versioning was enabled. The value is the version id or <see cref="OwnId"/>.
    /// An id has 16 hexadecimal digits, unless it was imported from another server.
    /// </summary>
    public const string Versioned = System + "versioned";

    /// <summary>The value that means that the version id is the file id.</summary>
    public const string OwnId = "1";

    public const string DeleteMarker = System + "delete-marker";

    public const string Grants = System + "grants",
        Retention = System + "retention",
        LegalHold = System + "legal-hold";

    /// <summary>Marks an object that was stored with SSE-S3. The value is the algorithm.</summary>
    public const string Encryption = System + "encryption";

    public const string Tags = User + "tags";

    /// <summary>The prefix of attributes that store HTTP headers to send with the object.</summary>
    public const string Header = User + "header.";

    /// <summary>The headers that HTTP and WebDAV share with S3.</summary>
    public const string ContentType = Header + "content-type",
        ContentEncoding = Header + "content-encoding";

    /// <summary>Marks a directory that S3 has created. The value is the key of an upload, or empty.</summary>
    public const string Folder = System + "folder";

    /// <summary>The attributes that store bucket settings.</summary>
    public const string Lifecycle = User + "lifecycle",
        Versioning = User + "versioning",
        DefaultEncryption = User + "encryption",
        Notifications = User + "notification";

    /// <summary>The bucket's object lock setting: <c>Enabled</c> or a <see cref="DefaultRetention"/>.</summary>
    public const string ObjectLock = User + "object-lock";

    /// <summary>The id of the single version of a key that was stored while versioning was not enabled.</summary>
    public const string NullVersion = "null";

    internal static readonly string[] ContentKeys = [ETag, Checksum, Parts, PartChecksums, Upload, Origin];

    /// <summary>
    /// Returns the ETag of a file that another protocol has written. It has no MD5 unless its layout uses one, and gets
    /// a multipart-style ETag, which clients do not compare with the data.
    /// </summary>
    public static string DeriveETag(FileRecord file)
    {
        var content = file.Content;
        if (content.Checksum is { Type: ChecksumType.Md5, Hex.Length: > 0 })
            return content.Checksum.Hex;
        var version = Encoding.UTF8.GetBytes($"{file.Id} {content.Generation} {content.Size} {file.Times.Modified}");
        return $"{Convert.ToHexStringLower(SHA256.HashData(version), 0, 16)}-1";
    }

    private static readonly string[] ListingKeys = [ETag, Checksum, Versioned, DeleteMarker, Tags];

    public static bool IsKey(string key) =>
        key.StartsWith(System, StringComparison.Ordinal) || key.StartsWith(User, StringComparison.Ordinal);

    /// <summary>Checks whether the key is a bucket setting, such as lifecycle. Only S3 requests change one.</summary>
    public static bool IsBucketSetting(string key) =>
        key.StartsWith(User, StringComparison.Ordinal)
        && key != Tags
        && !key.StartsWith(Header, StringComparison.Ordinal);

    public static bool IsDeleteMarker(this FileRecord file) => file.Attributes.ContainsKey(DeleteMarker);

    public static bool IsNullVersion(this FileRecord file) => !file.Attributes.ContainsKey(Versioned);

    public static string VersionId(this FileRecord file) => file.IsNullVersion() ? NullVersion : file.ExactVersion();

    /// <summary>Returns an id that is unique to this version, even if it is the null version.</summary>
    public static string ExactVersion(this FileRecord file) =>
        file.Attributes.GetValueOrDefault(Versioned) is { Length: > 0 } id and not OwnId ? id : IdOf(file.Id);

    /// <summary>Derives a deterministic version id from the text. It never collides with a file id.</summary>
    public static string DeriveVersionId(string text) =>
        "f" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..15];

    /// <summary>Checks whether Eos created the directory for upload parts. Users cannot forge the marker.</summary>
    public static bool HoldsParts(this DirectoryRecord directory) =>
        directory.Attributes.GetValueOrDefault(Folder, "").Length > 0;

    /// <summary>
    /// Returns the time at which Eos stored the contents, or a later one. Clients can set mtime and an overwrite keeps
    /// the birth time, so the birth time is used only while the upload's ETag exists, which other writes remove.
    /// </summary>
    public static Instant StoredAt(this FileRecord file) =>
        file.Attributes.ContainsKey(ETag) ? file.Times.Born : file.Times.Changed;

    public static string IdOf(FileId file) => file.Value.ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>Checks whether the id names this version. The null version also matches its file id.</summary>
    public static bool IsVersion(this FileRecord file, string id) =>
        id == file.VersionId() || id == file.ExactVersion();

    public static BucketVersioning VersioningOf(DirectoryRecord bucket) =>
        bucket.Attributes.GetValueOrDefault(Versioning) switch
        {
            nameof(BucketVersioning.Enabled) => BucketVersioning.Enabled,
            nameof(BucketVersioning.Suspended) => BucketVersioning.Suspended,
            _ => BucketVersioning.Off,
        };

    /// <summary>Returns the record with only the attributes that a listing needs.</summary>
    public static FileRecord ForListing(this FileRecord file) =>
        file.Attributes.Keys.All(ListingKeys.Contains)
            ? file
            : file with
            {
                Attributes = file.Attributes.RemoveRange(file.Attributes.Keys.Except(ListingKeys)),
            };

    /// <summary>Returns the attributes that describe the data and are therefore valid for a copy too.</summary>
    public static IEnumerable<KeyValuePair<string, string>> OfContents(FileRecord file) =>
        file.Attributes.Where(one => one.Key is not (Upload or Origin) && ContentKeys.Contains(one.Key));

    /// <summary>Returns the attributes that remain when a file's contents are changed in place.</summary>
    public static ImmutableSortedDictionary<string, string> AfterUpdate(DirectoryRecord directory, FileRecord file)
    {
        if (file.Attributes.IsEmpty)
            return file.Attributes;
        var kept = file.Attributes.RemoveRange(ContentKeys);
        return GrantRules.EndWithContents(directory, file) ? kept.Remove(Grants) : kept;
    }

    /// <summary>Drops S3 metadata when another protocol overwrites an object, which makes a new version.</summary>
    public static ImmutableSortedDictionary<string, string> AfterOverwrite(
        ImmutableSortedDictionary<string, string> attributes
    ) =>
        attributes.IsEmpty
            ? attributes
            : attributes.RemoveRange(attributes.Keys.Where(k => IsKey(k) && k != Versioned));

    /// <summary>Returns the valid shared headers among the options of an upload, or null if there are none.</summary>
    public static ImmutableSortedDictionary<string, string>? SharedHeadersIn(
        ImmutableSortedDictionary<string, string> options
    )
    {
        var others = options.Where(one => one.Key is not (ContentType or ContentEncoding) || !IsHeaderValue(one.Value));
        return options.RemoveRange(others.Select(one => one.Key)) is { IsEmpty: false } headers ? headers : null;
    }

    /// <summary>Checks whether the text is a valid header value, short enough for a capability or URL.</summary>
    public static bool IsHeaderValue(string text) =>
        text.Length is > 0 and <= 200 && !text.AsSpan().ContainsAnyExceptInRange(' ', '~');

    /// <summary>Returns the stored headers as MinIO names them in listings and events.</summary>
    public static Dictionary<string, string> UserMetadataOf(FileRecord file)
    {
        var all = new Dictionary<string, string>();
        foreach (var (key, value) in file.Attributes.Where(one => one.Key.StartsWith(Header, StringComparison.Ordinal)))
        {
            var name = key[Header.Length..];
            if (name.StartsWith("x-amz-meta-", StringComparison.Ordinal))
                name = string.Concat(
                    name.Select((c, i) => i == 0 || name[i - 1] == '-' ? char.ToUpperInvariant(c) : c)
                );
            if (name.Length > 0)
                all[name] = value;
        }

        return all;
    }

    /// <summary>Parses object tags, which are stored as a URL query string.</summary>
    public static IEnumerable<(string Key, string Value)> ParseTags(string text) =>
        from pair in text.Split('&', StringSplitOptions.RemoveEmptyEntries)
        let halves = pair.Replace('+', ' ').Split('=', 2)
        select (Uri.UnescapeDataString(halves[0]), halves is [_, var value] ? Uri.UnescapeDataString(value) : "");
}

/// <summary>The versioning state of a bucket. New values may only be appended.</summary>
internal enum BucketVersioning
{
    Off = 0,
    Enabled = 1,

    /// <summary>Existing versions are kept, and each write replaces the null version.</summary>
    Suspended = 2,
}

/// <summary>The period during which a version can be neither removed nor changed.</summary>
/// <param name="IsCompliance">Whether even the owner is unable to lift the retention.</param>
/// <param name="Until">The end of the period, in milliseconds since the Unix epoch.</param>
internal sealed record Retention(bool IsCompliance, long Until)
{
    public const string Compliance = "COMPLIANCE",
        Governance = "GOVERNANCE";

    public string Mode => IsCompliance ? Compliance : Governance;

    public string Text => string.Create(CultureInfo.InvariantCulture, $"{Mode},{Until}");

    public DateTimeOffset End => DateTimeOffset.FromUnixTimeMilliseconds(Until);

    /// <summary>Returns the retention stored in the attributes, or null if there is none.</summary>
    public static Retention? Of(IReadOnlyDictionary<string, string> attributes) =>
        attributes.GetValueOrDefault(ObjectAttributes.Retention)?.Split(',')
            is [(Compliance or Governance) and var mode, var end]
        && Digits.TryParse(end, out long until)
        && until <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? new(mode == Compliance, until)
            : null;

    public bool IsActiveAt(long seconds) => Until > seconds * 1000;
}
