using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.PermissionRules;

namespace Eos.Namespace;

/// <summary>
/// Decides who may change an entry's mode, owner, attributes and settings. A directory is governed by its own ACLs, a
/// file by its directory's and its own. The file is null for the directory itself.
/// </summary>
internal static class PropertyRules
{
    /// <summary>Allows a mode change for the owner, unless denied by !m, and for anyone granted m.</summary>
    public static Verdict CheckMode(Caller caller, DirectoryRecord directory, FileRecord? file)
    {
        const string text = "no permission to change the mode";
        if (caller.IsRoot || caller.IsAdmin)
            return ByRole(caller);
        var rights = RightsOf(caller, directory, file);
        if (rights.Grants(AclFlags.ChangeMode))
            return new(RuleOfRights(caller));
        if (!Owns(caller, directory, file))
            return Verdict.NotPermitted(AccessRule.Owner, text);
        return rights.Denies(AclFlags.ChangeMode) && !HasMask(caller, directory)
            ? Verdict.NotPermitted(AccessRule.Acl, text)
            : new(AccessRule.Owner);
    }

    /// <summary>
    /// Allows an owner change with <c>c</c> in <c>sys.acl</c>. With <c>c</c> in <c>user.acl</c>, owners may give away
    /// files (not directories) and others may take ownership. Owners may switch to one of their groups.
    /// </summary>
    public static Verdict CheckOwner(Caller caller, DirectoryRecord directory, FileRecord? file, Owner wanted)
    {
        if (caller.IsPrivileged)
            return ByRole(caller);
        var rights = RightsOf(caller, directory, file);
        var now = file?.Owner ?? directory.Owner;
        var isSelf = wanted.Uid == caller.Uid && (wanted.Gid == now.Gid || caller.IsIn(wanted.Gid));
        var ownsFile = file is not null && caller.Uid == now.Uid;
        var changesOwnGroup = isSelf && Owns(caller, directory, file) && !rights.Denies(AclFlags.ChangeOwner);
        return changesOwnGroup
            ? new(AccessRule.Owner)
            : Require(
                rights.Grants(AclFlags.ChangeOwner) || (rights.TakesOwnership && (ownsFile || isSelf)),
                RuleOfRights(caller),
                "no permission to change the owner"
            );
    }

    /// <summary>
    /// Checks an attribute change: <c>sys.acl</c> needs <c>A</c>, other <c>sys.*</c> keys <c>X</c>, and <c>user.*</c>
    /// ownership; sudoers are exempt. A link to another directory imports its ACLs and needs both rights.
    /// </summary>
    public static Verdict CheckAttribute(Caller caller, DirectoryRecord directory, FileRecord? file, string key)
    {
        if (PosixAcl.IsKey(key))
            return CheckPosixAcl(caller, directory, file, key);
        if (key == AttributeKeys.Command)
            return Require(caller.IsRoot, AccessRule.Root, $"only root can change '{key}'");
        if (caller.IsRoot || caller.IsSudoer)
            return ByRole(caller);
        var needed = key switch
        {
            EntryAcl.SysKey => AclFlags.SysAcl,
            AttributeRules.LinkKey => AclFlags.SysAcl | AclFlags.SysAttributes,
            _ => AclFlags.SysAttributes,
        };
        var (isAllowed, rule) = key.StartsWith("sys.", StringComparison.Ordinal)
            ? (RightsOf(caller, directory, file).Granted.HasFlag(needed), RuleOfRights(caller))
            : (
                Owns(caller, directory, file) || (ObjectAttributes.IsKey(key) && OwnsAsMember(caller, directory, file)),
                AccessRule.Owner
            );
        return Require(isAllowed, rule, $"no permission to change '{key}'");
    }

    /// <summary>Allows owners to share an entry only if they could make it public through its mode.</summary>
    public static Verdict CheckShare(Caller caller, DirectoryRecord directory, FileRecord? file)
    {
        var owner = (file?.Owner ?? directory.Owner).Uid;
        var error =
            caller.Uid != owner ? $"only the owner (uid {owner}) can share or unshare it"
            : caller.Token is not null ? "a token does not allow sharing or unsharing; log in as the owner"
            : HasMask(caller, directory)
                ? $"the directory has {OwnershipRules.MaskKey}, so only an administrator can share or unshare it"
            : file is not null && !PosixRules.ModeApplies(directory, file)
                ? "the file has no POSIX permissions of its own; share or unshare its directory instead"
            : null;
        return error is null ? CheckMode(caller, directory, file) : Verdict.NotPermitted(AccessRule.Owner, error);
    }

    /// <summary>Allows a share for the owner, and for users who may issue tokens, such as team members.</summary>
    public static Verdict CheckAddShare(Caller caller, DirectoryRecord directory, FileRecord? file) =>
        caller.IsRoot ? ByRole(caller)
        : ShareRules.IsOwnerOfShare(caller, directory) ? new(AccessRule.Share)
        : CheckShare(caller, directory, file) is { IsAllowed: true } byOwner ? byOwner
        : caller.Token is null && CheckIssueToken(caller, directory, file) is { IsAllowed: true } byRule ? byRule
        : Verdict.NotPermitted(AccessRule.Owner, "only its owner, or a member of its team, can share it");

    /// <summary>Shows <c>sys.*</c> attributes to those who may change some.</summary>
    public static Verdict CheckSeeSystemAttributes(Caller caller, DirectoryRecord directory, FileRecord? file) =>
        RequireFlag(caller, directory, file, AclFlags.SysAcl | AclFlags.SysAttributes, "sys.* attributes are hidden");

    public static Verdict CheckQuota(Caller caller, DirectoryRecord directory, FileRecord? file) =>
        RequireFlag(caller, directory, file, AclFlags.SetQuota, "you are not a quota administrator");

    public static Verdict CheckPrepare(Caller caller, DirectoryRecord directory, FileRecord? file) =>
        RequireFlag(caller, directory, file, AclFlags.Prepare, "the ACL permission 'p' is required on the directory");

    public static Verdict CheckIssueToken(Caller caller, DirectoryRecord directory, FileRecord? file) =>
        caller.Uid == directory.Owner.Uid
            ? new(AccessRule.Owner)
            : Require(
                RightsOf(caller, directory, file).Grants(AclFlags.IssueTokens),
                RuleOfRights(caller),
                "only the owner and users with 't' in sys.acl can issue tokens"
            );

    public static Verdict CheckOwn(Caller caller, DirectoryRecord directory, FileRecord? file) =>
        ActsAsRoot(caller)
            ? new(AccessRule.Root)
            : Require(
                Owns(caller, directory, file) || OwnsAsMember(caller, directory, file),
                AccessRule.Owner,
                "the entry belongs to another user"
            );

    /// <summary>Allows a POSIX ACL change where such ACLs apply and the caller may change the mode.</summary>
    private static Verdict CheckPosixAcl(Caller caller, DirectoryRecord directory, FileRecord? file, string key) =>
        file is null || (PosixRules.ModeApplies(directory, file) && key == PosixAcl.AccessKey)
            ? CheckMode(caller, directory, file)
            : new(
                AccessRule.DirectoryMode,
                new Refusal(
                    Errno.NotSupported,
                    key == PosixAcl.AccessKey
                        ? "the file follows its directory; make it private with chmod before you give it a POSIX ACL"
                        : "only directories can have a default ACL"
                )
            );

    private static Verdict RequireFlag(
        Caller caller,
        DirectoryRecord directory,
        FileRecord? file,
        AclFlags flags,
        string text
    ) =>
        caller.IsPrivileged
            ? ByRole(caller)
            : Require(RightsOf(caller, directory, file).Grants(flags), RuleOfRights(caller), text);

    private static Verdict Require(bool isAllowed, AccessRule rule, string text) =>
        isAllowed ? new(rule) : Verdict.NotPermitted(rule, text);

    private static Verdict ByRole(Caller caller) => new(caller.IsRoot ? AccessRule.Root : AccessRule.Role);

    private static bool Owns(Caller caller, DirectoryRecord directory, FileRecord? file) =>
        caller.Token is null && caller.Uid == (file?.Owner ?? directory.Owner).Uid;

    /// <summary>Checks for a member of the team whose bucket, or a folder of it, the entry is.</summary>
    private static bool OwnsAsMember(Caller caller, DirectoryRecord directory, FileRecord? file) =>
        file is null && caller.Token is null && directory.IsOfTeam() && caller.IsIn(directory.Owner.Gid);

    private static bool HasMask(Caller caller, DirectoryRecord directory) =>
        AttributeRules.Effective(caller, directory).ContainsKey(OwnershipRules.MaskKey);
}
