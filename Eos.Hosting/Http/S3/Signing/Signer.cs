using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Eos.Host.Http;

/// <summary>The authenticated signer of a request.</summary>
/// <param name="Seed">The seed for chunk signatures, or null for a version 2 signature.</param>
internal sealed record Signer(AccessKey Key, SignatureV4? Seed)
{
    /// <summary>The max allowed difference between the client's and the server's clock.</summary>
    public static readonly TimeSpan Skew = TimeSpan.FromMinutes(15);

    private static readonly string[] DateForms = ["r", SignatureV4.DateForm, "ddd, dd MMM yyyy HH:mm:ss zzz"];

    /// <summary>Verifies a request's signature. Returns null if the request is not signed.</summary>
    /// <exception cref="S3Error">The signature is not valid.</exception>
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
            throw S3Error.Argument("a request must be signed in either its header or its query, not both");
        if (isPresignedV4 || header?.StartsWith(SignatureV4.Algorithm, StringComparison.Ordinal) == true)
        {
            var signature = header is null
                ? SignatureV4.OfQuery(request, now)
                : SignatureV4.OfHeader(request, header, now);
            var key = await find(signature.KeyId);
            signature.Check(request, key.GetSigningKey(signature));
            return new(key, signature);
        }

        if (header is null && !isPresignedV2)
            return null;
        var older = header is null ? SignatureV2.OfQuery(request, now) : SignatureV2.OfHeader(request, header, now);
        var owner = await find(older.KeyId);
        older.Check(request, owner.Secret);
        return new(owner, null);
    }

    /// <summary>Compares two signatures in constant time.</summary>
    public static bool AreEqual(string signature, string other) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(signature), Encoding.UTF8.GetBytes(other));

    /// <summary>Returns the timestamp of a header-signed request, and checks that it is close to now.</summary>
    public static DateTimeOffset TimeOf(S3Request request, DateTimeOffset now)
    {
        var time = ParseTime(request.Header("x-amz-date") ?? request.Header("date"))
            ?? throw S3Error.Denied("a signed request must have a valid x-amz-date or Date");
        return (time - now).Duration() <= Skew
            ? time
            : throw new S3Error(
                403,
                "RequestTimeTooSkewed",
                $"the request time differs too much from the server time {now:u}"
            );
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
