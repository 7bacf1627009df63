using System.Text.Json.Nodes;
using Eos.Api;

namespace Eos.Cli.Sync;

/// <summary>
/// Tells apart the statements of a bucket's policy that give imported users access. They do not come from the source's
/// policy, so the import of the bucket neither compares nor replaces them.
/// </summary>
internal static class UserStatements
{
    public const string SidPrefix = "Imported";

    public static bool IsSid(string sid) => sid.StartsWith(SidPrefix, StringComparison.Ordinal);

    /// <summary>Returns a bucket's record as if its policy had none of these statements.</summary>
    public static DirectoryRecord Without(DirectoryRecord bucket)
    {
        if (BucketPolicy.Of(bucket)?.Statements.Any(one => IsSid(one.Sid)) != true)
            return bucket;

        var others = StatementsOf(bucket.Attributes[BucketPolicy.Key]).Where(one => !IsSid($"{one["Sid"]}")).ToList();
        var attributes = bucket.Attributes.Remove(BucketPolicy.Key);
        return bucket with
        {
            Attributes =
                others.Count == 0 ? attributes : attributes.Add(BucketPolicy.Key, BucketAccessMap.PolicyOf(others)),
        };
    }

    /// <summary>Adds those that a bucket has to its new policy, which is empty if it is to have none.</summary>
    public static string AddTo(string policy, DirectoryRecord bucket)
    {
        if (BucketPolicy.Of(bucket)?.Statements.Any(one => IsSid(one.Sid)) != true)
            return policy;

        var kept = StatementsOf(bucket.Attributes[BucketPolicy.Key]).Where(one => IsSid($"{one["Sid"]}"));
        return BucketAccessMap.PolicyOf([.. policy.Length == 0 ? [] : StatementsOf(policy), .. kept]);
    }

    public static IEnumerable<JsonObject> Of(DirectoryRecord bucket) =>
        AllOf(bucket).Where(one => IsSid($"{one["Sid"]}"));

    /// <summary>Returns a bucket's policy with other statements of this kind, or an empty string for none.</summary>
    public static string Replace(DirectoryRecord bucket, IEnumerable<JsonObject> statements)
    {
        List<JsonObject> all = [.. AllOf(bucket).Where(one => !IsSid($"{one["Sid"]}")), .. statements];
        return all.Count == 0 ? "" : BucketAccessMap.PolicyOf(all);
    }

    private static IEnumerable<JsonObject> AllOf(DirectoryRecord bucket) =>
        BucketPolicy.Of(bucket) is null ? [] : StatementsOf(bucket.Attributes[BucketPolicy.Key]);

    private static IEnumerable<JsonObject> StatementsOf(string policy) =>
        BucketAccessMap.ItemsOf(JsonNode.Parse(policy.TrimStart('\uFEFF'))!["Statement"]).OfType<JsonObject>();
}
