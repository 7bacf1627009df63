using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Eos.Host.Http;

/// <summary>An AWS version 2 signature, which boto3 and s3cmd use in presigned URLs.</summary>
/// <param name="Time">The value of the date line in the string to sign.</param>
internal sealed record SignatureV2(string KeyId, string Time, string Value)
{
    private const string Scheme = "AWS ";

    public static SignatureV2 OfHeader(S3Request request, string header, DateTimeOffset now)
    {
        if (
            !header.StartsWith(Scheme, StringComparison.Ordinal)
            || header[Scheme.Length..].Split(':') is not [var id, var value]
        )
            throw S3Error.Argument($"Authorization must be an {SignatureV4.Algorithm} or version 2 signature");
        Signer.TimeOf(request, now);
        return new(id, request.Header("x-amz-date") is null ? request.Header("date")! : "", value);
    }

    public static SignatureV2 OfQuery(S3Request request, DateTimeOffset now)
    {
        if (
            request.Query("AWSAccessKeyId") is not { } id
            || request.Query("Signature") is not { } value
            || !long.TryParse(request.Query("Expires"), CultureInfo.InvariantCulture, out var end)
        )
            throw S3Error.Denied("a presigned URL must have AWSAccessKeyId, Expires and Signature");
        return end > now.ToUnixTimeSeconds()
            ? new(id, request.Query("Expires")!, value)
            : throw S3Error.Denied("Request has expired");
    }

    public static string Sign(string secret, string text) =>
        Convert.ToBase64String(
            CryptographicOperations.HmacData(
                HashAlgorithmName.SHA1,
                Encoding.UTF8.GetBytes(secret),
                Encoding.UTF8.GetBytes(text)
            )
        );

    public void Check(S3Request request, string secret)
    {
        // Values are signed unescaped, so one value could swallow the next parameter.
        if (request.QueryParameters.Any(pair => IsCovered(pair.Name) && ContainsSignedParameter(pair.Value ?? "")))
            throw S3Error.Mismatch();
        var headers = request
            .Headers.Where(header => header.Key.StartsWith("x-amz-", StringComparison.Ordinal))
            .OrderBy(header => header.Key, StringComparer.Ordinal)
            .Select(header => $"{header.Key}:{header.Value.Trim()}\n");
        var parts = request
            .QueryParameters.Where(pair => IsCovered(pair.Name))
            .OrderBy(pair => pair.Name, StringComparer.Ordinal)
            .Select(
                (pair, index) => $"{(index == 0 ? '?' : '&')}{pair.Name}{(pair.Value is null ? "" : "=")}{pair.Value}"
            );
        var (md5, type) = (request.Header("content-md5"), request.Header("content-type"));
        var head = $"{request.Method}\n{md5}\n{type}\n{Time}\n{string.Concat(headers)}";
        var path = request.BucketOfHost is { } bucket ? $"/{bucket}{request.RawPath}" : request.RawPath;
        var query = string.Concat(parts);
        // A bucket request may be signed with a trailing slash that its URL lacks.
        if (!IsOf(path) && !(request.Key.Length == 0 && IsOf($"{path}/")))
            throw S3Error.Mismatch();

        bool IsOf(string resource) => Signer.AreEqual(Value, Sign(secret, head + resource + query));
    }

    private static bool ContainsSignedParameter(string value) =>
        value.Split('&').Skip(1).Any(pair => IsCovered(pair.Split('=')[0]));

    private static bool IsCovered(string name) =>
        S3Routes.Subresources.Contains(name)
        || name is "versionId" or "partNumber"
        || name.StartsWith("response-", StringComparison.Ordinal);
}
