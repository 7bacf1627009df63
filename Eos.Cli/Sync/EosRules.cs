using System.Collections.Immutable;
using Eos.Api;

namespace Eos.Cli.Sync;

/// <summary>Interprets the attributes that grant or deny access to an entry in Eos, beside its mode.</summary>
internal sealed class EosRules(ImmutableSortedDictionary<string, string> attributes, Owner owner)
{
    private static readonly string[] AclKeys = [AttributeKeys.SysAcl, AttributeKeys.UserAcl, AttributeKeys.OwnerAcl];

    private static readonly string[] ReadActions = ["s3:getobject", "s3:getobjectversion", "s3:listbucket"];

    /// <summary>Whether an ACL or a bucket setting lets a user other than the owner read.</summary>
    public bool GrantRead =>
        BucketGrantsRead
        || Acl.Any(rule =>
            !rule.StartsWith($"u:{owner.Uid}:", StringComparison.Ordinal)
            && rule.Split(':')[^1].Replace("!r", "", StringComparison.Ordinal).Contains('r', StringComparison.Ordinal)
        );

    public bool DenyRead =>
        Acl.Any(rule => rule.Contains("!r", StringComparison.Ordinal) || rule.Contains("!x", StringComparison.Ordinal));

    public bool BucketGrantsRead =>
        HasReadStatement(allows: true)
        || GrantRules
            .Parse(attributes.GetValueOrDefault(GrantRules.BucketKey, ""))
            .Any(grant => grant.Right is S3Right.READ or S3Right.FULL_CONTROL && grant.Grantee != $"{owner.Uid}");

    public bool BucketDeniesRead => HasReadStatement(allows: false);

    /// <summary>Whether the directory enforces its own quota, as homes and team directories do.</summary>
    public bool EnforcesQuota => attributes.ContainsKey(AttributeKeys.EnforceQuota);

    private IEnumerable<string> Acl => AclKeys.SelectMany(key => attributes.GetValueOrDefault(key, "").Split(','));

    private bool HasReadStatement(bool allows) =>
        BucketPolicy.Of(new DirectoryRecord(default, default, owner, 0, default, attributes)) is { } policy
        && policy.Statements.Any(one =>
            one.Allows == allows
            && ReadActions.Any(action =>
                one.Actions.Matches(pattern => PolicyPattern.IsMatch(pattern.ToLowerInvariant(), action))
            )
        );
}
