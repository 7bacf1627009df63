using System.Collections.Immutable;
using Eos.Api;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>A part of a multipart object.</summary>
/// <param name="Checksum">The part's stored checksum in base64, or null if it has none.</param>
internal sealed record ObjectPart(long Size, string? Checksum = null);

/// <summary>Converts the headers of an object on another server to the attributes that Eos stores.</summary>
internal static class ObjectMetadata
{
    private const string ChecksumPrefix = "x-amz-checksum-";

    /// <summary>The limits up to which an upload stores the checksums of its parts.</summary>
    private const int MaxPartChecksums = 1000,
        MaxPartChecksumLength = 50;

    private static readonly string[] StandardHeaders =
    [
        "content-type",
        "cache-control",
        "content-disposition",
        "content-encoding",
        "content-language",
        "expires",
    ];

    private static readonly string[] Algorithms =
    [
        "crc32",
        "crc32c",
        "crc64nvme",
        "sha1",
        "sha256",
        "sha512",
        "md5",
        "xxhash64",
    ];

    /// <summary>The attributes that only an object in a bucket can have.</summary>
    public static IReadOnlyList<string> BucketOnlyKeys { get; } =
    [ObjectAttributes.Checksum, ObjectAttributes.Parts, ObjectAttributes.PartChecksums];

    /// <param name="parts">The parts, or none if the object is not multipart or they are unknown.</param>
    public static ImmutableSortedDictionary<string, string> AttributesOf(
        Dictionary<string, string> headers,
        string etag,
        string tags,
        IReadOnlyList<ObjectPart> parts
    )
    {
        var hasPartChecksums =
            parts.Count <= MaxPartChecksums && parts.All(part => part.Checksum?.Length < MaxPartChecksumLength);
        var described = new Dictionary<string, string>
        {
            [ObjectAttributes.ETag] = etag,
            [ObjectAttributes.Tags] = tags,
            [ObjectAttributes.Checksum] = FormatChecksum(headers),
            [ObjectAttributes.Parts] = PartSizes.Text(parts.Select(part => part.Size)),
            [ObjectAttributes.PartChecksums] = hasPartChecksums
                ? string.Join(',', parts.Select(part => part.Checksum))
                : "",
        };
        return NoOptions
            .SetItems(described.Where(one => one.Value.Length > 0))
            .SetItems(
                from header in headers
                where
                    header.Key.StartsWith("x-amz-meta-", StringComparison.Ordinal)
                    || StandardHeaders.Contains(header.Key)
                select KeyValuePair.Create(ObjectAttributes.Header + header.Key, header.Value)
            );
    }

    /// <summary>Returns the stored checksum in base64, or null if there is none that Eos knows.</summary>
    public static string? ChecksumOf(Dictionary<string, string> headers) =>
        AlgorithmOf(headers) is { } algorithm ? headers[ChecksumPrefix + algorithm] : null;

    private static string? AlgorithmOf(Dictionary<string, string> headers) =>
        Array.Find(Algorithms, name => headers.GetValueOrDefault(ChecksumPrefix + name, "").Length > 0);

    private static string FormatChecksum(Dictionary<string, string> headers)
    {
        if (ChecksumOf(headers) is not { } value)
            return "";

        var isComposite = value.Contains('-') || headers.GetValueOrDefault(ChecksumPrefix + "type") == "COMPOSITE";
        return $"{AlgorithmOf(headers)!.ToUpperInvariant()},{(isComposite ? "COMPOSITE" : "FULL_OBJECT")},{value}";
    }
}
