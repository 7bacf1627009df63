using System.Collections.Immutable;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>Lets a mount open small files ahead of the programs that read them. Requires format 5.</summary>
internal static class PrefetchProtocol
{
    public const int MaxFiles = 64,
        MaxBytes = 512 << 10;

    /// <summary>Returns <see cref="Prefetched"/>, omitting the files that must be opened individually.</summary>
    /// <param name="Path">The directory that contains the files.</param>
    public sealed record Prefetch(Head Head, string Path, ImmutableArray<string> Names) : ILook, IPathRequest
    {
        string IRequest.Command => "Prefetch";

        /// <summary>Whether hard links are followed, because the mount leases the homes of their files.</summary>
        public bool IncludesHardLinks { get; init; }
    }

    /// <param name="Files">The files with their entries, and with their data if it is on the gateway's node.</param>
    public sealed record Prefetched(OpId Op, ImmutableArray<Redirect> Files) : IFinal;

    public static IEnumerable<Manifest> Manifests =>
        [
            GatewayWire.Request<Prefetch>(
                "gw.prefetch",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Text(3, string.Join('/', m.Names));
                    w.Flag(4, m.IncludesHardLinks);
                },
                r => new Prefetch(
                    GatewayWire.HeadOf(r),
                    r.Text(2),
                    [.. r.Text(3).Split('/', StringSplitOptions.RemoveEmptyEntries)]
                )
                {
                    IncludesHardLinks = r.Flag(4),
                }
            ),
            GatewayWire.Reply<Prefetched>(
                "gw.prefetched",
                (m, w) => w.Parts(2, GatewayWire.RedirectCodec, m.Files),
                r => new Prefetched(GatewayWire.OpOf(r), r.Parts(2, GatewayWire.RedirectCodec))
            ),
        ];
}
