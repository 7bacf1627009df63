using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Applies bucket policies and S3 grants. An Allow or a grant lends the bucket owner's permissions for one S3 request.
/// A Deny applies to every protocol.
/// </summary>
internal static class BucketAccessRules
{
    private static readonly Verdict Denied = Verdict.AccessDenied(
        AccessRule.BucketPolicy,
        "the bucket policy denies this request"
    );

    /// <inheritdoc cref="Authorization.FindGrant"/>
    public static (Verdict Verdict, S3Grant? Grant) FindGrant(
        PolicyCaller caller,
        GrantQuery query,
        DirectoryRecord bucket,
        KeyProtocol.KeyFound? found
    )
    {
        var file = found?.File is { } stored && !stored.IsDeleteMarker() ? stored : null;
        var request = WithTags(query.Policy, file);
        var effect = Evaluate(caller, bucket, request);
        var grantsOnlyRead = query.Right is S3Right.READ or S3Right.READ_ACP;
        if (effect == PolicyEffect.Deny)
            return (Denied, null);
        if (found is null && query.Version is not null)
            return default;
        if (file is not null && IsGranted(query.Right, file))
            return Lend(AccessRule.ObjectGrant, grantsOnlyRead);
        if (effect == PolicyEffect.Allow)
            return Lend(AccessRule.BucketPolicy, request!.Actions.All(IsReading));
        if (found is null)
            return IsGranted(query.Right, null) ? Lend(AccessRule.BucketGrant, grantsOnlyRead) : default;
        if (file is not null)
            return ReadsOwnCopy(caller, bucket, request, file)
                ? Lend(AccessRule.BucketPolicy, isReadOnly: true)
                : default;

        // A caller who may list the bucket may learn that the object is missing.
        var listing = request is null
            ? null
            : new PolicyRequest(["ListBucket"], null, request.Context.SetItem("s3:prefix", query.At.Key));
        return IsGranted(S3Right.READ, null) ? Lend(AccessRule.BucketGrant, isReadOnly: true)
            : Evaluate(caller, bucket, listing) == PolicyEffect.Allow ? Lend(AccessRule.BucketPolicy, isReadOnly: true)
            : default;

        bool IsGranted(S3Right right, FileRecord? on) =>
            !query.IsPolicyOnly && GrantRules.Allow(caller.Uid, right, bucket, on);

        (Verdict, S3Grant?) Lend(AccessRule rule, bool isReadOnly) =>
            (new(rule), new(caller.Uid ?? VirtualIdentity.NobodyId, isReadOnly));
    }

    /// <inheritdoc cref="Authorization.CheckPublicAccess"/>
    public static Refusal? CheckPublicAccess(DirectoryRecord bucket, string key, string value) =>
        key switch
        {
            GrantRules.BucketKey
            or ObjectAttributes.Grants
                when bucket.Has(PublicAccessBlock.BlockPublicAcls) && GrantRules.ArePublic(value) => new(
                Errno.AccessDenied,
                "the ACL is public, and the bucket has BlockPublicAcls"
            ),
            BucketPolicy.Key
                when bucket.Has(PublicAccessBlock.BlockPublicPolicy)
                    && BucketPolicy.ParseStored(value) is { IsPublic: true } => new(
                Errno.AccessDenied,
                "the policy is public, and the bucket has BlockPublicPolicy"
            ),
            _ => null,
        };

    /// <summary>Returns the same request outside its snapshot, or null if it is not in one.</summary>
    public static PolicyRequest? LiveRequestOf(PolicyRequest request)
    {
        const string prefixKey = "s3:prefix";
        if (TreeSnapshotAccessRules.LiveKeyOf(request.Key) is { } key)
            return request with { Key = key };
        return TreeSnapshotAccessRules.LiveKeyOf(request.Context.GetValueOrDefault(prefixKey)) is { } prefix
            ? request with
            {
                Context = request.Context.SetItem(prefixKey, prefix),
            }
            : null;
    }

    /// <summary>Keeps a grantee within the grant, whatever the bucket's owner may do.</summary>
    public static Verdict? CheckGrant(in AccessRequest request) =>
        request is { Caller.Grant.IsReadOnly: true, Action.IsChange: true }
            ? Verdict.AccessDenied(AccessRule.BucketGrant, "the S3 grant allows only reading")
            : null;

    /// <summary>Applies the Deny statements of the buckets above a path, for protocols other than S3.</summary>
    public static Verdict? CheckDenyStatements(in AccessRequest request) =>
        request is { Path: ({ } path, { Buckets: not null } context), Action: { PolicyActions: not [] } action }
        && IsDenied(context, action, path, PolicyCondition.ContextOf(context.Who.Host, request.Now))
            ? Denied
            : null;

    /// <summary>
    /// Lets the maker of a copy, who has read its source, read the unchanged copy while the policy lets her write its
    /// key. Conditions on the headers of the copy request are skipped, because a read has none of them.
    /// </summary>
    private static bool ReadsOwnCopy(
        PolicyCaller caller,
        DirectoryRecord bucket,
        PolicyRequest? request,
        FileRecord file
    )
    {
        if (
            request is not { Actions: ["GetObject"] }
            || ObjectOrigin.Of(file) is not { Request: NotificationRule.Copy } origin
            || origin.Uid != caller.Uid
            || BucketPolicy.Of(bucket) is not { } policy
            || IsRestricted(bucket, policy)
        )
            return false;

        var writing = caller.AddTo(request);
        return policy
            .Statements.Where(one => one.Allows)
            .Select(one => one with { Conditions = one.Conditions.RemoveAll(test => test.IsOfHeader) })
            .Any(one => one.Applies(caller, "PutObject", writing));
    }

    private static bool IsRestricted(DirectoryRecord bucket, BucketPolicy policy) =>
        bucket.Has(PublicAccessBlock.RestrictPublicBuckets) && policy.IsPublic;

    /// <summary>A hard link target counts as the link that was used, or else as any key beside it.</summary>
    private static bool IsDenied(
        PathContext context,
        EntryAction action,
        EosPath path,
        ImmutableSortedDictionary<string, string> values
    )
    {
        return action.Extent switch
        {
            PathExtent.Directory => Denies(path, key =>
                new([.. action.PolicyActions], null, values.Add("s3:prefix", PrefixOf(key)))
            ),
            PathExtent.Name or PathExtent.Tree => DeniesTree(path),
            _ when path.Role != EntryRole.HardLinkTarget => DeniesKey(path),
            _ => context.LinkTo(path) is { } link ? DeniesKey(link) || DeniesKey(path) : DeniesTree(path.Parent),
        };

        bool DeniesKey(EosPath at) => Denies(at, key => new([.. action.PolicyActions], key, values));

        bool DeniesTree(EosPath at) =>
            Denies(at, key => new([.. action.PolicyActions], PrefixOf(key), values) { IsTree = true });

        bool Denies(EosPath at, Func<string, PolicyRequest> request) =>
            context.Buckets!.Any(bucket =>
                at.Names.AsSpan().StartsWith(bucket.Path.Names.AsSpan())
                && context.Users.Any(user =>
                    Evaluate(
                        bucket.Policy,
                        user.ToPolicyCaller(),
                        request(KeyOf(at.Names.Skip(bucket.Path.Names.Length))) with
                        {
                            IsForeign = true,
                        }
                    ) == PolicyEffect.Deny
                )
            );
    }

    /// <summary>Evaluates the bucket policy. Root is exempt, and the owner may always manage the policy.</summary>
    private static PolicyEffect Evaluate(PolicyCaller caller, DirectoryRecord bucket, PolicyRequest? request)
    {
        if (request is null || caller.Uid == 0 || BucketPolicy.Of(bucket) is not { } policy)
            return PolicyEffect.None;
        var isOwner = bucket.IsOwnedBy(caller.Uid ?? VirtualIdentity.NobodyId, caller.Gids);
        if (isOwner && request.Actions[0].EndsWith("BucketPolicy", StringComparison.Ordinal))
            return PolicyEffect.None;

        var effect = Evaluate(policy, caller, request);
        return effect == PolicyEffect.Allow && IsRestricted(bucket, policy) ? PolicyEffect.None : effect;
    }

    /// <summary>Evaluates a policy. A Deny for a key also applies to that key in snapshots.</summary>
    private static PolicyEffect Evaluate(BucketPolicy policy, PolicyCaller caller, PolicyRequest request) =>
        LiveRequestOf(request) is { } live && policy.Evaluate(caller, live) == PolicyEffect.Deny
            ? PolicyEffect.Deny
            : policy.Evaluate(caller, request);

    /// <summary>Checks whether an S3 action changes nothing.</summary>
    private static bool IsReading(string action) =>
        action.StartsWith("Get", StringComparison.Ordinal) || action.StartsWith("List", StringComparison.Ordinal);

    private static PolicyRequest? WithTags(PolicyRequest? request, FileRecord? file) =>
        request is null || file?.Attributes.GetValueOrDefault(ObjectAttributes.Tags) is not { } tags
            ? request
            : request with
            {
                Context = request.Context.SetItems(
                    ObjectAttributes
                        .ParseTags(tags)
                        .Select(tag => KeyValuePair.Create(PolicyCondition.ExistingTag + tag.Key, tag.Value))
                ),
            };

    private static string PrefixOf(string key) => key.Length == 0 ? "" : $"{key}/";

    /// <summary>Builds the S3 key of a path. Versions and staged uploads map to the key of their file.</summary>
    private static string KeyOf(IEnumerable<string> names)
    {
        var key = new List<string>();
        foreach (var name in names)
        {
            key.Add(EntryRoles.VisibleName(name));
            if (EntryRoles.OfName(name) == EntryRole.VersionDirectory)
                break;
        }
        return string.Join('/', key);
    }
}
