using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Runs a request with the permissions that a grant or bucket policy gives the caller, or else with the caller's own. A
/// Deny in the policy rejects the request.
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
    private Operation? _inner;

    internal override string? RealNameOf(string text) => _inner?.RealNameOf(text);

    protected override async Task<IFinal> RunAsync()
    {
        if (await AskAsync(Lookup(query.At.BucketId, "")) is not DirectoryProtocol.Found { Self: var bucket })
            return await RunAsAsync(Who);
        var owner = OwnerOf(bucket);
        var needsObject = Who.Uid != bucket.Owner.Uid || BucketPolicy.Of(bucket) is { ReadsTags: true };
        if (
            owner is null
            || !needsObject
            || query.Version is not { } version
            || await new FindKeyOperation(new FindKey(_head, query.At, version), owner, Facts)
            {
                IsForGrant = true,
            }.RunAsync(Context)
                is not KeyFound found
        )
        {
            var effect = Evaluate(bucket, query.Policy);
            var isLent =
                query.Version is null && (effect == PolicyEffect.Allow || IsGranted(query.Right, bucket, null));
            return effect == PolicyEffect.Deny ? Denied() : await RunAsAsync(isLent ? ImpersonateOwner(owner) : Who);
        }

        var file = found.File?.IsDeleteMarker() == true ? null : found.File;
        if (ChooseIdentity(bucket, owner, file) is not { } identity)
            return Denied();
        var answer = await RunAsAsync(identity);
        if (ReferenceEquals(identity, Who))
            return answer;
        var isOther = answer switch
        {
            KeyFound { File: { } now } => now.Open != found.File?.Open,
            Redirect opened => opened.File != file?.Id,
            _ => false,
        };
        return isOther ? Refuse(Errno.Stale, $"'{query.At.Key}' was changed concurrently") : answer;
    }

    /// <summary>Returns the identity under which an object request runs, or null if the policy denies it.</summary>
    /// <param name="file">The object, or null if it is missing, which users with list access may learn.</param>
    private VirtualIdentity? ChooseIdentity(DirectoryRecord bucket, VirtualIdentity owner, FileRecord? file)
    {
        var tags = ObjectAttributes
            .ParseTags(file?.Attributes.GetValueOrDefault(ObjectAttributes.Tags) ?? "")
            .Select(tag => KeyValuePair.Create(PolicyCondition.ExistingTag + tag.Key, tag.Value));
        var request = query.Policy is { } asked ? asked with { Context = asked.Context.SetItems(tags) } : null;
        var effect = Evaluate(bucket, request);
        if (effect == PolicyEffect.Deny)
            return null;
        if (file is not null && IsGranted(query.Right, bucket, file))
            return Who.Uid == owner.Uid ? Who : owner;
        var listing = request is null
            ? null
            : new PolicyRequest(["ListBucket"], null, request.Context.SetItem("s3:prefix", query.At.Key));
        var mayList =
            file is null && (IsGranted(S3Right.READ, bucket, null) || Evaluate(bucket, listing) == PolicyEffect.Allow);
        return effect == PolicyEffect.Allow || mayList ? ImpersonateOwner(owner) : Who;
    }

    private bool IsGranted(S3Right right, DirectoryRecord bucket, FileRecord? file) =>
        !query.IsPolicyOnly && GrantRules.Allow(BucketDenials.CallerOf(Who).Uid, right, bucket, file);

    /// <summary>Evaluates the bucket policy. Root is exempt, and the owner may always manage the policy.</summary>
    private PolicyEffect Evaluate(DirectoryRecord bucket, PolicyRequest? request) =>
        request is null
        || Who.IsRoot
        || (Who.Uid == bucket.Owner.Uid && request.Actions[0].EndsWith("BucketPolicy", StringComparison.Ordinal))
            ? PolicyEffect.None
            : BucketPolicy.Of(bucket)?.Evaluate(BucketDenials.CallerOf(Who), request) ?? PolicyEffect.None;

    private VirtualIdentity ImpersonateOwner(VirtualIdentity? owner) =>
        owner is null || owner.Uid == Who.Uid || Who.IsRoot
            ? Who
            : owner with
            {
                Caller = owner.Caller with { IsLent = true },
            };

    private Refused Denied() => Refuse(Errno.AccessDenied, BucketDenials.Text);

    private Task<IFinal> RunAsAsync(VirtualIdentity identity) => (_inner = create(identity)).RunAsync(Context);

    /// <summary>Returns the bucket owner's identity, or null if the owner is banned or disabled.</summary>
    private VirtualIdentity? OwnerOf(DirectoryRecord bucket)
    {
        var (users, (uid, gid)) = (Facts.Users(), bucket.Owner);
        var credentials = new Credentials(Proof.AccessKey, uid, gid, users.User(uid), Who.Host, Who.App);
        var owner = Mapping.Map(credentials, Facts.Vid, users, Facts.OpenToken).Who;
        var verdict = AccessJudge.Judge(Facts.Access, new(owner, "", false, 0, 0, default, users, 0));
        return
            verdict is AccessVerdict.No or AccessVerdict.Stall { Why: not Errno.None } || users.Accounts.IsDisabled(uid)
            ? null
            : owner with
            {
                Lineage = Who.Lineage,
                Principal = Who,
                IsByGrant = true,
            };
    }
}
