using System.Collections.Immutable;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>Defines and serializes the gateway requests about open files.</summary>
internal static class HandleProtocol
{
    /// <summary>A request that a data server sends on behalf of the client that has a file open.</summary>
    public interface IForHolder : IRequest
    {
        /// <summary>The capability with which the file was opened. It may have expired.</summary>
        string Capability { get; }
    }

    /// <summary>
    /// Reopens a file at its latest generation, or the file that holds a snapshot's data. Returns
    /// <see cref="Redirect"/>, or ENOENT.
    /// </summary>
    /// <param name="Modified">The modification time of the changes to commit, or null to only read.</param>
    /// <param name="NewSize">The size of the new file to upload if the id does not exist, or null.</param>
    public sealed record Reopen(Head Head, string Capability, FileId File, Instant? Modified, ulong? NewSize)
        : IForHolder
    {
        /// <summary>When the client disconnected, or null. Later writes by others then cause EEXIST.</summary>
        public Instant? GoneSince { get; init; }

        /// <summary>Whether a whole-file upload uses the open's filesystems, reusing the draft's space.</summary>
        public bool IsInPlace { get; init; }

        /// <inheritdoc cref="OpenUpdate.FirstOffset"/>
        public ulong FirstOffset { get; init; }

        string IRequest.Command => "Reopen";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("fid", File.ToString())];
    }

    /// <summary>
    /// Reports that a file is still open. The directory extends a transfer's open, or records which filesystem has a
    /// draft's acknowledged length. Returns <see cref="Done"/>, or EPERM if the client may no longer commit.
    /// </summary>
    public sealed record Renew(Head Head, string Capability, FileId File) : IForHolder, ILook
    {
        string IRequest.Command => "RenewOpen";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("fid", File.ToString())];
    }

    /// <summary>A client's request for a file it has open, under any name. Returns <see cref="Redirect"/>.</summary>
    public interface IByHolder : IRequest
    {
        /// <summary>The capability with which the file was opened. It may have expired.</summary>
        string Capability { get; }
    }

    public sealed record UpdateHeld(Head Head, string Capability) : IByHolder
    {
        /// <inheritdoc cref="OpenUpdate.FirstOffset"/>
        public ulong FirstOffset { get; init; }

        string IRequest.Command => "OpenUpdate";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [];
    }

    /// <param name="Excluded">The replicas to avoid.</param>
    public sealed record ReadHeld(Head Head, string Capability, ImmutableArray<FsId> Excluded) : IByHolder, ILook
    {
        string IRequest.Command => "OpenRead";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [];
    }

    public static IEnumerable<Manifest> Manifests =>
        [
            GatewayWire.Request<Reopen>(
                "gw.reopen",
                (m, w) =>
                {
                    w.Text(2, m.Capability);
                    w.UInt(3, m.File.Value);
                    w.Optional(4, (ulong?)m.Modified?.Nanoseconds);
                    w.Optional(5, m.NewSize);
                    w.Optional(6, (ulong?)m.GoneSince?.Nanoseconds);
                    w.Flag(7, m.IsInPlace);
                    w.UInt(70, m.FirstOffset);
                },
                r => new Reopen(
                    GatewayWire.HeadOf(r),
                    r.Text(2),
                    new FileId(r.UInt(3)),
                    r.Optional(4) is { } at ? new Instant((long)at) : null,
                    r.Optional(5)
                )
                {
                    GoneSince = r.Optional(6) is { } since ? new Instant((long)since) : null,
                    IsInPlace = r.Flag(7),
                    FirstOffset = r.UInt(70),
                }
            ),
            GatewayWire.Request<Renew>(
                "gw.renew",
                (m, w) =>
                {
                    w.Text(2, m.Capability);
                    w.UInt(3, m.File.Value);
                },
                r => new Renew(GatewayWire.HeadOf(r), r.Text(2), new FileId(r.UInt(3)))
            ),
            GatewayWire.Request<OpenUpdate>(
                "gw.open-update",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.UInt(3, (ulong)m.Opening);
                    w.Optional(30, (ulong?)m.Modified?.Nanoseconds);
                    w.Flag(40, m.IsAppend);
                    w.Flag(41, m.MaySync);
                    w.UInt(70, m.FirstOffset);
                },
                r => new OpenUpdate(GatewayWire.HeadOf(r), r.Text(2))
                {
                    Opening = (Opening)r.UInt(3),
                    Modified = MountProtocol.TimeOf(r, 30),
                    IsAppend = r.Flag(40),
                    MaySync = r.Flag(41),
                    FirstOffset = r.UInt(70),
                }
            ),
            GatewayWire.Request<UpdateHeld>(
                "gw.update-held",
                (m, w) =>
                {
                    w.Text(2, m.Capability);
                    w.UInt(70, m.FirstOffset);
                },
                r => new UpdateHeld(GatewayWire.HeadOf(r), r.Text(2)) { FirstOffset = r.UInt(70) }
            ),
            GatewayWire.Request<ReadHeld>(
                "gw.read-held",
                (m, w) =>
                {
                    w.Text(2, m.Capability);
                    w.Filesystems(3, m.Excluded);
                },
                r => new ReadHeld(GatewayWire.HeadOf(r), r.Text(2), r.Filesystems(3))
            ),
        ];
}
