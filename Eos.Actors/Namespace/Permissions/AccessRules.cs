using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Makes all access decisions for a directory and, if one is specified, for one of its entries. A check returns null if
/// access is allowed, EACCES for a denied read, EBUSY for a WebDAV lock and EPERM otherwise.
/// <para>
/// Root may do anything. A permission comes from the directory's mode bits or ACL rules, and `!` revokes it from both.
/// The rules are the `sys.acl` of the directory and of the file, plus one `user.acl`: the file's if the file has
/// `sys.eval.useracl`, otherwise the directory's if the directory has it. A token replaces mode bits, rules and roles,
/// and never grants more than its issuer has. <see cref="OwnershipRules"/> covers changes to an entry's mode, owner and
/// attributes, and <see cref="PosixRules"/> the files whose own mode counts.
/// </para>
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AccessRules
{
    private static readonly Refusal ImmutableError = NotPermitted("the directory is immutable");

    public static bool May(Caller caller, DirectoryRecord directory, Intent intent) =>
        Check(caller, directory, intent) is null;

    /// <summary>Checks an action on the directory, regardless of any entry.</summary>
    public static Refusal? Check(Caller caller, DirectoryRecord directory, Intent intent) =>
        CheckRightsAndLocks(caller, directory, intent, null, null);

    /// <summary>Checks an action on an entry, or on a nonexistent name if <c>entry</c> is null.</summary>
    public static Refusal? Check(Caller caller, DirectoryRecord directory, Intent intent, DirectoryEntry? entry) =>
        entry switch
        {
            null => CheckRightsAndLocks(caller, directory, intent, null, null),
            FileEntry file when caller.Versions?.Directory == directory.Id && !IsVersion(file) => Check(
                caller,
                directory,
                intent,
                file.File
            ) ?? Check(caller with { Versions = null }, directory, intent, file.File),
            FileEntry file => Check(caller, directory, intent, file.File),
            ChildEntry child when intent == Intent.Delete && IsOwnUpload(caller, child.Seed, null) => Check(
                caller,
                directory,
                Intent.Create
            ),
            ChildEntry child => CheckRightsAndLocks(caller, directory, intent, child.Seed.Owner, null),
            _ => throw new InvalidOperationException($"unhandled entry type {entry.GetType().Name}"),
        };

    public static Refusal? Check(Caller caller, DirectoryRecord directory, Intent intent, FileRecord file) =>
        CheckRightsAndLocks(caller, directory, intent, file.Owner, file);

    /// <param name="file">The current file, or null if it was removed and the directory's rights apply.</param>
    internal static VersionAccess ForVersions(
        Caller caller,
        DirectoryRecord directory,
        ChildEntry versions,
        FileEntry? file
    ) =>
        new(
            versions.Id,
            CheckRights(caller, directory, Intent.Read, null, file?.File) is null,
            CheckRights(caller, directory, Intent.Delete, file?.File.Owner ?? directory.Owner, file?.File) is null
        );

    /// <summary>Checks a write to an open file. Only the immutable flag and object lock still apply.</summary>
    internal static Refusal? CheckHeldOpen(Caller caller, DirectoryRecord directory, FileRecord? file) =>
        !caller.IsRoot && RightsOf(caller, directory, file).Grants(AclFlags.Immutable)
            ? ImmutableError
            : RetentionRules.Validate(caller, Intent.Update, file);

    /// <summary>Returns the rights that the ACLs give the caller in a directory and, optionally, a file.</summary>
    public static AclRights RightsOf(Caller caller, DirectoryRecord directory, FileRecord? file = null)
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

    private static Refusal? CheckRightsAndLocks(
        Caller caller,
        DirectoryRecord directory,
        Intent intent,
        Owner? of,
        FileRecord? file
    ) =>
        CheckRights(caller, directory, intent, of, file)
        ?? DavRules.Validate(caller, directory, intent == Intent.Replace ? Intent.Update : intent, file)
        ?? RetentionRules.Validate(caller, intent, file);

    private static Refusal? CheckRights(
        Caller caller,
        DirectoryRecord directory,
        Intent intent,
        Owner? of,
        FileRecord? file
    )
    {
        if (caller.IsRoot)
            return null;
        if (caller.Linked is { } linked && linked.Home == directory.Id)
            return CheckThroughHardLink(caller, directory, intent, file?.Id == linked.File ? file : null);
        if (caller.Versions is { } versions && versions.Directory == directory.Id)
            return CheckVersion(
                versions,
                intent,
                RightsOf(caller, directory with { Attributes = directory.Attributes.Clear() }, file)
            ) ?? CheckVersionMode(caller, directory, intent, file);
        if (
            intent is Intent.Read or Intent.Update or Intent.Replace or Intent.Delete
            && IsOwnUpload(caller, directory, of)
            && CheckRights(caller, directory, Intent.Create, null, null) is null
        )
            return null;

        if (caller.Token?.LimitIn(directory.Owner.Uid, caller.Uid) is { } issuer)
        {
            var refusalOfIssuer = CheckRights(WithoutToken(issuer, caller), directory, intent, of, file);
            if (refusalOfIssuer is not null)
                return refusalOfIssuer;
        }
        var bits = caller.Token is null ? PosixRules.BitsOf(caller, directory) : Need.None;
        var rights = RightsOf(caller, directory, file);

        var enters = MayEnter(caller, bits, rights);
        if (intent == Intent.Enter)
            return enters ? null : new Refusal(Errno.AccessDenied, "no permission to enter");
        var own = file is not null && PosixRules.ModeApplies(directory, file) ? file : null;
        if (intent == Intent.Read)
            return
                enters
                && (own is null ? MayRead(caller, bits, rights) : MayReadByMode(caller, directory, bits, rights, own))
                ? null
                : new Refusal(Errno.AccessDenied, "no permission to read");
        if (rights.Grants(AclFlags.Immutable))
            return ImmutableError;
        if (intent == Intent.Update && own is not null)
        {
            if (!MayUse(caller, own, Need.Write, bits, rights) || !enters)
                return NotPermitted("no permission to write the file");
            if (directory.IsPosix())
                return CheckUpdate(caller, directory, rights, of: null);
        }

        var writesByBits = bits.HasFlag(Need.Enter | Need.Write);
        var writes = writesByBits || rights.Grants(AclFlags.Write | AclFlags.WriteOnce);
        if (!enters || !writes || rights.Denies(AclFlags.Write))
            return NotPermitted("no write permission in the directory");
        return intent switch
        {
            Intent.Update or Intent.Replace => CheckUpdate(caller, directory, rights, of),
            Intent.Delete or Intent.RenameOut => CheckDelete(caller, directory, rights, writesByBits, of),
            _ => null,
        };
    }

    /// <summary>Checks access through a hard link. The file's mode decides; its home stays inaccessible.</summary>
    private static Refusal? CheckThroughHardLink(Caller caller, DirectoryRecord home, Intent intent, FileRecord? file)
    {
        var rights = RightsOf(caller, home, file);
        var isAllowed =
            file is not null
            && PosixRules.ModeApplies(home, file)
            && !rights.Denies(AclFlags.Browse)
            && intent switch
            {
                Intent.Enter => true,
                Intent.Read => MayUse(caller, file, Need.Read, Need.Enter, rights),
                Intent.Update => MayUse(caller, file, Need.Write, Need.Enter, rights)
                    && !rights.Grants(AclFlags.Immutable)
                    && !IsForbidden(rights, AclFlags.Update),
                _ => false,
            };
        return isAllowed
            ? null
            : new Refusal(Errno.AccessDenied, "no permission to access the target of this hard link");
    }

    /// <summary>Checks access to a version. Its own deny rules apply, so a new file cannot expose it.</summary>
    private static Refusal? CheckVersion(VersionAccess access, Intent intent, AclRights own) =>
        intent switch
        {
            Intent.Enter => access.MayRead || access.MayRemove
                ? null
                : new(Errno.AccessDenied, "no permission to enter"),
            Intent.Read => access.MayRead && !own.Denies(AclFlags.Read)
                ? null
                : new(Errno.AccessDenied, "no permission to read"),
            Intent.Delete or Intent.RenameOut => access.MayRemove ? null : NotPermitted("no permission to remove"),
            _ => NotPermitted("a version cannot be modified"),
        };

    private static bool IsVersion(FileEntry entry) =>
        EntryRoles.OfFile(EntryRole.VersionDirectory, entry.Name, entry.File) == EntryRole.FileVersion;

    /// <summary>Checks for the caller's own multipart upload, whose steps need only the create right.</summary>
    private static bool IsOwnUpload(Caller caller, DirectoryRecord directory, Owner? ofFile) =>
        directory.HoldsParts()
        && directory.Owner.Uid == OwnershipRules.OwnerOfNew(caller, directory).Uid
        && (ofFile ?? directory.Owner).Uid == directory.Owner.Uid;

    private static bool MayEnter(Caller caller, Need bits, AclRights rights)
    {
        if (rights.Denies(AclFlags.Browse))
            return false;
        return caller.IsDaemon
            || bits.HasFlag(Need.Enter)
            || rights.Grants(AclFlags.Browse | AclFlags.Read | AclFlags.Write | AclFlags.WriteOnce);
    }

    private static bool MayRead(Caller caller, Need bits, AclRights rights)
    {
        if (caller.IsDaemon)
            return true;
        return !rights.Denies(AclFlags.Read) && (bits.HasFlag(Need.Read) || rights.Grants(AclFlags.Read));
    }

    /// <summary>Checks a read by the file's mode and, outside a POSIX tree, by the directory's rights too.</summary>
    private static bool MayReadByMode(
        Caller caller,
        DirectoryRecord directory,
        Need bits,
        AclRights rights,
        FileRecord file
    ) =>
        caller.IsDaemon
        || (MayUse(caller, file, Need.Read, bits, rights) && (directory.IsPosix() || MayRead(caller, bits, rights)));

    /// <summary>Checks a file's mode. An ACL that grants only traversal gives no access through the mode.</summary>
    private static bool MayUse(Caller caller, FileRecord file, Need need, Need bits, AclRights rights)
    {
        var passesOnly =
            !bits.HasFlag(Need.Enter) && !rights.Grants(AclFlags.Read | AclFlags.Write | AclFlags.WriteOnce);
        return !rights.Denies(need == Need.Read ? AclFlags.Read : AclFlags.Write)
            && PosixRules.Allows(caller, passesOnly ? file with { Mode = 0 } : file, need, rights);
    }

    /// <summary>Checks a private version's own mode, so that a new file of that name cannot expose it.</summary>
    private static Refusal? CheckVersionMode(Caller caller, DirectoryRecord directory, Intent intent, FileRecord? file)
    {
        var user = caller.Token?.Issuer is { } issuer ? WithoutToken(issuer, caller) : caller;
        return
            intent == Intent.Read
            && file is not null
            && !caller.IsDaemon
            && PosixRules.IsPrivate(directory, file)
            && !PosixRules.Allows(user, file, Need.Read, RightsOf(user, directory, file))
            ? new Refusal(Errno.AccessDenied, "no permission to read")
            : null;
    }

    private static Refusal? CheckUpdate(Caller caller, DirectoryRecord directory, AclRights rights, Owner? of)
    {
        if (IsForbidden(rights, AclFlags.Update))
            return NotPermitted("no permission to modify or replace an existing entry");
        return CheckStickyBit(caller, directory, of);
    }

    private static Refusal? CheckDelete(
        Caller caller,
        DirectoryRecord directory,
        AclRights rights,
        bool writesByBits,
        Owner? of
    )
    {
        if (CheckStickyBit(caller, directory, of) is { } sticky)
            return sticky;
        if (rights.IsWriteOnce && IsForbidden(rights, AclFlags.Delete))
            return NotPermitted("write-once entries cannot be removed");
        var isOwner = of?.Uid == caller.Uid || (caller.Uid == directory.Owner.Uid && writesByBits);
        var isExempt = caller.Token is null && isOwner;
        return rights.Denies(AclFlags.Delete) && !isExempt ? NotPermitted("no permission to remove") : null;
    }

    internal static Caller WithoutToken(TokenIssuer issuer, Caller bearer) =>
        new(issuer.Uid, issuer.Gid)
        {
            Gids = issuer.Gids,
            Groups = issuer.Groups,
            SpaceRules = bearer.SpaceRules,
            Links = bearer.Links,
        };

    /// <summary>Checks the sticky bit: only the entry's or directory's owner may remove or replace it.</summary>
    /// <param name="of">The entry's owner, or null if there is no entry.</param>
    private static Refusal? CheckStickyBit(Caller caller, DirectoryRecord directory, Owner? of)
    {
        if ((directory.Mode & Permission.Sticky) == 0 || of is not { } owner)
            return null;
        return caller.Uid == owner.Uid || caller.Uid == directory.Owner.Uid
            ? null
            : NotPermitted("the directory is sticky and the entry belongs to another user");
    }

    private static bool IsForbidden(AclRights rights, AclFlags flag) =>
        rights.Denies(flag) || (rights.IsWriteOnce && !rights.Reallowed.HasFlag(flag));

    private static Refusal NotPermitted(string text) => new(Errno.NotPermitted, text);
}
