using System.Text;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.AspNetCore.WebUtilities;

namespace Eos.Host.Http;

/// <summary>The parameters of a request to STS, from its query and its form. Performs no I/O.</summary>
internal sealed class StsRequest
{
    public const int MaxBodyBytes = 32 << 10;

    private const int MaxPolicyLength = 2048,
        MaxNameLength = 64,
        MinSeconds = 900,
        DefaultSeconds = 3600,
        MaxSeconds = 7 * 86_400;

    private readonly Dictionary<string, string> _parameters = new(StringComparer.OrdinalIgnoreCase);

    /// <exception cref="S3Error">A parameter occurs twice.</exception>
    public StsRequest(S3Request request, byte[] body)
    {
        var form =
            from field in QueryHelpers.ParseQuery(Encoding.UTF8.GetString(body))
            from value in field.Value
            select (Name: field.Key, Value: (string?)value);
        foreach (var (name, value) in request.QueryParameters.Concat(form))
        {
            if (!_parameters.TryAdd(name, value ?? ""))
                throw Invalid($"the parameter '{name}' occurs twice");
        }
    }

    public string Action => _parameters.GetValueOrDefault("Action", "");

    /// <summary>The last part of <c>RoleArn</c>, or empty. It can only choose among trust rules.</summary>
    public string RoleName => _parameters.GetValueOrDefault("RoleArn", "").Split('/')[^1];

    public string WebIdentityToken =>
        _parameters.GetValueOrDefault("WebIdentityToken", "").Trim() is { Length: > 0 } token
            ? token
            : throw new S3Error(400, "MissingParameter", "WebIdentityToken is missing");

    /// <summary>Checks for a request to STS or IAM, or for a browser's preflight of one.</summary>
    public static bool IsOne(S3Request request) =>
        request.Bucket.Length == 0
        && request.Method switch
        {
            "GET" => request.Has("Action"),
            "POST" => request.Has("Action")
                || request.Header("content-type")?.Split(';')[0] == "application/x-www-form-urlencoded",
            "OPTIONS" => request.Header("access-control-request-method") == "POST",
            _ => false,
        };

    /// <summary>Returns what the caller asks of the new session.</summary>
    /// <exception cref="S3Error">A parameter is not valid, or is an unsupported limit.</exception>
    public (string Name, long Seconds, string Policy) ReadSession()
    {
        if (_parameters.Keys.Any(name => name.StartsWith("PolicyArns.", StringComparison.OrdinalIgnoreCase)))
            throw Invalid("PolicyArns is not supported; send the policy itself as Policy");

        var name = _parameters.GetValueOrDefault("RoleSessionName") is { Length: > 0 } given ? given : "session";
        if (name.Length > MaxNameLength || !name.All(c => char.IsAsciiLetterOrDigit(c) || "_+=,.@-".Contains(c)))
            throw Invalid($"RoleSessionName must consist of up to {MaxNameLength} letters, digits and _+=,.@-");

        var duration = _parameters.GetValueOrDefault("DurationSeconds", $"{DefaultSeconds}");
        if (!Digits.TryParse(duration, out long seconds) || seconds is < MinSeconds or > MaxSeconds)
            throw Invalid($"DurationSeconds must be between {MinSeconds} and {MaxSeconds}, but is '{duration}'");

        var policy = _parameters.GetValueOrDefault("Policy");
        if (policy is not null && CredentialPolicy.Validate(policy, MaxPolicyLength) is { } malformed)
            throw new S3Error(400, "MalformedPolicyDocument", malformed.Text);
        return (name, seconds, policy ?? "");
    }

    private static S3Error Invalid(string why) => new(400, "ValidationError", why);
}
