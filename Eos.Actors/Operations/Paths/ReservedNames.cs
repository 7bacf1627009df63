using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Stops clients from creating entries with special roles, because Eos removes some of those with its own permissions.
/// Each check takes a path with symbolic links resolved and returns null if the name is allowed.
/// </summary>
internal static class ReservedNames
{
    /// <summary>Checks the name of a new directory or a written file. Clients may stage their own uploads.</summary>
    public static Refusal? CheckCreate(EosPath path) =>
        EntryRoles.OfName(path.Name) is EntryRole.StagedUpload or EntryRole.Current
            ? CheckParents(path)
            : CheckTarget(path);

    /// <summary>Checks the name of a written file. A hard link target may be written, but only if it exists.</summary>
    public static Refusal? CheckWrite(EosPath path)
    {
        if (MustExist(path))
            return null;
        return UploadNames.IsPart(path.Name) ? CheckParents(path) : CheckCreate(path);
    }

    public static Refusal? CheckUpdate(EosPath path) =>
        path.Role.IsFileHistory() || path.Role.IsObjectHistory()
            ? new Refusal(Errno.NotPermitted, $"{path}: a version can't be changed")
            : null;

    /// <summary>Rejects directories among upload parts, as they would keep their exemptions if renamed.</summary>
    public static Refusal? CheckMakeDirectory(EosPath path) =>
        path.Role == EntryRole.UploadPart
            ? new Refusal(Errno.NotPermitted, $"{path}: an upload can contain only files")
            : CheckCreate(path);

    public static bool MustExist(EosPath path) => EntryRoles.OfName(path.Name) == EntryRole.HardLinkTarget;

    /// <summary>Checks a link's name or a rename target. Neither may be among the unaudited upload parts.</summary>
    public static Refusal? CheckTarget(EosPath path) =>
        EntryRoles.OfName(path.Name) == EntryRole.Current && path.Role != EntryRole.UploadPart
            ? CheckParents(path)
            : new Refusal(Errno.NotPermitted, $"{path}: the name is reserved");

    public static Refusal? CheckRename(EosPath from, EosPath to, DirectoryEntry moved) =>
        EntryRoles.OfName(from.Name) switch
        {
            EntryRole.ObjectVersion when moved is FileEntry => new Refusal(
                Errno.NotPermitted,
                $"{from}: an S3 version can't be renamed"
            ),
            EntryRole.StagedUpload when moved is FileEntry => CheckCreate(to),
            EntryRole.StagedUpload => new Refusal(
                Errno.NotPermitted,
                $"{from}: the directory of an upload can't be renamed"
            ),
            _ when from.Role == EntryRole.UploadPart && moved is FileEntry => CheckCreate(to),
            _ => CheckTarget(to),
        };

    private static Refusal? CheckParents(EosPath path) =>
        path.Role == EntryRole.FileVersion
            ? new Refusal(Errno.NotPermitted, $"{path}: only Eos stores files in a version directory")
            : null;
}
