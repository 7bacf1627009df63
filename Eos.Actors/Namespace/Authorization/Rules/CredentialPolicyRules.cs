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

        if (request.Actions[0] == "DeleteObjects")
            resource = $"{bucket}/*";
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
        || MayUse(limit.Policy, caller, listing with { Key = bucket }, "ListBucket")
        || MayUse(limit.Policy, caller, listing with { Key = bucket }, "GetBucketLocation");

    /// <summary>Checks whether an action on a bucket can be allowed, and is not always denied.</summary>
    private static bool MayUse(BucketPolicy policy, PolicyCaller caller, PolicyRequest request, string action) =>
        MayAllow(policy, caller, request, action)
        && !policy.Statements.Any(one =>
            one is { Allows: false, Conditions.IsEmpty: true } && one.Names(action) && one.Covers(caller.AddTo(request))
        );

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

    /// <summary>
    /// Keeps closed in snapshots what is closed outside them. A negation or an inner wildcard could otherwise match
    /// <c>.snap/NAME</c>, so there only an Allow that is meant for snapshots opens more.
    /// </summary>
    private static PolicyDecision Decide(BucketPolicy policy, PolicyCaller caller, PolicyRequest request)
    {
        if (BucketAccessRules.LiveRequestOf(request) is not { } live)
            return policy.Decide(caller, request);

        var decision = policy.Decide(caller, live);
        if (decision.Effect == PolicyEffect.Deny)
            return decision;

        // The key of a snapshot itself names no object, but clients ask for it before they list.
        var isListing = live.Key == request.Key;
        if (decision.Effect == PolicyEffect.Allow || (!isListing && !live.Key!.Contains('/')))
            return policy.Decide(caller, request);

        var statements = policy.Statements.Select(one =>
            !one.Allows ? one
            : isListing ? one with { Conditions = [.. one.Conditions.Select(ForSnapshots)] }
            : one with { Resources = ForSnapshots(one.Resources) }
        );
        return new BucketPolicy([.. statements]).Decide(caller, request);
    }

    private static PolicyCondition ForSnapshots(PolicyCondition test) =>
        test.Key == PrefixKey
            ? test with
            {
                Values = ForSnapshots(new PolicyList(test.Values, test.IsNegated)).Values,
                IsNegated = false,
            }
            : test;

    /// <summary>Keeps the patterns that are plain prefixes, or that name the directory of snapshots.</summary>
    private static PolicyList ForSnapshots(PolicyList patterns)
    {
        var meant = patterns.Values.Where(pattern =>
            PolicyPattern.IsPrefix(pattern)
            || pattern.Contains(TreeSnapshotSettings.DirectoryName, StringComparison.Ordinal)
        );
        return new(patterns.IsNegated ? [] : [.. meant], IsNegated: false);
    }
}
