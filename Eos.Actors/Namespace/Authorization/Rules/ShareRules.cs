using Eos.Api;
using Eos.Identity;

namespace Eos.Namespace;

/// <summary>
/// Applies shares. A share gives what its owner may do with an entry, unless the entry is private. Deny rules, the
/// sticky bit and the immutable and write-once flags still bind the recipient. A share opens no earlier version.
/// </summary>
internal static class ShareRules
{
    /// <summary>Keeps a caller who has reached a directory only through shares within them.</summary>
    public static Verdict? CheckLimit(in AccessRequest request)
    {
        if (
            request.Directory is not { } directory
            || request.Caller.ShareIn(directory.Id) is not { IsExclusive: true } scope
        )
            return null;
        foreach (var grant in scope.Grants)
        {
            if (Covers(grant, request))
                return null;
        }

        return request.Action.IsChange
            ? Verdict.NotPermitted(AccessRule.Share, "is not shared with you for writing")
            : Verdict.AccessDenied(AccessRule.Share, "is not shared with you");
    }

    /// <summary>Returns a verdict if a share allows an action that the caller's own permissions do not.</summary>
    public static Verdict? Check(in AccessRequest request)
    {
        // A hard link would outlast the share.
        if (request.Directory is not { } directory || request.Action == EntryAction.Link)
            return null;
        if (IsOwnerOfShare(request))
            return new(AccessRule.Share);

        // For the recipient's own private file, the share's owner needs the permission only on the directory.
        var isPrivate = UsesPrivateFile(request);
        var isOwn = isPrivate && request.File!.Owner.Uid == request.Caller.Uid;
        foreach (var grant in request.Caller.ShareIn(directory.Id)?.Grants ?? [])
        {
            var ofOwner = request with
            {
                Caller = request.Caller.As(grant.Owner),
                Entry = isOwn ? null : request.Entry,
            };
            if (
                Covers(grant, request)
                && grant.Opens(directory)
                && (grant.Reach == ShareReach.File || !isPrivate || isOwn)
                && (PermissionRules.Check(ofOwner).IsAllowed || IsOwnerOfShare(ofOwner))
                && IsAllowedAsOwner(request, (_, _) => true)
            )
                return new(AccessRule.Share);
        }

        return null;
    }

    /// <summary>Gives the true reason to a recipient who may write a directory, but not its private file.</summary>
    public static Verdict Explain(Verdict denied, in AccessRequest request) =>
        request.Action.IsChange && UsesPrivateFile(request) && Check(request with { Entry = null }) is not null
            ? denied with
            {
                Denial = denied.Denial! with { Text = "is private, so it is not part of the share" },
            }
            : denied;

    /// <summary>Keeps recipients from a file's versions, and lets the owner of a share remove them.</summary>
    public static VersionAccess ForVersions(VersionAccess own, in AccessRequest removal) =>
        removal.Caller.ShareIn(removal.Directory!.Id) is { IsExclusive: true }
            ? new(own.Directory, MayRead: false, MayRemove: false)
            : new(own.Directory, own.MayRead, own.MayRemove || IsOwnerOfShare(removal));

    /// <summary>Checks whether the caller has shared this directory, or one above it, for writing.</summary>
    public static bool IsOwnerOfShare(Caller caller, DirectoryRecord directory) =>
        caller is { Token: null, IsLent: false }
        && directory.Attributes.TryGetValue(AttributeKeys.ShareOwner, out var uid)
        && uid == $"{caller.Uid}";

    private static bool Covers(ShareGrant grant, in AccessRequest request)
    {
        var intent = request.Action.Intent;
        if (request.Action.IsChange && !grant.IsWritable)
            return false;

        // A version directory can only be removed while it is empty, or follow its file to the recycle bin.
        var isRemoval = intent == Intent.Delete && request.Action != EntryAction.DeleteDirectory;
        if ((isRemoval || intent is Intent.Read or Intent.Update or Intent.RenameOut) && IsHistory(request))
            return false;
        return grant.Reach switch
        {
            ShareReach.Way => intent == Intent.Enter && (request.Entry as ChildEntry)?.Id.Value == grant.Entry,
            ShareReach.File => intent is Intent.Enter or Intent.Read or Intent.Update
                && request.File?.ShareId == grant.Entry,
            _ => true,
        };
    }

    private static bool IsHistory(in AccessRequest request) =>
        request.Caller.Versions?.Directory == request.Directory!.Id
        || (
            request.Entry is { } entry
            && EntryRoles.OfName(entry.Name) is var role
            && (role.IsObjectHistory() || role.IsFileHistory())
        );

    /// <summary>
    /// Gives the owner of a writable share access to what the recipients have put in it. Their private entries can
    /// only be deleted, which includes listing a directory.
    /// </summary>
    private static bool IsOwnerOfShare(in AccessRequest request)
    {
        if (!IsOwnerOfShare(request.Caller, request.Directory!))
            return false;
        var isRemoval =
            request is { Action.Intent: Intent.Enter or Intent.Delete } or { Action.Intent: Intent.Read, Entry: null }
            && !TeamDirectory.Is(request.Directory!);
        return IsAllowedAsOwner(request, (owner, isPrivate) => owner.Uid != 0 && (!isPrivate || isRemoval));
    }

    private static bool UsesPrivateFile(in AccessRequest request) =>
        request is { Action.Intent: not Intent.Enter, File: { } file }
        && PrivateEntries.IsPrivate(request.Directory!, file);

    /// <summary>Checks whether the caller would be allowed if the modes gave everybody what the owner has.</summary>
    /// <param name="isOpened">Chooses the directory and the file by owner, and by whether they are private.</param>
    private static bool IsAllowedAsOwner(in AccessRequest request, Func<Owner, bool, bool> isOpened)
    {
        var (directory, entry) = (request.Directory!, request.Entry);
        if (isOpened(directory.Owner, PrivateEntries.IsPrivate(directory)))
            directory = directory with
            {
                Mode = Open(directory.Mode),
                Attributes = directory.Attributes.Remove(PosixAcl.AccessKey),
            };
        if (
            entry is FileEntry { File: var file } named
            && isOpened(file.Owner, PrivateEntries.IsPrivate(file.Mode, file.Attributes))
        )
            entry = named with
            {
                File = file with { Mode = Open(file.Mode), Attributes = file.Attributes.Remove(PosixAcl.AccessKey) },
            };
        return PermissionRules.Check(request with { Directory = directory, Entry = entry }).IsAllowed;

        static uint Open(uint mode) => PrivateEntries.ForTeam(mode) | ((mode >> 6) & 7);
    }
}
