using System.Globalization;
using System.Text.Json;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>Checks a browser form upload against its signed POST policy.</summary>
internal static class FormPolicy
{
    /// <summary>The fields that need no policy condition.</summary>
    private static readonly string[] ExemptFields = ["policy", "signature", "awsaccesskeyid", "x-amz-signature"];

    private static readonly string[] DateForms = ["yyyy-MM-dd'T'HH:mm:ssK", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK"];

    /// <param name="fields">The form fields and the bucket, by lowercase name.</param>
    /// <returns>The allowed range of the file size, in bytes.</returns>
    public static (long Least, long Max) Check(
        string policy,
        IReadOnlyDictionary<string, string> fields,
        DateTimeOffset now
    )
    {
        var (expiration, conditions) = Parse(policy);
        var (least, max) = (0L, long.MaxValue);
        foreach (var range in conditions.Where(condition => condition[0] == "content-length-range"))
            (least, max) = (Math.Max(least, Size(range[1])), Math.Min(max, Size(range[2])));
        if (expiration <= now)
            throw S3Error.Denied("the policy has expired");

        var ofFields = conditions.FindAll(condition => condition[0] != "content-length-range");
        foreach (
            var (how, name, wanted) in ofFields.Select(condition => (condition[0], condition[1][1..], condition[2]))
        )
        {
            var value = fields.GetValueOrDefault(name, "");
            var values = name == "content-type" ? value.Split(',', StringSplitOptions.TrimEntries) : [value];
            if (how == "eq" ? value != wanted : !values.All(one => one.StartsWith(wanted, StringComparison.Ordinal)))
                throw S3Error.Denied($"the policy does not allow this {name}");
        }

        var unnamed = fields.Keys.Except([.. ExemptFields, .. ofFields.Select(condition => condition[1][1..])]);
        return unnamed.FirstOrDefault(name => !IsHarmless(name)) is { } extra
            ? throw S3Error.Denied($"the policy has no condition for the field {extra}")
            : (least, max);
    }

    private static bool IsHarmless(string field) =>
        field.StartsWith("x-ignore-", StringComparison.Ordinal)
        || field.StartsWith(ObjectChecksum.HeaderPrefix, StringComparison.Ordinal);

    private static S3Error Invalid(string why) => new(400, "InvalidPolicyDocument", $"the policy is not valid: {why}");

    private static long Size(string text) =>
        Digits.TryParse(text, out long size) ? size : throw Invalid($"'{text}' is not a valid size");

    /// <returns>The expiration, and each condition as an operator and two operands.</returns>
    private static (DateTimeOffset Expiration, List<string[]> Conditions) Parse(string policy)
    {
        try
        {
            using var json = JsonDocument.Parse(
                Convert.FromBase64String(policy),
                new JsonDocumentOptions { AllowTrailingCommas = true }
            );
            var end = json.RootElement.GetProperty("expiration").GetString() ?? "";
            return (
                DateTimeOffset.ParseExact(end, DateForms, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal),
                [.. json.RootElement.GetProperty("conditions").EnumerateArray().Select(ConditionOf)]
            );
        }
        catch (Exception bad)
            when (bad is JsonException or FormatException or KeyNotFoundException or InvalidOperationException)
        {
            throw Invalid("it must be base64-encoded JSON with an expiration and conditions");
        }
    }

    private static string[] ConditionOf(JsonElement condition)
    {
        string[] parts =
            condition.ValueKind == JsonValueKind.Object
                ?
                [
                    .. condition
                        .EnumerateObject()
                        .SelectMany(pair => new[] { "eq", $"${pair.Name}", pair.Value.ToString() }),
                ]
                : [.. condition.EnumerateArray().Select(text => text.ToString())];
        string[] read = parts is [var how, var name, var value]
            ? [how.ToLowerInvariant(), name.ToLowerInvariant(), value]
            : [];
        return read is ["content-length-range", _, _] or ["eq" or "starts-with", ['$', ..], _]
            ? read
            : throw Invalid($"{condition} is not a valid condition");
    }
}
