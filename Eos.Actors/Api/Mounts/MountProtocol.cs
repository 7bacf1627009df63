using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>
/// Defines the gateway requests that only mounts send. A symbolic link at the end of a path is not
/// followed, but a hard link resolves to its file.
/// </summary>
internal static partial class MountProtocol
{
    /// <summary>The permission bits of <c>access(2)</c>.</summary>
    [Flags]
    public enum Rights
    {
        None = 0,
        Enter = 1,
        Write = 2,
        Read = 4,
    }

    /// <summary>
    /// Looks up an entry and returns <see cref="Status"/> with links in the path resolved. A lookup by id does not find
    /// versions or files in a recycle bin.
    /// </summary>
    /// <param name="Needs">The rights that the caller must have, or the request fails with EACCES.</param>
    [Message("gw.look")]
    public sealed partial record Look(Head Head, string Path, [Field(3)] Rights Needs) : ILook, IPathRequest
    {
        string IRequest.Command => "Stat";
    }

    /// <summary>Sets an entry's times; a null time stays unchanged. The response is <see cref="Done"/>.</summary>
    [Message("gw.change-times")]
    public sealed partial record ChangeTimes(
        Head Head,
        string Path,
        [Field(3)] Instant? Accessed,
        [Field(4)] Instant? Modified
    ) : IPathRequest
    {
        string IRequest.Command => "Utimes";
    }

    /// <summary>Creates a hard link to a file. The response is <see cref="Done"/>.</summary>
    [Message("gw.hard-link")]
    public sealed partial record MakeHardLink(Head Head, string Path, [Field(3)] string To) : IPathRequest
    {
        /// <summary>The creator to record, as <c>UID:GID</c>, if root copies a link. Otherwise it is empty.</summary>
        [Field(4)]
        internal string Creator { get; init; } = "";

        string IRequest.Command => "Link";
    }

    /// <summary>
    /// Replaces the mount's locks on a file. Returns <see cref="Done"/>, or EAGAIN without any change if another mount
    /// holds a conflicting lock.
    /// </summary>
    /// <param name="Inode">The expected inode of the file. A mismatch causes ESTALE.</param>
    [Message("gw.hold-locks")]
    public sealed partial record HoldLocks(Head Head, string Path, [Field(3)] ulong Inode, [Field(4)] LockClaim Claim)
        : IPathRequest
    {
        string IRequest.Command => "SetLock";
    }

    /// <summary>Requests the locks that other mounts hold on a file. The response is <see cref="Locks"/>.</summary>
    [Message("gw.read-locks")]
    public sealed partial record ReadLocks(Head Head, string Path, [Field(3)] ulong Mount) : ILook, IPathRequest
    {
        string IRequest.Command => "GetLock";

        /// <summary>The file's inode if the mount only asks whether it has the lock delegation, otherwise 0.</summary>
        [Field(4)]
        public ulong DelegatedInode { get; init; }
    }

    [Message("gw.locks")]
    public sealed partial record Locks(OpId Op, [Field(2)] ImmutableArray<RangeLock> Held) : IFinal
    {
        /// <summary>The directory whose lease ends when the mount's delegation is recalled; 0 if it has none.</summary>
        [Field(3)]
        public ulong DelegatedIn { get; init; }
    }

    /// <summary>Requests the caller's remaining quota in a directory. The response is <see cref="Room"/>.</summary>
    [Message("gw.ask-room")]
    public sealed partial record AskRoom(Head Head, string Path) : ILook, IPathRequest
    {
        string IRequest.Command => "Statvfs";
    }

    [Wire("quota-allowance")]
    public sealed partial record Allowance([Field(1)] ulong Max, [Field(2)] ulong Left);

    /// <summary>Carries the remaining quota. A null value means that there is no limit.</summary>
    /// <param name="Bytes">The byte quota, for files in the directory's layout.</param>
    [Message("gw.room")]
    public sealed partial record Room(OpId Op, [Field(2)] Allowance? Bytes, [Field(3)] Allowance? Files) : IFinal
    {
        /// <summary>The bytes that both the quota and the disks allow, or null from an earlier release.</summary>
        [Field(4)]
        internal ulong? Writable { get; init; }
    }
}
