using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>An AWS version 4 signature. Any region is accepted.</summary>
/// <param name="Scope">The credential scope, <c>DAY/REGION/SERVICE/aws4_request</c>.</param>
internal sealed record SignatureV4(string KeyId, string Scope, string Time, string Value)
{
    public const string Algorithm = "AWS4-HMAC-SHA256",
        Unsigned = "UNSIGNED-PAYLOAD",
        DateForm = "yyyyMMdd'T'HHmmss'Z'";

    public const string PayloadHeader = "x-amz-content-sha256";

    private const int MaxSeconds = 7 * 86_400;

    /// <summary>The names of the signed headers, separated by semicolons.</summary>
    private string SignedHeaders { get; init; } = "";

    public static SignatureV4 OfHeader(S3Request request, string header, DateTimeOffset now, string service = "s3")
    {
        var fields = header[Algorithm.Length..]
            .Split(',', StringSplitOptions.TrimEntries)
            .Select(field => field.Split('=', 2))
            .ToList();
        if (request.Header(PayloadHeader) is null)
            throw S3Error.Request($"the header {PayloadHeader} is missing");
        return Create(Field("Credential"), Signer.TimeOf(request, now), Field("Signature"), service) with
        {
            SignedHeaders = Field("SignedHeaders"),
        };

        string Field(string name) =>
            fields.Find(field => field[0] == name) is [_, var value] ? value : throw Malformed($"{name} is missing");
    }

    public static SignatureV4 OfQuery(S3Request request, DateTimeOffset now)
    {
        if (
            Field("Algorithm") != Algorithm
            || Signer.ParseTime(Field("Date")) is not { } time
            || !long.TryParse(Field("Expires"), CultureInfo.InvariantCulture, out var seconds)
        )
            throw new S3Error(
                400,
                "AuthorizationQueryParametersError",
                "X-Amz-Algorithm, -Date or -Expires is not valid"
            );
        if (seconds is < 0 or > MaxSeconds)
            throw S3Error.Denied($"X-Amz-Expires must be between 0 and {MaxSeconds} seconds");
        if (now - time >= TimeSpan.FromSeconds(seconds) || time - now > Signer.Skew)
            throw S3Error.Denied(time > now ? "the request is not valid yet" : "Request has expired");
        return Create(Field("Credential"), time, Field("Signature")) with { SignedHeaders = Field("SignedHeaders") };

        string Field(string name) =>
            request.Query($"X-Amz-{name}")
            ?? throw new S3Error(400, "AuthorizationQueryParametersError", $"X-Amz-{name} is missing");
    }

    public static SignatureV4 Create(string credential, DateTimeOffset time, string value, string service = "s3")
    {
        var text = time.UtcDateTime.ToString(DateForm, CultureInfo.InvariantCulture);
        return
            credential.Split('/') is [var id, var day, _, var named, "aws4_request"]
            && named == service
            && day == text[..8]
            ? new(id, credential[(id.Length + 1)..], text, value)
            : throw Malformed(
                $"the credential must be KEY/DAY/REGION/{service}/aws4_request, with the day of the request"
            );
    }

    public static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    public static string Sign(byte[] key, string text) =>
        Convert.ToHexStringLower(Hmac.Sha256(key, Encoding.UTF8.GetBytes(text)));

    public byte[] KeyOf(string secret) =>
        Scope
            .Split('/')
            .Aggregate(Encoding.UTF8.GetBytes($"AWS4{secret}"), (key, part) =>
                Hmac.Sha256(key, Encoding.UTF8.GetBytes(part))
            );

    /// <summary>Verifies the signature. Rejects unsigned headers that a presigned URL's holder could abuse.</summary>
    public void Check(S3Request request, byte[] key)
    {
        var covered = SignedHeaders.Split(';');
        var added = request
            .Headers.Keys.Where(name => name == "host" || name.StartsWith("x-amz-", StringComparison.Ordinal))
            .Except([PayloadHeader, .. covered, .. request.HeadersOfQuery]);
        if (added.FirstOrDefault() is { } header)
            throw S3Error.Denied($"the header {header} is not signed");

        // AWS sorts the values of a repeated parameter, while MinIO's Go client signs them in the order sent.
        if (!Matches(sortsValues: true) && !Matches(sortsValues: false))
            throw S3Error.Mismatch();

        bool Matches(bool sortsValues)
        {
            var rest = CanonicalRequestAfterPath(request, covered, sortsValues);
            return IsOf(HttpUrl.Escape(request.Path), rest) || IsOf(request.RawPath, rest);
        }

        bool IsOf(string path, string rest) =>
            Signer.AreEqual(
                Value,
                Sign(key, $"{Algorithm}\n{Time}\n{Scope}\n{Hash($"{request.Method}\n{path}\n{rest}")}")
            );
    }

    private static S3Error Malformed(string why) =>
        new(400, "AuthorizationHeaderMalformed", $"the signature is not valid: {why}");

    private static string CollapseWhitespace(string value) =>
        string.Join(' ', value.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries));

    private string CanonicalRequestAfterPath(S3Request request, string[] covered, bool sortsValues)
    {
        var query = request
            .QueryParameters.Where(pair => pair.Name != "X-Amz-Signature")
            .Select(pair => (Name: Uri.EscapeDataString(pair.Name), Value: Uri.EscapeDataString(pair.Value ?? "")))
            .OrderBy(pair => pair.Name, StringComparer.Ordinal)
            .ThenBy(pair => sortsValues ? pair.Value : "", StringComparer.Ordinal)
            .Select(pair => $"{pair.Name}={pair.Value}");
        var headers = covered.Select(name => $"{name}:{CollapseWhitespace(request.Header(name) ?? "")}\n");
        var isPayloadSigned = !request.Has("X-Amz-Signature") || covered.Contains(PayloadHeader);
        var payload =
            isPayloadSigned || request.HeadersOfQuery.Contains(PayloadHeader)
                ? request.Header(PayloadHeader)
                : Unsigned;
        return $"{string.Join('&', query)}\n{string.Concat(headers)}\n{SignedHeaders}\n{payload}";
    }
}
