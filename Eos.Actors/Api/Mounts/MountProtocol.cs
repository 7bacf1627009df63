using System.Collections.Immutable;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>
/// What only mounts ask of a gateway, and its bytes. A symbolic link at the end of a path is itself; a hard link is
/// its file.
/// </summary>
internal static class MountProtocol
{
    /// <summary>The bits of `access(2)`.</summary>
    [Flags]
    public enum Rights
    {
        None = 0,
        Enter = 1,
        Write = 2,
        Read = 4,
    }

    /// <summary>
    /// Answered <see cref="Status"/>, with the path that has no links. By its number, a version or a file in a recycle
    /// bin is not found.
    /// </summary>
    /// <param name="Needs">EACCES unless the caller has these rights.</param>
    public sealed record Look(Head Head, string Path, Rights Needs) : ILook, IPathRequest
    {
        string IRequest.Command => "Stat";
    }

    /// <summary>Null: the time stays. Answered <see cref="Done"/>.</summary>
    public sealed record ChangeTimes(Head Head, string Path, Instant? Accessed, Instant? Modified) : IPathRequest
    {
        string IRequest.Command => "Utimes";
    }

    /// <summary>Gives a file another name. Answered <see cref="Done"/>.</summary>
    public sealed record MakeHardLink(Head Head, string Path, string To) : IPathRequest
    {
        string IRequest.Command => "Link";
    }

    /// <summary>
    /// The mount's locks on a file are these from now on. Answered <see cref="Done"/>; EAGAIN: another mount has a lock
    /// against one, and nothing has changed.
    /// </summary>
    /// <param name="Inode">ESTALE if the file has another.</param>
    public sealed record HoldLocks(Head Head, string Path, ulong Inode, LockClaim Claim) : IPathRequest
    {
        string IRequest.Command => "SetLock";
    }

    /// <summary>Answered <see cref="Locks"/>, without those of this mount.</summary>
    public sealed record ReadLocks(Head Head, string Path, ulong Mount) : ILook, IPathRequest
    {
        string IRequest.Command => "GetLock";
    }

    public sealed record Locks(OpId Op, ImmutableArray<RangeLock> Held) : IFinal;

    /// <summary>What the quota leaves the caller in a directory. Answered <see cref="Room"/>.</summary>
    public sealed record AskRoom(Head Head, string Path) : ILook, IPathRequest
    {
        string IRequest.Command => "Statvfs";
    }

    public sealed record Allowance(ulong Max, ulong Left);

    /// <summary>Null: there is no limit.</summary>
    /// <param name="Bytes">Of files in the layout of the directory.</param>
    public sealed record Room(OpId Op, Allowance? Bytes, Allowance? Files) : IFinal;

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
                },
                r => new Room(
                    r.Part(1, KernelShapes.Op),
                    r.OptionalPart(2, AllowanceCodec),
                    r.OptionalPart(3, AllowanceCodec)
                )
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
                },
                r => new ReadLocks(GatewayWire.HeadOf(r), r.Text(2), r.UInt(3))
            ),
            Manifest.Create<Locks>(
                "gw.locks",
                (m, w) =>
                {
                    w.Value(1, KernelShapes.Op, m.Op);
                    w.Parts(2, RangeLock.Codec, m.Held);
                },
                r => new Locks(r.Part(1, KernelShapes.Op), r.Parts(2, RangeLock.Codec))
            ),
        ];

    public static Instant? TimeOf(FieldReader fields, int number) =>
        fields.Optional(number) is { } nanoseconds ? new Instant((long)nanoseconds) : null;
}
