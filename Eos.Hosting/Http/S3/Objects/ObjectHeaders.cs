using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>From the headers of a write to the attributes of a file, and back to those of a read.</summary>
internal static partial class ObjectHeaders
{
    public const string VersionHeader = "x-amz-version-id",
        MarkerHeader = "x-amz-delete-marker";

    /// <summary>Of the names and values of all headers that are kept, in bytes of UTF-8.</summary>
    private const int MaxBytes = 24 << 10;

    private const string Metadata = "x-amz-meta-";

    /// <summary>Headers of HTTP that are kept, and that a signed read may override.</summary>
    public static readonly string[] Standard =
    [
        "content-type",
        "cache-control",
        "content-disposition",
        "content-encoding",
        "content-language",
        "expires",
    ];

    /// <summary>All that a new object is said to be, beside its bytes.</summary>
    /// <param name="source">Of a copy: has what the directives do not replace.</param>
    public static ImmutableSortedDictionary<string, string> Read(
        S3Call call,
        IReadOnlyDictionary<string, string> headers,
        FileRecord? source = null
    )
    {
        var all = NoOptions.AddRange(ObjectLock.For(call, headers));
        all = all.AddRange(
            source is null || Replaces(headers, "x-amz-metadata-directive")
                ? Kept(headers)
                : source.Attributes.Where(one => one.Key.StartsWith(ObjectAttributes.Header, StringComparison.Ordinal))
        );
        var tags =
            source is null || Replaces(headers, "x-amz-tagging-directive")
                ? TagList.Of(headers.GetValueOrDefault("x-amz-tagging", ""))
                : source.Attributes.GetValueOrDefault(ObjectAttributes.Tags, "");
        if (tags.Length > 0)
            all = all.Add(ObjectAttributes.Tags, tags);
        return GrantsOf(call, headers) is { Length: > 0 } grants ? all.Add(ObjectAttributes.Grants, grants) : all;
    }

    public static bool Replaces(IReadOnlyDictionary<string, string> headers, string directive) =>
        headers.GetValueOrDefault(directive) switch
        {
            null or "COPY" => false,
            "REPLACE" => true,
            _ => throw S3Error.Argument($"{directive} is COPY or REPLACE"),
        };

    /// <summary>
    /// What another protocol has written has no MD5, unless its layout has one. Its tag then looks like that of an
    /// upload in parts, which clients do not compare with the bytes.
    /// </summary>
    public static string Tag(FileRecord file)
    {
        if (
            file.Attributes.GetValueOrDefault(ObjectAttributes.ETag) is { } tag
            && tag.All(c => char.IsAsciiHexDigit(c) || c == '-')
        )
            return tag;
        var content = file.Content;
        if (content.Checksum is { Type: ChecksumType.Md5, Hex.Length: > 0 })
            return content.Checksum.Hex;
        var version = Encoding.UTF8.GetBytes($"{file.Id} {content.Generation} {content.Size} {file.Times.Modified}");
        return $"{Convert.ToHexStringLower(SHA256.HashData(version), 0, 16)}-1";
    }

    public static string QuotedTag(FileRecord file) => $"\"{Tag(file)}\"";

    public static ObjectChecksum? ChecksumOf(FileRecord file) =>
        ObjectChecksum.Parse(file.Attributes.GetValueOrDefault(ObjectAttributes.Checksum));

    /// <summary>Null in a bucket that has never had versions.</summary>
    public static string? VersionOf(Bucket bucket, FileRecord file) =>
        bucket.Versioning == BucketVersioning.Off && file.IsNullVersion() ? null : file.VersionId();

    /// <summary>What a header can't have is encoded by RFC 2047, as AWS does.</summary>
    public static string Encode(string value) =>
        value.All(c => c is >= ' ' and <= '~')
            ? value
            : $"=?UTF-8?B?{Convert.ToBase64String(Encoding.UTF8.GetBytes(value))}?=";

    /// <summary>Browsers do not decode RFC 2047 in Content-Disposition, so it gets a file name by RFC 8187.</summary>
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

    /// <summary>The headers of a GET or HEAD that do not depend on its range.</summary>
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
        foreach (
            var (key, value) in file.Attributes.Where(one =>
                one.Key.StartsWith(ObjectAttributes.Header, StringComparison.Ordinal)
            )
        )
        {
            if (key[ObjectAttributes.Header.Length..] is var name && IsKept(name) && IsName(name))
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

    /// <summary>Says when the current version of a key expires, if it does.</summary>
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
            // its owner has spoilt the attribute, which the LRU service reports
        }
    }

    private static bool IsKept(string name) =>
        name.StartsWith(Metadata, StringComparison.Ordinal) || Standard.Contains(name);

    private static bool IsName(string name) =>
        name.Length <= 200 && name.All(c => char.IsAsciiLetterOrDigit(c) || "!#$%&'*+-.^_`|~".Contains(c));

    private static List<KeyValuePair<string, string>> Kept(IReadOnlyDictionary<string, string> headers)
    {
        var kept = headers.Where(one => IsKept(one.Key)).ToDictionary();
        if (
            kept.Remove("content-encoding", out var codings)
            && codings.Split(',').Where(one => one.Trim() != "aws-chunked").ToList() is [_, ..] others
        )
            kept["content-encoding"] = string.Join(',', others).Trim();
        if (kept.Keys.FirstOrDefault(name => !IsName(name)) is { } wrong)
            throw S3Error.Argument($"'{wrong}' is no name for a header");
        if (kept.Sum(one => Encoding.UTF8.GetByteCount(one.Key + one.Value)) > MaxBytes)
            throw new S3Error(400, "MetadataTooLarge", $"the metadata have more than {MaxBytes} bytes");
        return [.. kept.Select(one => KeyValuePair.Create(ObjectAttributes.Header + one.Key, one.Value))];
    }

    /// <summary>What a grantee writes belongs to the bucket's owner, and he keeps all rights to it.</summary>
    private static string GrantsOf(S3Call call, IReadOnlyDictionary<string, string> headers)
    {
        var bucketOwner = call.Bucket.Owner.Uid;
        var writer = call.Uid ?? bucketOwner;
        var owner = call.IsGranted(call.Bucket, S3Right.WRITE) || call.IsAllowedByPolicy ? bucketOwner : writer;
        return (GrantList.In(headers, writer, bucketOwner) ?? GrantList.Private(writer)).TextFor(owner);
    }

    [GeneratedRegex("[^ -~]+")]
    private static partial Regex NotPrintable();

    [GeneratedRegex(
        """;\s*filename\s*=\s*(?:"(?:\\(?<text>.)|(?<text>[^"\\]))*"|(?<text>[^;]*))""",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex FileName();
}
