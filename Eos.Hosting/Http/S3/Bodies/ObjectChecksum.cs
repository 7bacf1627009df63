using System.Xml.Linq;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>A checksum that S3 keeps with an object or a part.</summary>
/// <param name="Kind">As S3 names it: `CRC32`.</param>
/// <param name="Value">In base64; a composite one ends with `-PARTS`. Empty: it is not known yet.</param>
/// <param name="IsComposite">It is of the checksums of the parts, not of the bytes.</param>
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

    /// <summary>The value of its attribute.</summary>
    public string Text => $"{Kind},{Type},{Value}";

    public XElement Xml => new($"Checksum{Kind}", Value);

    private bool IsCrc => Kind.StartsWith("CRC", StringComparison.Ordinal);

    /// <summary>Null: there is none.</summary>
    public static ObjectChecksum? Parse(string? text) =>
        text?.Split(',') is [var kind, var type, var value]
        && Kinds.ContainsKey(kind)
        && value.All(c => c is > ' ' and <= '~')
            ? new(kind, value, type == Composite)
            : null;

    /// <summary>One of that kind, whose value is to come.</summary>
    public static ObjectChecksum Named(string kind) =>
        Kinds.ContainsKey(kind.ToUpperInvariant())
            ? new(kind.ToUpperInvariant(), "")
            : throw S3Error.NotImplemented($"the checksum {kind}");

    /// <summary>The one that some headers give; null: none.</summary>
    public static ObjectChecksum? In(IReadOnlyDictionary<string, string> headers) =>
        headers
            .Keys.Where(name =>
                name.StartsWith(HeaderPrefix, StringComparison.Ordinal)
                && name[HeaderPrefix.Length..] is not ("algorithm" or "type" or "mode")
            )
            .ToList() switch
        {
            [] => null,
            [var name] => Named(name[HeaderPrefix.Length..]) with { Value = headers[name] },
            _ => throw S3Error.Request("a request has one x-amz-checksum"),
        };

    /// <summary>What an upload in parts is to have; null: none.</summary>
    public static ObjectChecksum? ForParts(string? kind, string? type)
    {
        if (kind is null)
            return type is null ? null : throw S3Error.Request($"{TypeHeader} needs x-amz-checksum-algorithm");
        var sum = Named(kind);
        return type switch
        {
            null => sum with { IsComposite = sum.Algorithm != ChecksumStream.Crc64Nvme },
            Composite => sum with { IsComposite = true },
            Full when sum.IsCrc => sum,
            _ => throw S3Error.Request($"{sum.Kind} has no checksum of the type {type}"),
        };
    }

    /// <summary>The value for an object, from those of its parts.</summary>
    public ObjectChecksum Over(IReadOnlyList<(byte[] Sum, long Size)> parts)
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
