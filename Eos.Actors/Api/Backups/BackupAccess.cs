using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>Compares and narrows the permissions of the entries in a backup. Pure.</summary>
internal static class BackupAccess
{
    /// <summary>The attributes that give or deny access, apart from the mode.</summary>
    private static readonly string[] RuleKeys =
    [
        AttributeKeys.SysAcl,
        AttributeKeys.UserAcl,
        AttributeKeys.OwnerAcl,
        AttributeKeys.CreatedFor,
        AttributeKeys.Permissions,
        "sys.eval.useracl",
        PosixAcl.AccessKey,
        PrivateEntries.InheritedKey,
        TeamBuckets.Key,
        BucketPolicy.Key,
        PublicAccess.Key,
        GrantRules.BucketKey,
        ObjectAttributes.Grants,
    ];

    /// <summary>The attributes that make a file a version of an S3 key.</summary>
    private static readonly string[] VersionKeys =
    [
        ObjectAttributes.Versioned,
        ObjectAttributes.Retention,
        ObjectAttributes.LegalHold,
    ];

    /// <summary>Returns a text that is equal for entries with equal permissions.</summary>
    public static string RulesOf(BackupEntry entry) =>
        string.Join(
            '\n',
            RuleKeys
                .Select(key => entry.Attributes?.GetValueOrDefault(key))
                .Prepend($"{entry.Owner.Uid} {entry.Owner.Gid} {entry.Mode & Modes.Permissions}")
        );

    /// <summary>
    /// Returns the entry with permissions that admit only its owner. What administrators have denied stays denied when
    /// the owner opens it.
    /// </summary>
    public static BackupEntry Close(BackupEntry entry)
    {
        var attributes = (entry.Attributes ?? ImmutableSortedDictionary<string, string>.Empty).RemoveRange(
            RuleKeys.Concat(VersionKeys).Where(key => key != AttributeKeys.Permissions)
        );
        var denials = SubjectRule
            .Parse(entry.Attributes?.GetValueOrDefault(AttributeKeys.SysAcl) ?? "")
            .Select(rule => rule.WithoutGrants())
            .Where(rule => rule.Flags.Length > 0);
        if (string.Join(',', denials) is [_, ..] denied)
            attributes = attributes.Add(AttributeKeys.SysAcl, denied);

        return entry with
        {
            Mode = entry.Mode & ~Modes.GroupAndOthers,
            Attributes = entry.IsDirectory
                ? attributes
                : attributes.SetItem(AttributeKeys.Permissions, AttributeKeys.Posix),
            Shares = null,
        };
    }

    /// <summary>Checks whether an entry still has the permissions that a backup program has restored.</summary>
    public static bool IsStaged(Owner owner, uint mode) => owner.Uid == 0 && (mode & Modes.GroupAndOthers) == 0;
}
