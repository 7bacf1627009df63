using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Eos.Host.Http;

/// <summary>Who has signed a request.</summary>
/// <param name="Seed">What the signatures of chunks build on; null: the signature is of version 2.</param>
internal sealed record Signer(AccessKey Key, SignatureV4? Seed)
{
    /// <summary>By how much the clock of a client may differ.</summary>
    public static readonly TimeSpan Skew = TimeSpan.FromMinutes(15);

    private static readonly string[] DateForms = ["r", SignatureV4.DateForm, "ddd, dd MMM yyyy HH:mm:ss zzz"];

    /// <summary>Null: the request is not signed.</summary>
    /// <exception cref="S3Error">The signature does not count.</exception>
    public static async ValueTask<Signer?> CheckAsync(
        S3Request request,
        DateTimeOffset now,
        Func<string, ValueTask<AccessKey>> find
    )
    {
        var header = request.Header("authorization");
        var isPresignedV4 = request.Has("X-Amz-Algorithm") || request.Has("X-Amz-Signature");
        var isPresignedV2 = request.Has("AWSAccessKeyId") || request.Has("Signature");
        if (header is not null && (isPresignedV4 || isPresignedV2))
            throw S3Error.Argument("a request is signed in its header or in its query, not in both");
        if (isPresignedV4 || header?.StartsWith(SignatureV4.Algorithm, StringComparison.Ordinal) == true)
        {
            var signature = header is null
                ? SignatureV4.OfQuery(request, now)
                : SignatureV4.OfHeader(request, header, now);
            var key = await find(signature.KeyId);
            signature.Check(request, key.For(signature));
            return new(key, signature);
        }

        if (header is null && !isPresignedV2)
            return null;
        var older = header is null ? SignatureV2.OfQuery(request, now) : SignatureV2.OfHeader(request, header, now);
        var owner = await find(older.KeyId);
        older.Check(request, owner.Secret);
        return new(owner, null);
    }

    /// <summary>In a time that tells nothing.</summary>
    public static bool AreEqual(string signature, string other) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(signature), Encoding.UTF8.GetBytes(other));

    /// <summary>When a request with a signature in its header says it was made, which must be about now.</summary>
    public static DateTimeOffset TimeOf(S3Request request, DateTimeOffset now)
    {
        var time = ParseTime(request.Header("x-amz-date") ?? request.Header("date"))
            ?? throw S3Error.Denied("a signed request has a valid x-amz-date or Date");
        return (time - now).Duration() <= Skew
            ? time
            : throw new S3Error(403, "RequestTimeTooSkewed", $"the time of the request is too far from {now:u}");
    }

    public static DateTimeOffset? ParseTime(string? text) =>
        DateTimeOffset.TryParseExact(
            text,
            DateForms,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? time
            : null;
}
