namespace Eos.Api;

/// <summary>
/// Finds the buckets that are open to callers without credentials. While other anonymous access is off, only a bucket's
/// own policy or ACL can open it, so that the switch can list all that it publishes without a walk of the objects.
/// </summary>
internal static class PublicBuckets
{
    public const string Switch = "eos s3 public on";

    private const string UserVariable = "${aws:user";

    /// <summary>Checks whether the policy or the ACL allows something to anonymous callers from some address.</summary>
    public static bool AdmitsAnonymous(DirectoryRecord bucket) =>
        HasPublicGrant(bucket) || AnonymousStatementsOf(bucket).Any();

    /// <summary>Checks whether a change of attributes opens a bucket to anonymous callers from everywhere.</summary>
    /// <param name="set">The keys that the change sets.</param>
    public static bool IsPublishing(DirectoryRecord before, DirectoryRecord after, IEnumerable<string> set) =>
        (HasPublicGrant(after) && (!HasPublicGrant(before) || set.Contains(GrantRules.BucketKey)))
        || (HasPublicPolicy(after) && (!HasPublicPolicy(before) || set.Contains(BucketPolicy.Key)));

    private static bool HasPublicGrant(DirectoryRecord bucket) =>
        bucket.Attributes.TryGetValue(GrantRules.BucketKey, out var text)
        && GrantRules.Parse(text).Any(one => one.Grantee == GrantRules.Everybody)
        && !bucket.Has(PublicAccessBlock.IgnorePublicAcls);

    private static bool HasPublicPolicy(DirectoryRecord bucket) =>
        AnonymousStatementsOf(bucket).Any(one => !one.Conditions.Any(test => test.RestrictsCallers));

    private static IEnumerable<PolicyStatement> AnonymousStatementsOf(DirectoryRecord bucket) =>
        BucketPolicy.Of(bucket) is { } policy
        && !(policy.IsPublic && bucket.Has(PublicAccessBlock.RestrictPublicBuckets))
            ? policy.Statements.Where(one => one.Allows && one.Principals.Values.Contains("*") && !NeedsUser(one))
            : [];

    private static bool NeedsUser(PolicyStatement statement) =>
        (!statement.Resources.IsNegated && statement.Resources.Values.All(HasUserVariable))
        || statement.Conditions.Any(test =>
            test is { RestrictsCallers: true, Key: not PolicyCondition.SourceIp } || test.Values.All(HasUserVariable)
        );

    private static bool HasUserVariable(string text) => text.Contains(UserVariable, StringComparison.OrdinalIgnoreCase);
}
