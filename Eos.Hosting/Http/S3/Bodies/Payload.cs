using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>The declared length, size limits and checksums that a request body must match.</summary>
internal sealed record PayloadOptions
{
    /// <summary>The declared length in bytes, or null if unknown.</summary>
    public long? Length { get; init; }

    public long MinBytes { get; init; }

    public long MaxBytes { get; init; } = long.MaxValue;

    public byte[]? Md5 { get; init; }

    /// <summary>The SHA-256 hash that the signature covers.</summary>
    public byte[]? Sha256 { get; init; }

    /// <summary>The checksum to compute. It is also verified if it has a value.</summary>
    public ObjectChecksum? Checksum { get; init; }

    /// <summary>Whether the checksum value arrives in a trailer after the data.</summary>
    public bool HasTrailer { get; init; }

    public IReadOnlyDictionary<string, string>? Trailers { get; init; }

    /// <param name="hasOwnChecksum">False if a checksum in the headers does not describe the body.</param>
    public static PayloadOptions Of(IReadOnlyDictionary<string, string> headers, bool hasOwnChecksum = true)
    {
        var md5 = new byte[16];
        var hasMd5 = headers.TryGetValue("content-md5", out var text);
        if (hasMd5 && !(Convert.TryFromBase64String(text!, md5, out var length) && length == md5.Length))
            throw new S3Error(400, "InvalidDigest", "Content-MD5 must be 16 bytes in base64");
        var terms = new PayloadOptions { Md5 = hasMd5 ? md5 : null };
        if (!hasOwnChecksum)
            return terms;
        if (headers.TryGetValue("x-amz-trailer", out var trailer))
        {
            var kind = trailer.Trim().Replace(ObjectChecksum.HeaderPrefix, "", StringComparison.OrdinalIgnoreCase);
            return terms with { Checksum = ObjectChecksum.ForAlgorithm(kind), HasTrailer = true };
        }

        var named = headers.GetValueOrDefault("x-amz-sdk-checksum-algorithm")
            ?? headers.GetValueOrDefault("x-amz-checksum-algorithm");
        return terms with
        {
            Checksum = ObjectChecksum.FromHeaders(headers)
                ?? (named is null ? null : ObjectChecksum.ForAlgorithm(named)),
        };
    }
}

/// <summary>
/// Computes checksums of a body while it is read. The last bytes are returned only after the length and checksums are
/// verified, so invalid data is never stored.
/// </summary>
internal sealed class Payload(Stream source, PayloadOptions options) : ForwardStream
{
    private readonly Dictionary<ChecksumType, ChecksumStream> _sums = new[]
    {
        ChecksumType.Md5,
        options.Checksum?.Algorithm,
        options.Sha256 is null ? null : ChecksumType.Sha256,
    }
        .OfType<ChecksumType>()
        .Distinct()
        .ToDictionary(type => type, ChecksumStream.Create);

    private long _count;
    private S3Error? _failure;

    public long? DeclaredLength => options.Length;

    /// <summary>The MD5 of the body in hexadecimal, or null until the body has ended.</summary>
    public string? Md5 { get; private set; }

    /// <summary>The computed checksum, available after the body has ended.</summary>
    public ObjectChecksum? Checksum { get; private set; }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (Md5 is not null)
            return 0;
        try
        {
            return _failure is null ? await ReadCheckedAsync(buffer, cancellationToken) : throw _failure;
        }
        catch (S3Error failure)
        {
            _failure = failure;
            throw;
        }
    }

    protected override void Dispose(bool disposing)
    {
        foreach (var sum in _sums.Values)
            sum.Dispose();
        if (source is AwsChunks)
            source.Dispose();
        base.Dispose(disposing);
    }

    private static S3Error BadDigest(string what) =>
        new(400, "BadDigest", $"the body does not match the declared {what}");

    private async ValueTask<int> ReadCheckedAsync(Memory<byte> buffer, CancellationToken cancel)
    {
        var read = options.Length > options.MaxBytes ? 0 : await source.ReadAsync(buffer, cancel);
        _count += read;
        if (_count > options.MaxBytes || options.Length > options.MaxBytes)
            throw new S3Error(400, "EntityTooLarge", $"the body has more than {options.MaxBytes} bytes");
        if (
            _count > options.Length
            || (read > 0 && _count == options.Length && await source.ReadAsync(new byte[1], cancel) > 0)
        )
            throw S3Error.Incomplete($"the body has more than the declared {options.Length} bytes");
        foreach (var sum in _sums.Values)
            sum.Append(buffer.Span[..read]);
        if (read == 0 || _count == options.Length)
            Verify();
        return read;
    }

    private void Verify()
    {
        if (_count < options.Length)
            throw S3Error.Incomplete($"expected {options.Length} bytes, but received {_count}");
        if (_count < options.MinBytes)
            throw new S3Error(400, "EntityTooSmall", $"the body has fewer than {options.MinBytes} bytes");
        var values = _sums.ToDictionary(one => one.Key, one => one.Value.Finish());
        if (options.Sha256?.SequenceEqual(values[ChecksumType.Sha256]) == false)
            throw new S3Error(400, "XAmzContentSHA256Mismatch", "the body does not match the signed hash");
        if (options.Md5?.SequenceEqual(values[ChecksumType.Md5]) == false)
            throw BadDigest("MD5");
        if (options.Checksum is { } wanted)
        {
            Checksum = new(wanted.Kind, Convert.ToBase64String(values[wanted.Algorithm]));
            var said = options.HasTrailer ? options.Trailers?.GetValueOrDefault(wanted.Header) : wanted.Value;
            if (said != Checksum.Value && (options.HasTrailer || said != ""))
                throw said is null
                    ? new S3Error(400, "MalformedTrailerError", $"the trailer {wanted.Header} is missing")
                    : BadDigest(wanted.Kind);
        }

        Md5 = Convert.ToHexStringLower(values[ChecksumType.Md5]);
    }
}
