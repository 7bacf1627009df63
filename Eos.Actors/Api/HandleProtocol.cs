using System.Collections.Immutable;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>What is asked of a gateway about files that are open, and its bytes.</summary>
internal static class HandleProtocol
{
    /// <summary>A data server asks in the name of the holder of an open file.</summary>
    public interface IForHolder : IRequest
    {
        /// <summary>By which the file was opened. It may have expired.</summary>
        string Capability { get; }
    }

    /// <summary>Wants the newest generation. Answered <see cref="Redirect"/>; ENOENT: the file is gone.</summary>
    /// <param name="Modified">Of the changes that are to be committed; null: the file is only to be read.</param>
    /// <param name="NewSize">Of the file that is stored whole if that number has none; null: none is.</param>
    public sealed record Reopen(Head Head, string Capability, FileId File, Instant? Modified, ulong? NewSize)
        : IForHolder
    {
        /// <summary>
        /// The client is gone since then, and its changes are not to undo what others have done: EEXIST. Null: it is
        /// there.
        /// </summary>
        public Instant? GoneSince { get; init; }

        /// <summary>A whole file goes to the filesystems of the open, which find room as its draft shrinks.</summary>
        public bool IsInPlace { get; init; }

        string IRequest.Command => "Reopen";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("fid", File.ToString())];
    }

    /// <summary>
    /// The file is still open. The directory keeps the open of a transfer; of a draft it notes where the answered
    /// length is known. Answered <see cref="Done"/>; EPERM: the holder may commit no more.
    /// </summary>
    public sealed record Renew(Head Head, string Capability, FileId File) : IForHolder, ILook
    {
        string IRequest.Command => "RenewOpen";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [("fid", File.ToString())];
    }

    /// <summary>The holder himself asks for his file, whatever its name is. Answered <see cref="Redirect"/>.</summary>
    public interface IByHolder : IRequest
    {
        /// <summary>By which the file was opened. It may have expired.</summary>
        string Capability { get; }
    }

    public sealed record UpdateHeld(Head Head, string Capability) : IByHolder
    {
        string IRequest.Command => "OpenUpdate";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [];
    }

    /// <param name="Excluded">Replicas not to be sent to.</param>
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
            GatewayWire.Request<UpdateHeld>(
                "gw.update-held",
                (m, w) => w.Text(2, m.Capability),
                r => new UpdateHeld(GatewayWire.HeadOf(r), r.Text(2))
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
