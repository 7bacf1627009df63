using System.Text.Json;
using System.Text.Json.Nodes;
using Eos.Api;

namespace Eos.Identity;

/// <summary>Writes a key's bucket, prefix and direction as a policy in AWS's language.</summary>
internal static class ScopePolicy
{
    /// <summary>The actions that give others access. A key that is limited to a bucket has none of them.</summary>
    private static readonly string[] Sharing = ["*Acl", "*Policy", "PutBucketPublicAccessBlock"];

    private static readonly string[] Uploading = ["PutObject", "AbortMultipartUpload", "ListMultipartUploadParts"];

    /// <summary>CreateBucket, with which clients test for their bucket, and what its headers can imply.</summary>
    private static readonly string[] Creating =
    [
        "CreateBucket",
        "BypassGovernanceRetention",
        "PutObjectRetention",
        "PutObjectLegalHold",
    ];

    /// <summary>Returns the policy's JSON, or null if the scope has none of these limits.</summary>
    public static string? Of(KeyScope scope)
    {
        if (scope is { Bucket: "", IsReadOnly: false, IsWriteOnly: false })
            return null;

        // No bucket has a slash in its name, and in a resource the slash would start a prefix.
        JsonNode[] statements = scope.Bucket.Contains('/') ? [] : [.. StatementsOf(scope)];
        var policy = new JsonObject { ["Version"] = "2012-10-17", ["Statement"] = new JsonArray(statements) };
        return policy.ToJsonString(new JsonSerializerOptions { WriteIndented = true });
    }

    private static IEnumerable<JsonObject> StatementsOf(KeyScope scope)
    {
        var bucket = PolicyParser.ResourcePrefix + (scope.Bucket.Length > 0 ? PolicyPattern.Escape(scope.Bucket) : "*");
        var keys = $"{PolicyPattern.Escape(scope.Prefix)}*";
        var objects = $"{bucket}/{keys}";
        if (scope.IsWriteOnly)
        {
            yield return Allow("Action", Uploading, objects);
            yield return Allow("Action", ["GetBucketLocation"], bucket);
            yield return IfPrefix(Allow("Action", ["ListBucket"], bucket), "Null", "true"); // Only HeadBucket has none.
            yield break;
        }

        yield return Allow("Action", ["Get*", "List*"], objects);
        yield return Allow("Action", ["Get*"], bucket);
        yield return IfPrefix(Allow("Action", ["List*"], bucket), "StringLikeIfExists", keys);
        if (scope.IsReadOnly)
            yield break;

        yield return Allow("NotAction", Sharing, objects);
        yield return scope.Prefix.Length > 0
            ? Allow("Action", Creating, bucket)
            : Allow("NotAction", [.. Sharing, "DeleteBucket"], bucket);
    }

    private static JsonObject Allow(string field, string[] actions, string resource) =>
        new()
        {
            ["Effect"] = "Allow",
            [field] = new JsonArray([.. actions.Select(action => (JsonNode)$"s3:{action}")]),
            ["Resource"] = resource,
        };

    private static JsonObject IfPrefix(JsonObject statement, string test, string value)
    {
        statement["Condition"] = new JsonObject { [test] = new JsonObject { ["s3:prefix"] = value } };
        return statement;
    }
}
