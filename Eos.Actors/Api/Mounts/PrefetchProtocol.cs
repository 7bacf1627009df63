using System.Collections.Immutable;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>How a mount opens small files before programs do. Nodes accept it from format 5 on.</summary>
internal static class PrefetchProtocol
{
    public const int MaxFiles = 64,
        MaxBytes = 512 << 10;

    /// <summary>Answered <see cref="Prefetched"/>, without the files that need an open of their own.</summary>
    /// <param name="Path">Of their directory.</param>
    public sealed record Prefetch(Head Head, string Path, ImmutableArray<string> Names) : ILook, IPathRequest
    {
        string IRequest.Command => "Prefetch";
    }

    /// <param name="Files">With their entries, and with their bytes if the gateway's node has them.</param>
    public sealed record Prefetched(OpId Op, ImmutableArray<Redirect> Files) : IFinal;

    public static IEnumerable<Manifest> Manifests =>
        [
            GatewayWire.Request<Prefetch>(
                "gw.prefetch",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Text(3, string.Join('/', m.Names));
                },
                r => new Prefetch(
                    GatewayWire.HeadOf(r),
                    r.Text(2),
                    [.. r.Text(3).Split('/', StringSplitOptions.RemoveEmptyEntries)]
                )
            ),
            GatewayWire.Reply<Prefetched>(
                "gw.prefetched",
                (m, w) => w.Parts(2, GatewayWire.RedirectCodec, m.Files),
                r => new Prefetched(GatewayWire.OpOf(r), r.Parts(2, GatewayWire.RedirectCodec))
            ),
        ];
}
