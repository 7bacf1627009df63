using System.Collections.Immutable;
using System.Text;
using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Converts upload headers to file attributes, and file attributes to download headers.</summary>
internal static partial class ObjectHeaders
{
    public const string VersionHeader = "x-amz-version-id",
        MarkerHeader = "x-amz-delete-marker";

    /// <summary>The max total size of the stored header names and values, in UTF-8 bytes.</summary>
    private const int MaxBytes = 24 << 10;

    private const string Metadata = "x-amz-meta-";

    /// <summary>The standard HTTP headers that are stored, and that a signed read may override.</summary>
    public static readonly string[] Standard =
    [
        "content-type",
        "cache-control",
        "content-disposition",
        "content-encoding",
        "content-language",
        "expires",
    ];

    /// <summary>Returns the attributes of a new object: metadata, tags, grants, locks, encryption and origin.</summary>
    /// <param name="request">The event name of the request.</param>
    /// <param name="source">For a copy, the file that supplies what the directives do not replace.</param>
    public static ImmutableSortedDictionary<string, string> Read(
        S3Call call,
        string request,
        IReadOnlyDictionary<string, string> headers,
        FileRecord? source = null
    )
    {
        var all = NoOptions.AddRange(ObjectLock.For(call, headers));
        all = all.AddRange(
            source is null || Replaces(headers, "x-amz-metadata-directive")
                ? StoredHeaders(headers)
                : source.Attributes.Where(one => one.Key.StartsWith(ObjectAttributes.Header, StringComparison.Ordinal))
        );
        var tags =
            source is null || Replaces(headers, "x-amz-tagging-directive")
                ? TagList.Of(headers.GetValueOrDefault("x-amz-tagging", ""))
                : source.Attributes.GetValueOrDefault(ObjectAttributes.Tags, "");
        if (tags.Length > 0)
            all = all.Add(ObjectAttributes.Tags, tags);
        if (GrantsOf(call, headers) is { Length: > 0 } grants)
            all = all.Add(ObjectAttributes.Grants, grants);
        if (ServerSideEncryption.AppliesTo(call, headers))
            all = all.Add(ObjectAttributes.Encryption, ServerSideEncryption.Algorithm);
        var isPlain = request == NotificationRule.Put && call.Uid == call.Bucket.Owner.Uid;
        return isPlain ? all : all.Add(ObjectAttributes.Origin, new ObjectOrigin(request, call.UidOrNobody).Text);
    }

    public static bool Replaces(IReadOnlyDictionary<string, string> headers, string directive) =>
        headers.GetValueOrDefault(directive) switch
        {
            null or "COPY" => false,
            "REPLACE" => true,
            _ => throw S3Error.Argument($"{directive} must be COPY or REPLACE"),
        };

    public static string Tag(FileRecord file) =>
        file.Attributes.GetValueOrDefault(ObjectAttributes.ETag) is { } tag
        && tag.All(c => char.IsAsciiHexDigit(c) || c == '-')
            ? tag
            : ObjectAttributes.DeriveETag(file);

    public static string QuotedTag(FileRecord file) => $"\"{Tag(file)}\"";

    public static ObjectChecksum? ChecksumOf(FileRecord file) =>
        ObjectChecksum.Parse(file.Attributes.GetValueOrDefault(ObjectAttributes.Checksum));

    /// <summary>Returns the checksum of a part, or null if it is not stored.</summary>
    public static ObjectChecksum? PartChecksumOf(FileRecord file, int index) =>
        ChecksumOf(file) is { } whole
        && file.Attributes.GetValueOrDefault(ObjectAttributes.PartChecksums)?.Split(',').ElementAtOrDefault(index)
            is { } value
            ? whole with
            {
                Value = Encode(value),
            }
            : null;

    /// <summary>Returns the version id, or null if the bucket never had versioning.</summary>
    public static string? VersionOf(Bucket bucket, FileRecord file) =>
        bucket.Versioning == BucketVersioning.Off && file.IsNullVersion() ? null : file.VersionId();

    /// <summary>Encodes a value that is not valid in a header according to RFC 2047, as AWS does.</summary>
    public static string Encode(string value) =>
        value.All(c => c is >= ' ' and <= '~')
            ? value
            : $"=?UTF-8?B?{Convert.ToBase64String(Encoding.UTF8.GetBytes(value))}?=";

    /// <summary>Encodes a header value. Content-Disposition uses RFC 8187, as browsers ignore RFC 2047 there.</summary>
    public static string Encode(string header, string value)
    {
        if (header != "content-disposition" || !NotPrintable().IsMatch(value))
            return Encode(value);

        var escaped = NotPrintable().Replace(value, found => Uri.EscapeDataString(found.Value));
        var name = FileName().Match(value);
        if (!name.Success || value.Contains("filename*", StringComparison.OrdinalIgnoreCase))
            return escaped;

        var unquoted = string.Concat(name.Groups["text"].Captures.Select(part => part.Value)).Trim();
        return $"{escaped.TrimEnd(';', ' ')}; filename*=UTF-8''{Uri.EscapeDataString(unquoted)}";
    }

    /// <summary>Sets the GET and HEAD response headers that do not depend on the range.</summary>
    public static void Write(S3Call call, FileRecord file)
    {
        var isS3Upload = file.Attributes.ContainsKey(ObjectAttributes.ETag);
        var guessedType = isS3Upload ? null : ContentTypes.Guess(call.Request.Key);
        call.SetHeader("Content-Type", guessedType ?? "binary/octet-stream");
        call.SetHeader("X-Content-Type-Options", "nosniff");
        call.SetHeader("Accept-Ranges", "bytes");
        call.SetHeader("ETag", QuotedTag(file));
        call.SetHeader("Last-Modified", FileHeaders.Date(file.Times.Modified));
        call.SetHeader(VersionHeader, VersionOf(call.Bucket, file));
        StorageClasses.WriteHeaders(call, file);
        ServerSideEncryption.WriteHeader(call, file.Attributes);
        foreach (
            var (key, value) in file.Attributes.Where(one =>
                one.Key.StartsWith(ObjectAttributes.Header, StringComparison.Ordinal)
            )
        )
        {
            if (key[ObjectAttributes.Header.Length..] is var name && IsStoredHeader(name) && IsValidName(name))
                call.SetHeader(name, Encode(name, value));
        }

        if (file.Attributes.TryGetValue(ObjectAttributes.Tags, out var tags))
            call.SetHeader("x-amz-tagging-count", $"{ObjectAttributes.ParseTags(tags).Count()}");
        if (file.Attributes.TryGetValue(ObjectAttributes.LegalHold, out var hold))
            call.SetHeader($"{ObjectLock.HeaderPrefix}legal-hold", Encode(hold));
        if (Retention.Of(file.Attributes) is not { } retention)
            return;
        call.SetHeader($"{ObjectLock.HeaderPrefix}mode", retention.Mode);
        call.SetHeader($"{ObjectLock.HeaderPrefix}retain-until-date", S3Xml.Date(retention.End));
    }

    /// <summary>Sets <c>x-amz-expiration</c> if a lifecycle rule expires the key's current version.</summary>
    public static void WriteExpiry(S3Call call, string key, FileRecord file)
    {
        if (call.Bucket[ObjectAttributes.Lifecycle] is not { } text)
            return;
        try
        {
            var ends = ExpiryRule
                .ParseStored(text)
                .Rules.Select(rule => (rule.Id, End: rule.EndOf(key, file)))
                .Where(one => one.End is not null)
                .ToList();
            if (ends.Count > 0 && ends.MinBy(one => one.End) is var (id, end))
                call.SetHeader("x-amz-expiration", $"expiry-date=\"{end:r}\", rule-id=\"{Uri.EscapeDataString(id)}\"");
        }
        catch (EosException)
        {
            // The owner has corrupted the attribute; the LRU service reports that.
        }
    }

    private static bool IsStoredHeader(string name) =>
        name.StartsWith(Metadata, StringComparison.Ordinal) || Standard.Contains(name);

    private static bool IsValidName(string name) =>
        name.Length <= 200 && name.All(c => char.IsAsciiLetterOrDigit(c) || "!#$%&'*+-.^_`|~".Contains(c));

    private static List<KeyValuePair<string, string>> StoredHeaders(IReadOnlyDictionary<string, string> headers)
    {
        var kept = headers.Where(one => IsStoredHeader(one.Key)).ToDictionary();
        if (
            kept.Remove("content-encoding", out var codings)
            && codings.Split(',').Where(one => one.Trim() != "aws-chunked").ToList() is [_, ..] others
        )
            kept["content-encoding"] = string.Join(',', others).Trim();
        if (kept.Keys.FirstOrDefault(name => !IsValidName(name)) is { } wrong)
            throw S3Error.Argument($"'{wrong}' is not a valid header name");
        if (kept.Sum(one => Encoding.UTF8.GetByteCount(one.Key + one.Value)) > MaxBytes)
            throw new S3Error(400, "MetadataTooLarge", $"the metadata is larger than {MaxBytes} bytes");
        return [.. kept.Select(one => KeyValuePair.Create(ObjectAttributes.Header + one.Key, one.Value))];
    }

    /// <summary>
    /// Builds the ACL. The bucket owner owns a grantee's upload. A grantee of the bucket's ACL keeps full control,
    /// whereas the writer gets no grant under a policy or in a team's bucket, even if the headers ask for one.
    /// </summary>
    private static string GrantsOf(S3Call call, IReadOnlyDictionary<string, string> headers)
    {
        var bucketOwner = call.Bucket.Owner.Uid;
        var isByAcl = call.IsGranted(call.Bucket, S3Right.WRITE);
        var isByPolicy = !isByAcl && call.IsAllowedByPolicy;
        var writer = isByPolicy || call.Bucket.Record.IsOfTeam() ? bucketOwner : call.Uid ?? bucketOwner;
        var grants = GrantList.FromHeaders(headers, writer, bucketOwner) ?? GrantList.Private(writer);
        if (call.Uid is { } uid && uid != writer)
            grants = grants.Without(uid);
        return grants.TextForObject(call.Bucket, isByAcl ? bucketOwner : writer);
    }

    [GeneratedRegex("[^ -~]+")]
    private static partial Regex NotPrintable();

    [GeneratedRegex(
        """;\s*filename\s*=\s*(?:"(?:\\(?<text>.)|(?<text>[^"\\]))*"|(?<text>[^;]*))""",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex FileName();
}
