namespace Eos.Api;

/// <summary>The kinds of resources that an action or a statement applies to.</summary>
[Flags]
internal enum PolicyTargets
{
    None = 0,
    Bucket = 1,
    Objects = 2,
}

/// <summary>The actions that a bucket policy may name: those of AWS, including features that Eos lacks.</summary>
internal static class PolicyActions
{
    /// <summary>The settings that have both a <c>Get</c> and a <c>Put</c> action.</summary>
    private const string BucketSettings =
        "AccelerateConfiguration AnalyticsConfiguration BucketAbac BucketAcl BucketCORS BucketLogging "
        + "BucketNotification BucketObjectLockConfiguration BucketOwnershipControls BucketPolicy "
        + "BucketPublicAccessBlock BucketRequestPayment BucketTagging BucketVersioning BucketWebsite "
        + "EncryptionConfiguration IntelligentTieringConfiguration InventoryConfiguration LifecycleConfiguration "
        + "MetricsConfiguration ReplicationConfiguration";

    /// <inheritdoc cref="BucketSettings"/>
    private const string ObjectSettings =
        "Object ObjectAcl ObjectLegalHold ObjectRetention ObjectTagging ObjectVersionAcl ObjectVersionTagging";

    private const string OtherBucketActions =
        "CreateBucket DeleteBucket DeleteBucketPolicy DeleteBucketWebsite GetBucketLocation GetBucketPolicyStatus "
        + "ListBucket ListBucketMultipartUploads ListBucketVersions PauseReplication";

    private const string OtherObjectActions =
        "AbortMultipartUpload BypassGovernanceRetention DeleteObject DeleteObjectTagging DeleteObjectVersion "
        + "DeleteObjectVersionTagging GetObjectAttributes GetObjectTorrent GetObjectVersion GetObjectVersionAttributes "
        + "GetObjectVersionForReplication GetObjectVersionTorrent InitiateReplication ListMultipartUploadParts "
        + "ObjectOwnerOverrideToBucketOwner ReplicateDelete ReplicateObject ReplicateTags RestoreObject";

    /// <summary>The actions, without the <c>s3:</c> prefix, and what each applies to.</summary>
    public static readonly IReadOnlyList<(string Name, PolicyTargets Target)> All =
    [
        .. Expand(BucketSettings, OtherBucketActions).Select(name => (name, PolicyTargets.Bucket)),
        .. Expand(ObjectSettings, OtherObjectActions).Select(name => (name, PolicyTargets.Objects)),
        ("ListAllMyBuckets", PolicyTargets.None),
    ];

    public static bool IsMatch(string pattern, string action) =>
        PolicyPattern.IsMatch(pattern.ToLowerInvariant(), $"s3:{action}".ToLowerInvariant());

    private static IEnumerable<string> Expand(string settings, string others) =>
        settings.Split(' ').SelectMany(name => new[] { $"Get{name}", $"Put{name}" }).Concat(others.Split(' '));
}
