using System.Collections.Immutable;
using Eos.Api;

namespace Eos.Cli.Sync;

/// <summary>
/// Lists the actions of Eos that an imported key can get, each with the action that MinIO checks for the same request.
/// No key gets the actions that set ACLs, because no ACL gives access in MinIO.
/// </summary>
internal static class MinioActions
{
    public const string DeleteVersion = "DeleteObjectVersion";

    /// <summary>The actions that have the same name and meaning on both servers.</summary>
    private const string Common =
        "AbortMultipartUpload BypassGovernanceRetention CreateBucket DeleteBucket DeleteBucketPolicy DeleteObject "
        + "DeleteObjectTagging GetBucketCORS GetBucketLocation GetBucketNotification GetBucketObjectLockConfiguration "
        + "GetBucketPolicy GetBucketPolicyStatus GetBucketTagging GetBucketVersioning GetEncryptionConfiguration "
        + "GetLifecycleConfiguration GetObject GetObjectLegalHold GetObjectRetention GetObjectTagging "
        + "GetReplicationConfiguration ListBucket ListBucketMultipartUploads ListMultipartUploadParts PutBucketCORS "
        + "PutBucketNotification PutBucketObjectLockConfiguration PutBucketPolicy PutBucketTagging PutBucketVersioning "
        + "PutEncryptionConfiguration PutLifecycleConfiguration PutObject PutObjectLegalHold PutObjectRetention "
        + "PutObjectTagging RestoreObject";

    private static readonly Dictionary<string, string> Checked = new(Common.Split(' ').ToDictionary(action => action))
    {
        [DeleteVersion] = "DeleteObject",
        ["DeleteObjectVersionTagging"] = "DeleteObjectTagging",
        ["GetAccelerateConfiguration"] = "GetBucketPolicy",
        ["GetBucketAcl"] = "GetBucketPolicy",
        ["GetBucketLogging"] = "GetBucketPolicy",
        ["GetBucketPublicAccessBlock"] = "GetBucketPolicy",
        ["GetBucketRequestPayment"] = "GetBucketPolicy",
        ["GetBucketWebsite"] = "GetBucketPolicy",
        ["GetObjectAcl"] = "GetBucketPolicy",
        ["GetObjectVersion"] = "GetObject",
        ["GetObjectVersionTagging"] = "GetObjectTagging",
        ["ListBucketVersions"] = "ListBucket",
        ["PutObjectVersionTagging"] = "PutObjectTagging",
    };

    /// <summary>Returns the actions of Eos on a kind of resource that a statement of MinIO allows or denies.</summary>
    /// <param name="listed">The statement's <c>Action</c> or <c>NotAction</c>.</param>
    public static ImmutableSortedSet<string> Select(PolicyTargets target, bool allows, PolicyList listed)
    {
        return PolicyActions
            .All.Where(action => action.Target == target && Checked.ContainsKey(action.Name))
            .Select(action => action.Name)
            .Where(action => Names(listed, Checked[action]) || (IsAlsoChecked(action) && Names(listed, action)))
            .ToImmutableSortedSet(StringComparer.Ordinal);

        bool IsAlsoChecked(string action) => action == "ListBucketVersions" || (action == DeleteVersion && !allows);
    }

    /// <summary>Checks whether a list names an action. For MinIO, GetObjectVersion includes GetObject.</summary>
    public static bool Names(PolicyList listed, string action) =>
        listed.Matches(pattern =>
            PolicyActions.IsMatch(pattern, action) || (pattern, action) is ("s3:GetObjectVersion", "GetObject")
        );
}
