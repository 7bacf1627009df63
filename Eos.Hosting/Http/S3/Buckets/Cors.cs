using System.Xml.Linq;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>Applies a bucket's CORS rules and <c>eos.s3.cors-origins</c>, which admit pages of other origins.</summary>
internal static class Cors
{
    public const string Key = ObjectAttributes.User + "cors",
        Root = "CORSConfiguration";

    private const int MaxRules = 100;

    public static bool IsHeader(string name) =>
        name == "Vary" || name.StartsWith("Access-Control-", StringComparison.Ordinal);

    /// <summary>Validates a CORS configuration and returns the attribute value to store.</summary>
    public static string Check(XElement body)
    {
        var rules = body.Elements("CORSRule").ToList();
        if (
            rules.Count is 0 or > MaxRules
            || rules.Exists(rule => !All(rule, "AllowedMethod").Any() || !All(rule, "AllowedOrigin").Any())
        )
            throw S3Error.Malformed(
                $"there must be 1 to {MaxRules} rules, each with an AllowedMethod and an AllowedOrigin"
            );
        if (
            rules
                .SelectMany(rule => All(rule, "AllowedMethod"))
                .FirstOrDefault(method => method is not ("GET" or "PUT" or "HEAD" or "POST" or "DELETE")) is
            { } wrong
        )
            throw S3Error.Request($"'{wrong}' is not a valid S3 method");
        return rules.Elements().Any(part => part.Value.Count(c => c == '*') > 1)
            ? throw S3Error.Request("a pattern may have at most one *")
            : BucketSettings.TextOf(body);
    }

    public static void AnswerPreflight(S3Call call)
    {
        var request = call.Request;
        if (request.Header("origin") is null || request.Header("access-control-request-method") is null)
            throw new S3Error(400, "BadRequest", "OPTIONS needs Origin and Access-Control-Request-Method");
        if (AddHeaders(call))
            return;
        throw call.RequestedBucket is null
            ? Bucket.Missing()
            : new S3Error(403, "AccessForbidden", "no CORS rule allows this request");
    }

    /// <summary>Adds the CORS response headers and returns whether a rule allows the request.</summary>
    public static bool AddHeaders(S3Call call)
    {
        var request = call.Request;
        var (text, trusted) = (call.RequestedBucket?[Key], call.Dependencies.Settings.CorsOrigins);
        if (text is null && trusted.IsEmpty)
            return false;
        call.SetHeader("Vary", "Origin, Access-Control-Request-Headers, Access-Control-Request-Method");
        if (request.Header("origin") is not { } origin)
            return false;
        var method = request.Header("access-control-request-method") ?? request.Method;
        var asked = (request.Header("access-control-request-headers") ?? "").Split(
            ',',
            StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries
        );
        var rule = (text is null ? [] : Rules(text)).FirstOrDefault(rule =>
            All(rule, "AllowedMethod").Contains(method)
            && Matches(rule, "AllowedOrigin", origin)
            && asked.All(header => Matches(rule, "AllowedHeader", header))
        );
        if (rule is null)
        {
            if (!trusted.Contains(origin))
                return false;

            Set("Allow-Origin", [origin]);
            Set("Allow-Methods", [method]);
            Set("Allow-Headers", asked);
            Set("Expose-Headers", ["*"]);
            return true;
        }

        var isForAll = All(rule, "AllowedOrigin").Contains("*");
        Set("Allow-Origin", [isForAll ? "*" : origin]);
        Set("Allow-Credentials", isForAll ? [] : ["true"]);
        Set("Allow-Methods", All(rule, "AllowedMethod"));
        Set("Allow-Headers", asked);
        Set("Expose-Headers", All(rule, "ExposeHeader"));
        Set("Max-Age", All(rule, "MaxAgeSeconds"));
        return true;

        void Set(string name, IEnumerable<string> values) =>
            call.SetHeader(
                $"Access-Control-{name}",
                values.Any() ? ObjectHeaders.Encode(string.Join(", ", values)) : null
            );
    }

    /// <summary>Parses the stored rules. A corrupt attribute allows nothing.</summary>
    private static IEnumerable<XElement> Rules(string text)
    {
        try
        {
            return S3Xml.Parse(text, Root).Elements("CORSRule");
        }
        catch (EosException)
        {
            return [];
        }
    }

    private static IEnumerable<string> All(XElement rule, string name) =>
        rule.Elements(name).Select(one => one.Value.Trim());

    private static bool Matches(XElement rule, string name, string text) =>
        All(rule, name)
            .Any(pattern =>
                pattern.Split('*', 2) is [var start, var end]
                    ? text.Length >= start.Length + end.Length
                        && text.StartsWith(start, StringComparison.OrdinalIgnoreCase)
                        && text.EndsWith(end, StringComparison.OrdinalIgnoreCase)
                    : text.Equals(pattern, StringComparison.OrdinalIgnoreCase)
            );
}
