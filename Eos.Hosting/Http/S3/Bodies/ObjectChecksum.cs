using System.Xml.Linq;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>A checksum that S3 stores with an object or a part.</summary>
/// <param name="Kind">The S3 algorithm name, such as <c>CRC32</c>.</param>
/// <param name="Value">The base64 value, ending in <c>-PARTS</c> if composite; empty if not yet known.</param>
/// <param name="IsComposite">Whether it is computed over the parts' checksums instead of the data.</param>
internal sealed record ObjectChecksum(string Kind, string Value, bool IsComposite = false)
{
    public const string HeaderPrefix = "x-amz-checksum-",
        TypeHeader = "x-amz-checksum-type";

    private const string Composite = "COMPOSITE",
        Full = "FULL_OBJECT";

    private static readonly Dictionary<string, ChecksumType> Kinds = new()
    {
        ["CRC32"] = ChecksumType.Crc32,
        ["CRC32C"] = ChecksumType.Crc32C,
        ["CRC64NVME"] = ChecksumStream.Crc64Nvme,
        ["SHA1"] = ChecksumType.Sha1,
        ["SHA256"] = ChecksumType.Sha256,
        ["SHA512"] = ChecksumStream.Sha512,
        ["MD5"] = ChecksumType.Md5,
        ["XXHASH64"] = ChecksumType.XxHash64,
    };

    public ChecksumType Algorithm => Kinds[Kind];

    public string Header => HeaderPrefix + Kind.ToLowerInvariant();

    public string Type => IsComposite ? Composite : Full;

    /// <summary>The checksum in the form stored in the file attribute.</summary>
    public string Text => $"{Kind},{Type},{Value}";

    public XElement Xml => new($"Checksum{Kind}", Value);

    private bool IsCrc => Kind.StartsWith("CRC", StringComparison.Ordinal);

    /// <summary>Parses a stored checksum. Returns null if it is missing or invalid.</summary>
    public static ObjectChecksum? Parse(string? text) =>
        text?.Split(',') is [var kind, var type, var value]
        && Kinds.ContainsKey(kind)
        && value.All(c => c is > ' ' and <= '~')
            ? new(kind, value, type == Composite)
            : null;

    /// <summary>Creates a checksum of the given algorithm with no value yet.</summary>
    public static ObjectChecksum ForAlgorithm(string kind) =>
        Kinds.ContainsKey(kind.ToUpperInvariant())
            ? new(kind.ToUpperInvariant(), "")
            : throw S3Error.NotImplemented($"the checksum {kind}");

    /// <summary>Returns the checksum in the given headers, or null if there is none.</summary>
    public static ObjectChecksum? FromHeaders(IReadOnlyDictionary<string, string> headers) =>
        headers
            .Keys.Where(name =>
                name.StartsWith(HeaderPrefix, StringComparison.Ordinal)
                && name[HeaderPrefix.Length..] is not ("algorithm" or "type" or "mode")
            )
            .ToList() switch
        {
            [] => null,
            [var name] => ForAlgorithm(name[HeaderPrefix.Length..]) with { Value = headers[name] },
            _ => throw S3Error.Request("a request may have only one x-amz-checksum header"),
        };

    /// <summary>Returns the checksum requested for a multipart upload, or null if there is none.</summary>
    public static ObjectChecksum? ForParts(string? kind, string? type)
    {
        if (kind is null)
            return type is null ? null : throw S3Error.Request($"{TypeHeader} needs x-amz-checksum-algorithm");
        var sum = ForAlgorithm(kind);
        return type switch
        {
            null => sum with { IsComposite = sum.Algorithm != ChecksumStream.Crc64Nvme },
            Composite => sum with { IsComposite = true },
            Full when sum.IsCrc => sum,
            _ => throw S3Error.Request($"{sum.Kind} does not support the checksum type {type}"),
        };
    }

    /// <summary>Computes an object's checksum from the checksums of its parts.</summary>
    public ObjectChecksum Combine(IReadOnlyList<(byte[] Sum, long Size)> parts)
    {
        if (IsComposite)
        {
            var all = ChecksumStream.Compute(Algorithm, [.. parts.SelectMany(part => part.Sum)]);
            return this with { Value = $"{Base64(all)}-{parts.Count}" };
        }

        var joiner = new ChecksumJoiner(Algorithm);
        var whole = parts.Aggregate(0ul, (sum, part) =>
            joiner.Join(sum, part.Sum.Aggregate(0ul, (number, next) => number << 8 | next), part.Size)
        );
        return this with { Value = Base64(ChecksumStream.FromNumber(Algorithm, whole)) };
    }

    public void AddTo(S3Call call)
    {
        call.SetHeader(Header, Value);
        call.SetHeader(TypeHeader, Type);
    }

    private static string Base64(Checksum sum) => Convert.ToBase64String(Convert.FromHexString(sum.Hex));
}
