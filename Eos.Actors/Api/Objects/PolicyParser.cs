using System.Collections.Immutable;
using System.Text.Json;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// Parses a policy. Unknown fields are errors: an ignored condition could expose a bucket. Stored policies
/// must remain parsable, so new restrictions belong in <c>PolicyValidator</c>.
/// </summary>
internal static class PolicyParser
{
    public const string ResourcePrefix = "arn:aws:s3:::";

    private const string PrincipalPrefix = "arn:aws:iam::",
        KmsResourcePrefix = "arn:aws:kms:";

    private static readonly PolicyList Nothing = new([], IsNegated: false);

    private static readonly string[] StatementFields =
    [
        "Sid",
        "Effect",
        "Principal",
        "NotPrincipal",
        "Action",
        "NotAction",
        "Resource",
        "NotResource",
        "Condition",
    ];

    /// <param name="bucket">The bucket name that all resources must match, or null if already checked.</param>
    /// <exception cref="EosException">EINVAL if the policy is invalid.</exception>
    public static BucketPolicy Parse(string json, string? bucket) =>
        ParseStatements(json, fields =>
            StatementOf(fields, text => [ActionOf(text)], text => ResourcesOf(text, bucket))
        );

    /// <summary>Parses the policy of a key or session, which has no principals and may name several buckets.</summary>
    /// <exception cref="EosException">EINVAL if the policy is invalid.</exception>
    public static BucketPolicy ParseForCredential(string json) => ParseStatements(json, CredentialStatementOf);

    public static EosException Malformed(string why) => new(Errno.Invalid, $"policy: {why}");

    private static BucketPolicy ParseStatements(
        string json,
        Func<Dictionary<string, JsonElement>, PolicyStatement> statementOf
    )
    {
        try
        {
            using var document = JsonDocument.Parse(
                json.TrimStart('\uFEFF'),
                new() { AllowDuplicateProperties = false }
            );
            var root = Fields(document.RootElement, "Version", "Id", "Statement");
            if (root.TryGetValue("Version", out var version) && $"{version}" is not ("2012-10-17" or "2008-10-17"))
                throw Malformed("Version must be 2012-10-17 or 2008-10-17");
            return root.TryGetValue("Statement", out var statements)
                ? new([.. Items(statements).Select(one => statementOf(Fields(one, StatementFields)))])
                : throw Malformed("Statement is missing");
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw Malformed(ErrorText.Of(error));
        }
    }

    /// <remarks>Eos has no key management service, so an Allow of its actions grants nothing.</remarks>
    private static PolicyStatement CredentialStatementOf(Dictionary<string, JsonElement> fields)
    {
        if (fields.Keys.FirstOrDefault(name => name is "Principal" or "NotPrincipal") is { } principal)
            throw Malformed($"the field '{principal}' is not supported in the policy of a key or session");
        fields["Principal"] = JsonElement.Parse("\"*\"");

        ImmutableArray<string> allowed =
            $"{fields.GetValueOrDefault("Effect")}" == "Allow" && fields.TryGetValue("Action", out var actions)
                ? ReadStrings(actions)
                : [];
        var hasKms = allowed.Any(IsKms);
        if (hasKms && allowed.All(IsKms))
            return new(Allows: true, Nothing, Nothing, Nothing, []);
        return StatementOf(
            fields,
            text => hasKms && IsKms(text) ? [] : [ActionOf(text)],
            text => hasKms && text.StartsWith(KmsResourcePrefix, StringComparison.Ordinal) ? [] : [FullResourceOf(text)]
        );

        static bool IsKms(string action) => action.StartsWith("kms:", StringComparison.OrdinalIgnoreCase);
    }

    private static PolicyStatement StatementOf(
        Dictionary<string, JsonElement> fields,
        Func<string, IEnumerable<string>> actionsOf,
        Func<string, IEnumerable<string>> resourcesOf
    )
    {
        var effect = fields.TryGetValue("Effect", out var given) ? $"{given}" : "";
        if (effect is not ("Allow" or "Deny"))
            throw Malformed("Effect must be Allow or Deny");
        var principals = List("Principal", PrincipalsOf);
        if (effect == "Allow" && principals.IsNegated)
            throw Malformed("NotPrincipal is allowed only with Deny");
        var conditions = fields.TryGetValue("Condition", out var tests)
            ? tests
                .EnumerateObject()
                .SelectMany(
                    test => test.Value.EnumerateObject(),
                    (test, key) =>
                        PolicyCondition.Parse(test.Name, key.Name, ReadStrings(key.Value)) with
                        {
                            IsOfDeny = effect == "Deny",
                        }
                )
            : [];
        return new(
            effect == "Allow",
            principals,
            List("Action", value => ReadStrings(value).SelectMany(actionsOf)),
            List("Resource", value => ReadStrings(value).SelectMany(resourcesOf)),
            [.. conditions]
        )
        {
            Sid = fields.TryGetValue("Sid", out var sid) ? $"{sid}" : "",
        };

        PolicyList List(string name, Func<JsonElement, IEnumerable<string>> read) =>
            fields.ContainsKey(name) != fields.TryGetValue($"Not{name}", out var negated)
                ? new([.. read(fields.GetValueOrDefault(name, negated))], !fields.ContainsKey(name))
                : throw Malformed($"a statement must have exactly one of {name} and Not{name}");
    }

    private static string ActionOf(string text) =>
        text == "*" || text.StartsWith("s3:", StringComparison.OrdinalIgnoreCase)
            ? text
            : throw Malformed($"'{text}' is not an S3 action");

    private static IEnumerable<string> PrincipalsOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.Object
            ? Fields(value, "AWS", "CanonicalUser").Values.SelectMany(names => ReadStrings(names)).Select(PrincipalOf)
            :
            [
                $"{value}" == "*"
                    ? "*"
                    : throw Malformed("a principal must be \"*\" or an object with AWS or CanonicalUser"),
            ];

    private static string PrincipalOf(string text)
    {
        if (!text.StartsWith("arn:", StringComparison.Ordinal))
            return text == "*" ? text : $"user/{text}";
        return (
            text.StartsWith(PrincipalPrefix, StringComparison.Ordinal)
                ? text[PrincipalPrefix.Length..].Split(':', 2)
                : []
        ) switch
        {
            [{ Length: > 0 } account, "root"] => $"account/{account}",
            [_, var name] when name.Split('/') is ["user" or "group", { Length: > 0 }] => name,
            _ => throw Malformed($"'{text}' is not a valid principal; use a form such as {PrincipalPrefix}:user/NAME"),
        };
    }

    private static IEnumerable<string> ResourcesOf(string text, string? bucket)
    {
        var parts =
            text == "*" ? ["*"]
            : text.StartsWith(ResourcePrefix, StringComparison.Ordinal) ? text[ResourcePrefix.Length..].Split('/', 2)
            : [""];
        if (parts[0].Length == 0 || (bucket is not null && !PolicyPattern.IsMatch(parts[0], bucket)))
            throw Malformed(
                $"'{text}' is not a resource of this bucket; use a form such as {ResourcePrefix}{bucket}/*"
            );
        return parts is [_, var keys] ? [$"/{keys}"]
            : parts[0].EndsWith('*') ? ["", "/*"]
            : [""];
    }

    private static string FullResourceOf(string text)
    {
        var name = text.StartsWith(ResourcePrefix, StringComparison.Ordinal) ? text[ResourcePrefix.Length..] : "";
        if (text == "*")
            return "/*";
        return name is [not '/', ..]
            ? $"/{name}"
            : throw Malformed($"'{text}' is not an S3 resource; use a form such as {ResourcePrefix}BUCKET/*");
    }

    private static Dictionary<string, JsonElement> Fields(JsonElement element, params string[] known)
    {
        var fields = element.EnumerateObject().ToDictionary(field => field.Name, field => field.Value);
        return fields.Keys.Except(known).FirstOrDefault() is { } unknown
            ? throw Malformed($"the field '{unknown}' is not supported")
            : fields;
    }

    private static IEnumerable<JsonElement> Items(JsonElement value) =>
        value.ValueKind == JsonValueKind.Array ? value.EnumerateArray() : [value];

    private static ImmutableArray<string> ReadStrings(JsonElement value) =>
        Items(value).ToList() is [_, ..] items
        && items.All(item =>
            item.ValueKind is JsonValueKind.String or JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False
        )
            ? [.. items.Select(item => $"{item}")]
            : throw Malformed("a value must be a string or a non-empty list of strings");
}
