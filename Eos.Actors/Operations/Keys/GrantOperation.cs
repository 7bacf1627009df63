using Eos.Api;
using Eos.Identity;
using Eos.Namespace;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Runs an S3 request with the grant that the bucket's policy or ACLs give the caller, or else with the caller's own
/// permissions. A Deny in the policy rejects the request.
/// </summary>
/// <param name="create">Creates the request's operation for a given identity.</param>
internal sealed class GrantOperation(
    Head head,
    GrantQuery query,
    Func<VirtualIdentity, Operation> create,
    VirtualIdentity who,
    OperationFacts facts
) : Operation(head, who, facts)
{
    private readonly Head _head = head;

    /// <inheritdoc cref="RemoveKeysOperation.CoversKey"/>
    private Func<string, bool> _coversKey = _ => query.Policy is null;

    private static Kernel.Refusal NotPublic => new(Kernel.Errno.AccessDenied, "this request needs an access key");

    /// <summary>Whether the caller is anonymous and has no permissions except the grants of public buckets.</summary>
    private bool NeedsPublicBucket => Who.Uid == VirtualIdentity.NobodyId && Facts.Vid.RefusesAnonymous;

    /// <summary>The request's own operation, or null if it has not started.</summary>
    public Operation? Inner { get; private set; }

    /// <summary>
    /// Returns the identity of a grantee. It is limited by the permissions of the bucket's owner, who also owns what it
    /// creates, and has none of the owner's roles. Returns null if the owner is banned or disabled.
    /// </summary>
    /// <param name="rule">The source of the grant. Only an object's own grant opens an owner-only file.</param>
    public static VirtualIdentity? GranteeOf(
        VirtualIdentity who,
        DirectoryRecord bucket,
        AccessRule rule,
        S3Grant grant,
        OperationFacts facts
    )
    {
        var (users, (uid, gid)) = (facts.Users(), TeamBuckets.LenderOf(bucket));
        var credentials = new Credentials(Proof.AccessKey, uid, gid, users.User(uid), who.Host, who.App);
        var owner = Mapping.Map(credentials, facts.Vid, users, facts.OpenToken).Who;
        return facts.CheckAccount(owner) is not null
            ? null
            : owner with
            {
                Caller = owner.Caller with { Grant = grant, IsLent = rule != AccessRule.ObjectGrant, IsSudoer = false },
                Lineage = who.Lineage,
                Principal = who,
            };
    }

    protected override async Task<IFinal> RunAsync()
    {
        if (await AskAsync(Lookup(query.At.BucketId, "")) is not DirectoryProtocol.Found { Self: var bucket })
            return await RunAsAsync(Who);
        if (NeedsPublicBucket && !(Facts.Vid.AllowsPublicBuckets && PublicBuckets.AdmitsAnonymous(bucket)))
            return Refuse(NotPublic);
        var found = await FindObjectAsync(bucket);
        var caller = Who.ToPolicyCaller();
        var (verdict, grant) = Authorization.FindGrant(caller, query, bucket, found);
        if (verdict.Denial is { } denied)
            return Refuse(denied);
        if (query.Policy is { } policy)
            _coversKey = key =>
                Authorization.FindGrant(caller, query with { Policy = policy with { Key = key } }, bucket, found)
                == (verdict, grant);
        if (
            grant is null
            || Who.IsRoot
            || bucket.IsOwnedBy(Who.Uid, Who.Gids)
            || GranteeOf(Who, bucket, verdict.Rule, grant, Facts) is not { } grantee
        )
            return await RunAsAsync(Who);

        var answer = await RunAsAsync(grantee);
        var isOther = answer switch
        {
            KeyFound { File: { } now } => now.Open != found?.File?.Open,
            Redirect opened => opened.File != found?.File?.Id,
            _ => false,
        };
        return found is not null && isOther
            ? Refuse(Kernel.Errno.Stale, $"'{query.At.Key}' was changed concurrently")
            : answer;
    }

    /// <summary>Looks up the object whose grants and tags apply. Returns null if none is needed or readable.</summary>
    private async Task<KeyFound?> FindObjectAsync(DirectoryRecord bucket) =>
        query.Version is { } version
        && (!bucket.IsOwnedBy(Who.Uid, Who.Gids) || BucketPolicy.Of(bucket) is { ReadsTags: true })
        && GranteeOf(Who, bucket, AccessRule.ObjectGrant, new(Who.Uid, IsReadOnly: true), Facts) is { } reader
            ? await new FindKeyOperation(new FindKey(_head, query.At, version), reader, Facts)
            {
                IsForGrant = true,
            }.RunAsync(Context) as KeyFound
            : null;

    private Task<IFinal> RunAsAsync(VirtualIdentity identity)
    {
        if (NeedsPublicBucket && !identity.IsByGrant)
            return Task.FromResult<IFinal>(Refuse(NotPublic));

        Inner = create(identity);
        if (Inner is RemoveKeysOperation removal)
            removal.CoversKey = _coversKey;
        return Inner.RunAsync(Context);
    }
}
