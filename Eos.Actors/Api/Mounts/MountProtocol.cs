using System.Collections.Immutable;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>
/// Defines and serializes the gateway requests that only mounts send. A symbolic link at the end of a path is not
/// followed, but a hard link resolves to its file.
/// </summary>
internal static class MountProtocol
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
    public sealed record Look(Head Head, string Path, Rights Needs) : ILook, IPathRequest
    {
        string IRequest.Command => "Stat";
    }

    /// <summary>Sets an entry's times; a null time stays unchanged. The response is <see cref="Done"/>.</summary>
    public sealed record ChangeTimes(Head Head, string Path, Instant? Accessed, Instant? Modified) : IPathRequest
    {
        string IRequest.Command => "Utimes";
    }

    /// <summary>Creates a hard link to a file. The response is <see cref="Done"/>.</summary>
    public sealed record MakeHardLink(Head Head, string Path, string To) : IPathRequest
    {
        string IRequest.Command => "Link";
    }

    /// <summary>
    /// Replaces the mount's locks on a file. Returns <see cref="Done"/>, or EAGAIN without any change if another mount
    /// holds a conflicting lock.
    /// </summary>
    /// <param name="Inode">The expected inode of the file. A mismatch causes ESTALE.</param>
    public sealed record HoldLocks(Head Head, string Path, ulong Inode, LockClaim Claim) : IPathRequest
    {
        string IRequest.Command => "SetLock";
    }

    /// <summary>Requests the locks that other mounts hold on a file. The response is <see cref="Locks"/>.</summary>
    public sealed record ReadLocks(Head Head, string Path, ulong Mount) : ILook, IPathRequest
    {
        string IRequest.Command => "GetLock";

        /// <summary>The file's inode if the mount only asks whether it has the lock delegation, otherwise 0.</summary>
        public ulong DelegatedInode { get; init; }
    }

    public sealed record Locks(OpId Op, ImmutableArray<RangeLock> Held) : IFinal
    {
        /// <summary>The directory whose lease ends when the mount's delegation is recalled; 0 if it has none.</summary>
        public ulong DelegatedIn { get; init; }
    }

    /// <summary>Requests the caller's remaining quota in a directory. The response is <see cref="Room"/>.</summary>
    public sealed record AskRoom(Head Head, string Path) : ILook, IPathRequest
    {
        string IRequest.Command => "Statvfs";
    }

    public sealed record Allowance(ulong Max, ulong Left);

    /// <summary>Carries the remaining quota. A null value means that there is no limit.</summary>
    /// <param name="Bytes">The byte quota, for files in the directory's layout.</param>
    public sealed record Room(OpId Op, Allowance? Bytes, Allowance? Files) : IFinal
    {
        /// <summary>The bytes that both the quota and the disks allow, or null from an earlier release.</summary>
        internal ulong? Writable { get; init; }
    }

    private static readonly Shape<Allowance> AllowanceCodec = new(
        "quota-allowance",
        (m, w) =>
        {
            w.UInt(1, m.Max);
            w.UInt(2, m.Left);
        },
        r => new Allowance(r.UInt(1), r.UInt(2))
    );

    public static IEnumerable<Manifest> Manifests =>
        [
            GatewayWire.Request<AskRoom>(
                "gw.ask-room",
                (m, w) => w.Text(2, m.Path),
                r => new AskRoom(GatewayWire.HeadOf(r), r.Text(2))
            ),
            Manifest.Create<Room>(
                "gw.room",
                (m, w) =>
                {
                    w.Value(1, KernelShapes.Op, m.Op);
                    w.Part(2, AllowanceCodec, m.Bytes);
                    w.Part(3, AllowanceCodec, m.Files);
                    w.Optional(4, m.Writable);
                },
                r => new Room(
                    r.Part(1, KernelShapes.Op),
                    r.OptionalPart(2, AllowanceCodec),
                    r.OptionalPart(3, AllowanceCodec)
                )
                {
                    Writable = r.Optional(4),
                }
            ),
            GatewayWire.Request<Look>(
                "gw.look",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.UInt(3, (ulong)m.Needs);
                },
                r => new Look(GatewayWire.HeadOf(r), r.Text(2), (Rights)r.UInt(3))
            ),
            GatewayWire.Request<ChangeTimes>(
                "gw.change-times",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Optional(3, (ulong?)m.Accessed?.Nanoseconds);
                    w.Optional(4, (ulong?)m.Modified?.Nanoseconds);
                },
                r => new ChangeTimes(GatewayWire.HeadOf(r), r.Text(2), TimeOf(r, 3), TimeOf(r, 4))
            ),
            GatewayWire.Request<MakeHardLink>(
                "gw.hard-link",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Text(3, m.To);
                },
                r => new MakeHardLink(GatewayWire.HeadOf(r), r.Text(2), r.Text(3))
            ),
            GatewayWire.Request<HoldLocks>(
                "gw.hold-locks",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.UInt(3, m.Inode);
                    w.Part(4, LockClaim.Codec, m.Claim);
                },
                r => new HoldLocks(GatewayWire.HeadOf(r), r.Text(2), r.UInt(3), r.Part(4, LockClaim.Codec))
            ),
            GatewayWire.Request<ReadLocks>(
                "gw.read-locks",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.UInt(3, m.Mount);
                    w.UInt(4, m.DelegatedInode);
                },
                r => new ReadLocks(GatewayWire.HeadOf(r), r.Text(2), r.UInt(3)) { DelegatedInode = r.UInt(4) }
            ),
            Manifest.Create<Locks>(
                "gw.locks",
                (m, w) =>
                {
                    w.Value(1, KernelShapes.Op, m.Op);
                    w.Parts(2, RangeLock.Codec, m.Held);
                    w.UInt(3, m.DelegatedIn);
                },
                r => new Locks(r.Part(1, KernelShapes.Op), r.Parts(2, RangeLock.Codec)) { DelegatedIn = r.UInt(3) }
            ),
        ];

    public static Instant? TimeOf(FieldReader fields, int number) =>
        fields.Optional(number) is { } nanoseconds ? new Instant((long)nanoseconds) : null;
}
