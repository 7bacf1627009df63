using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Checks mode bits, ACLs and a token's flags, but no paths or locks. A check returns null if access is allowed, EACCES
/// for a denied read and EPERM otherwise.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AccessRules
{
    public static bool May(Caller caller, DirectoryRecord directory, Intent intent) =>
        Check(caller, directory, intent) is null;

    /// <summary>Checks an action on the directory, regardless of any entry.</summary>
    public static Refusal? Check(Caller caller, DirectoryRecord directory, Intent intent) =>
        Check(caller, directory, intent, entry: null);

    /// <summary>Checks an action on an entry, or on a nonexistent name if <c>entry</c> is null.</summary>
    public static Refusal? Check(Caller caller, DirectoryRecord directory, Intent intent, DirectoryEntry? entry) =>
        Authorization.Authorize(new(caller, new(intent, PathExtent.None, LockKinds.None), directory, entry)).Denial;

    public static Refusal? Check(Caller caller, DirectoryRecord directory, Intent intent, FileRecord file) =>
        Check(caller, directory, intent, new FileEntry("", file));

    /// <summary>Returns the rights that the ACLs give the caller in a directory and, optionally, a file.</summary>
    public static AclRights RightsOf(Caller caller, DirectoryRecord directory, FileRecord? file = null) =>
        PermissionRules.RightsOf(caller, directory, file);
}
