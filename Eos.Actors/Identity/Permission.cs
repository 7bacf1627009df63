using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>The permission bits of the owner, the group or others.</summary>
[Flags]
[EditorBrowsable(EditorBrowsableState.Never)]
public enum Need
{
    None = 0,
    Enter = 1,
    Write = 2,
    Read = 4,
}

/// <summary>Evaluates POSIX mode bits for the owner, the group and others.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Permission
{
    /// <summary>The sticky bit: only the file's or the directory's owner may remove or rename an entry.</summary>
    public const uint Sticky = Modes.Sticky;

    /// <summary>The bit that makes subdirectories inherit mode and attributes. EOS sets it by default.</summary>
    public const uint Inherit = Modes.SetGroupId;

    /// <summary>Returns the permissions that the mode bits grant to a caller.</summary>
    public static Need FindNeeds(uint mode, uint ownerUid, uint ownerGid, Caller caller) =>
        (Need)(
            (
                caller.Uid == ownerUid ? mode >> 6
                : caller.IsIn(ownerGid) ? mode >> 3
                : mode
            ) & 7
        );
}
