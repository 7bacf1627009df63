using Eos.Api;
using Eos.Identity;

namespace Eos.Namespace;

/// <summary>
/// Applies the policy of a key or session. It can only reject a request; one that passes still needs the permissions
/// of the credential's owner.
/// </summary>
internal static class CredentialPolicyRules
{
    private const string PrefixKey = "s3:prefix",
        ListBuckets = "ListAllMyBuckets";

    /// <inheritdoc cref="Authorization.FindCredentialDenial"/>
    public static string? FindDenial(CredentialPolicy limit, PolicyCaller caller, string bucket, PolicyRequest request)
    {
        var policy = limit.Policy;
        var resource = request.Key is null ? bucket : $"{bucket}/{request.Key}";
        var decision = request.Actions[0] switch
        {
            "DeleteObjects" => DecideBatch(policy, caller, request with { Key = $"{bucket}/", IsTree = true }),
            _ => Decide(policy, caller, request with { Key = resource }),
        };

        // Without an Allow, ListBuckets shows the buckets that the policy names.
        if (decision is { Effect: PolicyEffect.Allow } or { Effect: PolicyEffect.None, Action: ListBuckets })
            return null;

        var what = $"s3:{decision.Action} on {PolicyParser.ResourcePrefix}{(resource.Length > 0 ? resource : "*")}";
        if (request.Context.TryGetValue(PrefixKey, out var prefix))
            what += $" with the prefix '{prefix}'";
        return decision.Denial is { } denial
            ? $"{limit.Name} denies {what} in {policy.NameOf(denial)}"
            : $"{limit.Name} does not allow {what}";
    }

    /// <inheritdoc cref="Authorization.ShowsBucket"/>
    public static bool ShowsBucket(CredentialPolicy limit, PolicyCaller caller, string bucket, PolicyRequest listing) =>
        limit.Policy.Evaluate(caller, listing with { Key = "" }) == PolicyEffect.Allow
        || MayAllow(limit.Policy, caller, listing with { Key = bucket }, "ListBucket", "GetBucketLocation");

    /// <summary>Rejects a batch in which no deletion can be allowed. Each of its keys is checked later.</summary>
    private static PolicyDecision DecideBatch(BucketPolicy policy, PolicyCaller caller, PolicyRequest tree) =>
        MayAllow(policy, caller, tree, "DeleteObject", "DeleteObjectVersion")
            ? new(PolicyEffect.Allow, "", null)
            : new(PolicyEffect.None, "DeleteObject", null);

    private static bool MayAllow(
        BucketPolicy policy,
        PolicyCaller caller,
        PolicyRequest request,
        params string[] actions
    ) => policy.Statements.Any(one => one.Allows && actions.Any(one.Names) && one.Covers(caller.AddTo(request)));

    /// <summary>What a policy denies or leaves out by a negation, it also keeps closed in snapshots.</summary>
    private static PolicyDecision Decide(BucketPolicy policy, PolicyCaller caller, PolicyRequest request)
    {
        if (BucketAccessRules.LiveRequestOf(request) is { } live)
        {
            var decision = policy.Decide(caller, live);
            var hasExceptions = policy.Statements.Any(one =>
                one.Allows && (one.Resources.IsNegated || one.Conditions.Any(test => test.IsNegated))
            );
            if (decision.Effect == PolicyEffect.Deny || (decision.Effect == PolicyEffect.None && hasExceptions))
                return decision;
        }

        return policy.Decide(caller, request);
    }
}
