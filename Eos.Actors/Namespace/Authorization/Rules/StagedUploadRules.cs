using Eos.Api;

namespace Eos.Namespace;

/// <summary>
/// Keeps the data of an unfinished upload to its uploader, whatever its mode and its directory allow. It gets its
/// permissions only when it is published, and may then replace a private file. Others can only remove it.
/// </summary>
internal static class StagedUploadRules
{
    /// <summary>Returns a denial, or null to leave the decision to the other rules.</summary>
    public static Verdict? Check(in AccessRequest request)
    {
        if (request is not { Directory: { } directory, Entry: FileEntry entry, Action: var action })
            return null;

        // A rename or a hard link would publish the data.
        var isRead = action.Intent == Intent.Read;
        if (!isRead && action.Intent != Intent.RenameOut && action.Permission != EntryAction.Link.Permission)
            return null;
        if (!IsStaged(request, directory, entry) || IsExempt(request, directory, entry))
            return null;

        const string Text = "is an unfinished upload of another user";
        return isRead ? Verdict.AccessDenied(AccessRule.Owner, Text) : Verdict.NotPermitted(AccessRule.Owner, Text);
    }

    /// <summary>The record of an S3 upload has no data, and the bucket's owner needs it to abort the upload.</summary>
    private static bool IsStaged(in AccessRequest request, DirectoryRecord directory, FileEntry entry) =>
        (
            EntryRoles.OfName(entry.Name).IsUnfinished()
            || directory.HoldsParts()
            || request.Path?.Real.Role == EntryRole.UploadPart
        ) && UploadNames.IdOfRecord(entry.Name) is null;

    /// <summary>A caller with borrowed ids counts as the uploader only if she could have created the file.</summary>
    private static bool IsExempt(in AccessRequest request, DirectoryRecord directory, FileEntry entry)
    {
        var (caller, owner) = (request.Caller, entry.File.Owner.Uid);
        return PermissionRules.ActsAsRoot(caller)
            || (caller.IsDaemon && !request.Action.IsChange)
            || (caller.Token is null && caller.Uid == owner)
            || (
                OwnershipRules.OwnerOfNew(caller, directory).Uid == owner
                && Authorization.Authorize(caller, EntryAction.Create.WithoutLocks, directory, null).IsAllowed
            );
    }
}
