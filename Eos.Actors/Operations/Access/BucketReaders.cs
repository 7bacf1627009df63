using Eos.Api;
using Eos.Identity;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Applies the buckets of an <see cref="AccessSite"/> to those who want to read it.</summary>
internal sealed class BucketReaders(OperationFacts facts)
{
    /// <summary>For a directory, the actions of reading all files in it, and of reading some of them.</summary>
    public static readonly EntryAction ReadAllFiles = EntryAction.Inspect,
        ReadSomeFiles = EntryAction.Read;

    /// <summary>Returns the action that permissions and shares must allow. To them, a directory has readers.</summary>
    public static EntryAction OwnActionOf(AccessSite site, EntryAction action) =>
        site.File is null && (action == ReadAllFiles || action == ReadSomeFiles) ? EntryAction.List : action;

    /// <summary>Checks whether a policy or grant lets a user read with the permissions of a bucket's owner.</summary>
    public bool IsGranted(AccessSite site, VirtualIdentity user, EntryAction action) =>
        S3ActionOf(action) is { } s3
        && site.Buckets.Any(bucket =>
            bucket.Decide(user, s3, site.File, facts).Grantee is { } grantee && MayRead(site, bucket, grantee.Caller)
        );

    /// <summary>A past Deny does not count: a restore must work for a user whose Deny has been lifted.</summary>
    public bool IsDenied(AccessSite site, VirtualIdentity user, EntryAction action) =>
        site.Directory.InSnapshot is null
        && S3ActionOf(action) is { } s3
        && site.Buckets.Any(bucket => bucket.Denies(user, s3, site.File, facts.Now));

    /// <summary>Returns the policies that may open an entry to readers whom no trial finds.</summary>
    public IEnumerable<string> FindUncertainPolicies(AccessSite site) =>
        from bucket in site.Buckets
        let policy = bucket.FindUncertainPolicy(site.File, facts.Now)
        where policy is not null
        let anonymous = VirtualIdentity.Nobody("", "")
        let grant = new S3Grant(anonymous.Uid, IsReadOnly: true)
        let grantee = GrantOperation.GranteeOf(anonymous, bucket.Bucket, AccessRule.BucketPolicy, grant, facts)
        where grantee is not null && MayRead(site, bucket, grantee.Caller)
        select policy;

    /// <summary>Returns the users and groups that the buckets and the object's grants name.</summary>
    public IEnumerable<(AclSubject Kind, uint Id, string Name)> SubjectsOf(AccessSite site) =>
        site.Buckets.SelectMany(bucket =>
            BucketSite
                .SubjectsOf(bucket.Bucket.Attributes, facts.Users())
                .Concat(site.File is { } file ? BucketSite.SubjectsOf(file.Attributes, facts.Users()) : [])
                .Concat(bucket.FindImpliedUsers(facts.Users()).Select(uid => (AclSubject.User, uid, "")))
        );

    private static S3Action? S3ActionOf(EntryAction action)
    {
        if (action == EntryAction.List)
            return S3Action.List;
        if (action == ReadSomeFiles)
            return S3Action.GetSome;
        return action == ReadAllFiles ? S3Action.Get : null;
    }

    private bool MayRead(AccessSite site, BucketSite bucket, Caller grantee) =>
        bucket.Way.All(above => facts.AuthorizeWithoutPath(grantee, EntryAction.Enter, above) is null)
        && facts.AuthorizeWithoutPath(
            grantee,
            site.File is null ? EntryAction.List : EntryAction.Inspect,
            site.Directory with
            {
                InSnapshot = null,
            },
            site.File is { } file ? new FileEntry("", file with { InSnapshot = null }) : null
        )
            is null;
}
