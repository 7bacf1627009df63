using Eos.Api;
using Eos.Identity;

namespace Eos.Namespace;

/// <summary>
/// Decides by mode bits, ACLs and a token's flags. A denied read gives EACCES, and any other denial EPERM.
/// <para>
/// Root may do anything. A permission comes from the directory's mode bits or ACL rules, and `!` revokes it from both.
/// The rules are the `sys.acl` of the directory and of the file, plus one `user.acl`: the file's if the file has
/// `sys.eval.useracl`, otherwise the directory's if the directory has it. A token replaces mode bits, rules and roles,
/// and never grants more than its issuer has.
/// </para>
/// </summary>
internal static class PermissionRules
{
    private const string NoEnter = "no permission to enter",
        NoRead = "no permission to read",
        NoRemove = "no permission to remove",
        NoWriteFile = "no permission to write the file";

    private static readonly Verdict Immutable = Verdict.NotPermitted(
        AccessRule.Immutable,
        "the directory is immutable"
    );

    public static Verdict Check(in AccessRequest request)
    {
        var (caller, action, directory, entry) = request;
        if (directory is null)
            return default;
        if (action.Permission is { } permission)
            return permission(
                caller,
                RecipientEntries.SeenBy(caller, directory),
                RecipientEntries.SeenBy(caller, request.File)
            );

        var intent = action.Intent;
        if (entry is ChildEntry { Seed: var child })
            return intent == Intent.Delete && IsOwnUpload(caller, child, null)
                ? Check(caller, directory, Intent.Create, null)
                : Check(caller, directory, intent, null, child.Owner);

        if (IsOwnUpload(caller, directory, intent, entry) && Check(caller, directory, Intent.Create, null).IsAllowed)
            return new(AccessRule.Owner);

        // A file in a version directory that is not a version also needs that directory's own permissions.
        var verdict = Check(caller, directory, intent, request.File);
        return
            verdict.IsAllowed
            && caller.Versions?.Directory == directory.Id
            && entry is FileEntry file
            && !IsVersion(file)
            ? Check(caller with { Versions = null }, directory, intent, file.File)
            : verdict;
    }

    /// <inheritdoc cref="Authorization.ForVersions"/>
    public static VersionAccess ForVersions(
        Caller caller,
        DirectoryRecord directory,
        ChildEntry versions,
        FileEntry? file
    ) =>
        new(
            versions.Id,
            Check(caller, directory, Intent.Read, file?.File).IsAllowed,
            Check(caller, directory, Intent.Delete, file?.File, directory.Owner).IsAllowed
        );

    /// <summary>Checks only the immutable flag, which is the one permission that binds an open file.</summary>
    public static Verdict CheckMutable(Caller caller, DirectoryRecord directory, FileRecord? file) =>
        !ActsAsRoot(caller) && RightsOf(caller, directory, file).Grants(AclFlags.Immutable) ? Immutable : default;

    /// <summary>A hard link adds no rights, so the file's owner needs only read permission.</summary>
    public static Verdict CheckLink(Caller caller, DirectoryRecord directory, FileRecord? file) =>
        caller.Token is null && caller.Uid == file?.Owner.Uid && Check(caller, directory, Intent.Read, file).IsAllowed
            ? CheckMutable(caller, directory, file)
            : Check(caller, directory, Intent.Update, file);

    /// <summary>POSIX allows opening a directory with <c>r</c> but no <c>x</c>. Listing it is checked later.</summary>
    public static Verdict CheckOpenDirectory(Caller caller, DirectoryRecord directory, FileRecord? file) =>
        caller.Token is null && (ModeRules.BitsOf(caller, directory) & (Need.Read | Need.Enter)) == Need.Read
            ? new(AccessRule.DirectoryMode)
            : Check(caller, directory, Intent.Read, file);

    /// <summary>Checks write access to a directory itself. Only its owner may change a sticky directory.</summary>
    public static Verdict CheckDavProperties(Caller caller, DirectoryRecord directory, FileRecord? file)
    {
        if ((directory.Mode & Permission.Sticky) != 0 && caller.Uid != directory.Owner.Uid && !caller.IsRoot)
            return Verdict.NotPermitted(AccessRule.Sticky, "the directory is sticky and belongs to another user");
        return Check(caller, directory, Intent.Update, file);
    }

    /// <summary>Returns the rights that the ACLs give the caller in a directory and, optionally, a file.</summary>
    public static AclRights RightsOf(Caller caller, DirectoryRecord directory, FileRecord? file)
    {
        if (caller.Token is { } token)
            return AclRights.FromToken(token);
        var acl = AclOf(caller, directory);
        var own = file is null ? EntryAcl.None : EntryAcl.Parse(file.Attributes);
        if (acl.IsEmpty && own.IsEmpty)
            return default;
        var userOfDirectory = acl.EvaluatesUser ? acl.User : RuleSet.None;
        var user = own.EvaluatesUser ? own.User : userOfDirectory;
        return AclRights.Evaluate(
            caller,
            acl.Sys.About(caller).AsSpan(),
            own.Sys.About(caller).AsSpan(),
            user.About(caller).AddRange(acl.Shared.About(caller)).AsSpan()
        );
    }

    /// <summary>Returns the rule from which <see cref="RightsOf"/> takes the caller's rights.</summary>
    public static AccessRule RuleOfRights(Caller caller) => caller.Token is null ? AccessRule.Acl : AccessRule.Token;

    /// <summary>Checks for root, or a grantee in root's bucket, who has root's permissions but not its role.</summary>
    public static bool ActsAsRoot(Caller caller) => caller is { Uid: 0, Token: null };

    /// <summary>Returns the directory's ACLs merged with those of its linked directory and its space.</summary>
    private static EntryAcl AclOf(Caller caller, DirectoryRecord directory)
    {
        if (caller.SpaceRules.IsEmpty && caller.Links.IsEmpty)
            return directory.Acl;
        var attributes = AttributeRules.Effective(caller, directory);
        var space = SpaceAttributes.SpaceOf(attributes);
        var rules = caller
            .SpaceRules.Where(r => r.Space == space)
            .Select(r => KeyValuePair.Create(r.Key, r.Value))
            .ToList();
        var all = rules.Count == 0 ? attributes : SpaceAttributes.Over(attributes, rules);
        return ReferenceEquals(all, directory.Attributes) ? directory.Acl : EntryAcl.Parse(all);
    }

    /// <param name="of">The entry's owner if it is not a file, or null if there is no entry.</param>
    private static Verdict Check(
        Caller caller,
        DirectoryRecord directory,
        Intent intent,
        FileRecord? file,
        Owner? of = null
    )
    {
        directory = RecipientEntries.SeenBy(caller, directory);
        file = RecipientEntries.SeenBy(caller, file);
        of = file?.Owner ?? of;
        if (ActsAsRoot(caller))
            return CheckForRoot(caller, directory, intent, file);
        if (caller.Linked is { } linked && linked.Home == directory.Id)
            return CheckThroughHardLink(caller, directory, intent, file?.Id == linked.File ? file : null);
        if (caller.Versions is { } versions && versions.Directory == directory.Id)
            return CheckVersion(caller, directory, versions, intent, file);
        if (
            intent is Intent.Read or Intent.Update or Intent.Replace or Intent.Delete
            && IsOwnUpload(caller, directory, of)
            && Check(caller, directory, Intent.Create, null).IsAllowed
        )
            return new(AccessRule.Owner);
        if (
            caller.Token?.LimitIn(directory.Owner.Uid, caller.Uid) is { } issuer
            && Check(caller.As(issuer), directory, intent, file, of) is { IsAllowed: false } ofIssuer
        )
            return ofIssuer;

        var bits = caller.Token is null ? ModeRules.BitsOf(caller, directory) : Need.None;
        var own = file is not null && PosixRules.ModeApplies(directory, file) ? file : null;
        var held = new Permissions(caller, bits, RightsOf(caller, directory, file));
        return intent switch
        {
            Intent.Enter => held.Enter(NoEnter),
            Intent.Read => CheckRead(held, directory, own),
            _ => CheckChange(held, directory, intent, own, of),
        };
    }

    /// <param name="own">The file if its own mode applies, otherwise null.</param>
    private static Verdict CheckRead(Permissions held, DirectoryRecord directory, FileRecord? own)
    {
        if (held.Enter(NoRead) is { IsAllowed: false } closed)
            return closed;
        if (held.Caller.IsDaemon)
            return new(AccessRule.Role);
        var byFile = own is null ? default : held.Use(own, Need.Read);
        if (own is not null && (!byFile.IsAllowed || directory.IsPosix()))
            return byFile;

        var (isAllowed, rule) = held.Have(Need.Read, AclFlags.Read, AclFlags.Read);
        return isAllowed ? new(rule) : Verdict.AccessDenied(rule, NoRead);
    }

    /// <param name="own">The file if its own mode applies, otherwise null.</param>
    private static Verdict CheckChange(
        Permissions held,
        DirectoryRecord directory,
        Intent intent,
        FileRecord? own,
        Owner? of
    )
    {
        if (held.Rights.Grants(AclFlags.Immutable))
            return Immutable;
        if (intent == Intent.Update && own is not null)
        {
            if (held.Enter(NoEnter) is { IsAllowed: false } closed)
                return Verdict.NotPermitted(closed.Rule, NoWriteFile);
            var byFile = held.Use(own, Need.Write);
            if (!byFile.IsAllowed)
                return byFile;
            if (directory.IsPosix())
                return CheckUpdate(held, directory, of: null) ?? byFile;
        }

        var (writes, rule) = held.Have(
            Need.Enter | Need.Write,
            AclFlags.Write | AclFlags.WriteOnce,
            AclFlags.Write | AclFlags.Browse
        );
        if (!writes)
            return Verdict.NotPermitted(rule, "no write permission in the directory");
        return intent switch
        {
            Intent.Update or Intent.Replace => CheckUpdate(held, directory, of),
            Intent.Delete or Intent.RenameOut => CheckDelete(held, directory, of),
            _ => null,
        } ?? new(rule);
    }

    /// <summary>A grant on root's bucket does not open the owner-only files in it.</summary>
    private static Verdict CheckForRoot(Caller caller, DirectoryRecord directory, Intent intent, FileRecord? file) =>
        caller.IsLent
        && intent is Intent.Read or Intent.Update
        && file is not null
        && PosixRules.ModeApplies(directory, file)
        && ModeRules.IsOwnerOnly(file)
        && !IsOwnUpload(caller, directory, file.Owner)
            ? DenyByFile(intent == Intent.Read ? Need.Read : Need.Write, AccessRule.FileMode)
            : new(AccessRule.Root);

    /// <summary>Checks access through a hard link. The file's mode decides; its home stays inaccessible.</summary>
    private static Verdict CheckThroughHardLink(Caller caller, DirectoryRecord home, Intent intent, FileRecord? file)
    {
        var held = new Permissions(caller, Need.Enter, RightsOf(caller, home, file));
        var isAllowed =
            file is not null
            && PosixRules.ModeApplies(home, file)
            && !held.Rights.Denies(AclFlags.Browse)
            && intent switch
            {
                Intent.Enter => true,
                Intent.Read => held.Use(file, Need.Read).IsAllowed,
                Intent.Update => held.Use(file, Need.Write).IsAllowed
                    && !held.Rights.Grants(AclFlags.Immutable)
                    && !held.Forbid(AclFlags.Update),
                _ => false,
            };
        return isAllowed
            ? new(AccessRule.HardLink)
            : Verdict.AccessDenied(AccessRule.HardLink, "no permission to access the target of this hard link");
    }

    /// <summary>A version's own deny rules and private mode apply too, so that a new file cannot expose it.</summary>
    private static Verdict CheckVersion(
        Caller caller,
        DirectoryRecord directory,
        VersionAccess access,
        Intent intent,
        FileRecord? file
    )
    {
        const AccessRule rule = AccessRule.Version;
        return intent switch
        {
            Intent.Enter => access.MayRead || access.MayRemove ? new(rule) : Verdict.AccessDenied(rule, NoEnter),
            Intent.Read => access.MayRead && !IsHidden() ? new(rule) : Verdict.AccessDenied(rule, NoRead),
            Intent.Delete or Intent.RenameOut => access.MayRemove ? new(rule) : Verdict.NotPermitted(rule, NoRemove),
            _ => Verdict.NotPermitted(rule, "a version cannot be modified"),
        };

        bool IsHidden()
        {
            var user = caller.Token?.Issuer is { } issuer ? caller.As(issuer) : caller;
            var withoutRules = directory with { Attributes = directory.Attributes.Clear() };
            return RightsOf(caller, withoutRules, file).Denies(AclFlags.Read)
                || (
                    file is not null
                    && !caller.IsDaemon
                    && PosixRules.IsPrivate(directory, file)
                    && !ModeRules.Allows(user, file, Need.Read, RightsOf(user, directory, file))
                );
        }
    }

    private static bool IsVersion(FileEntry entry) =>
        EntryRoles.OfFile(EntryRole.VersionDirectory, entry.Name, entry.File) == EntryRole.FileVersion;

    /// <summary>Checks for the caller's own multipart upload, whose steps need only the create right.</summary>
    private static bool IsOwnUpload(Caller caller, DirectoryRecord directory, Owner? ofFile) =>
        directory.HoldsParts()
        && directory.Owner.Uid == OwnershipRules.OwnerOfNew(caller, directory).Uid
        && (ofFile ?? directory.Owner).Uid == directory.Owner.Uid;

    /// <summary>Checks for a step on the record or a part of such an upload in the directory of its key.</summary>
    private static bool IsOwnUpload(Caller caller, DirectoryRecord directory, Intent intent, DirectoryEntry? entry) =>
        intent is Intent.Read or Intent.Update or Intent.Replace or Intent.Delete
        && entry is FileEntry { File: var file }
        && UploadNames.IsRecordOrPart(entry.Name)
        && file.Owner.Uid == OwnershipRules.OwnerOfNew(caller, directory).Uid;

    private static Verdict? CheckUpdate(Permissions held, DirectoryRecord directory, Owner? of) =>
        held.Forbid(AclFlags.Update)
            ? Verdict.NotPermitted(
                held.Rights.IsWriteOnce ? AccessRule.WriteOnce : RuleOfRights(held.Caller),
                "no permission to modify or replace an existing entry"
            )
            : CheckStickyBit(held.Caller, directory, of);

    private static Verdict? CheckDelete(Permissions held, DirectoryRecord directory, Owner? of)
    {
        var (caller, bits, rights) = held;
        if (CheckStickyBit(caller, directory, of) is { } sticky)
            return sticky;
        if (rights.IsWriteOnce && held.Forbid(AclFlags.Delete))
            return Verdict.NotPermitted(AccessRule.WriteOnce, "write-once entries cannot be removed");
        var ownsDirectory = caller.Uid == directory.Owner.Uid && bits.HasFlag(Need.Enter | Need.Write);
        var isExempt = caller.Token is null && (of?.Uid == caller.Uid || ownsDirectory);
        return rights.Denies(AclFlags.Delete) && !isExempt
            ? Verdict.NotPermitted(RuleOfRights(caller), NoRemove)
            : null;
    }

    /// <summary>Checks the sticky bit: only the entry's or directory's owner may remove or replace it.</summary>
    /// <param name="of">The entry's owner, or null if there is no entry.</param>
    private static Verdict? CheckStickyBit(Caller caller, DirectoryRecord directory, Owner? of) =>
        (directory.Mode & Permission.Sticky) == 0
        || of is not { } owner
        || caller.Uid == owner.Uid
        || caller.Uid == directory.Owner.Uid
            ? null
            : Verdict.NotPermitted(AccessRule.Sticky, "the directory is sticky and the entry belongs to another user");

    private static Verdict DenyByFile(Need need, AccessRule rule) =>
        need == Need.Read ? Verdict.AccessDenied(rule, NoRead) : Verdict.NotPermitted(rule, NoWriteFile);

    /// <summary>What a directory's mode bits and the ACLs, or else a token, give the caller.</summary>
    private readonly record struct Permissions(Caller Caller, Need Bits, AclRights Rights)
    {
        private const AclFlags Uses = AclFlags.Read | AclFlags.Write | AclFlags.WriteOnce;

        public Verdict Enter(string error)
        {
            var (isAllowed, rule) = Have(Need.Enter, AclFlags.Browse | Uses, AclFlags.Browse);
            return isAllowed ? new(rule)
                : Caller.IsDaemon && !Rights.Denies(AclFlags.Browse) ? new(AccessRule.Role)
                : Verdict.AccessDenied(rule, error);
        }

        /// <summary>Checks for all of the mode bits or one of the granting flags, and no denying flag.</summary>
        public (bool IsAllowed, AccessRule Rule) Have(Need bits, AclFlags granting, AclFlags denying) =>
            Rights.Denies(denying) ? (false, RuleOfRights(Caller))
            : Bits.HasFlag(bits) ? (true, AccessRule.DirectoryMode)
            : Rights.Grants(granting) ? (true, RuleOfRights(Caller))
            : (false, Caller.Token is null ? AccessRule.DirectoryMode : AccessRule.Token);

        /// <summary>
        /// Checks a file's mode. An ACL that grants only traversal gives no access through the mode, and one that
        /// grants only writing does not let the caller read the files of other users.
        /// </summary>
        public Verdict Use(FileRecord file, Need need)
        {
            if (Rights.Denies(need == Need.Read ? AclFlags.Read : AclFlags.Write))
                return DenyByFile(need, RuleOfRights(Caller));
            var opening = need == Need.Read && Caller.Uid != file.Owner.Uid ? AclFlags.Read : Uses;
            var seen = Bits.HasFlag(Need.Enter) || Rights.Grants(opening) ? file : file with { Mode = 0 };
            if (!ModeRules.Allows(Caller, seen, need, Rights))
                return DenyByFile(need, AccessRule.FileMode);
            var isByMode = Caller.Token is null && ModeRules.BitsOf(Caller, seen).HasFlag(need);
            return new(isByMode ? AccessRule.FileMode : RuleOfRights(Caller));
        }

        public bool Forbid(AclFlags flag) =>
            Rights.Denies(flag) || (Rights.IsWriteOnce && !Rights.Reallowed.HasFlag(flag));
    }
}
