using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>Lets a mount open small files ahead of the programs that read them.</summary>
internal static partial class PrefetchProtocol
{
    public const int MaxFiles = 64,
        MaxBytes = 512 << 10;

    /// <summary>Returns <see cref="Prefetched"/>, omitting the files that must be opened individually.</summary>
    /// <param name="Path">The directory that contains the files.</param>
    [Message("gw.prefetch")]
    public sealed partial record Prefetch(
        Head Head,
        string Path,
        [Field(3, As = nameof(KernelShapes.Names))] ImmutableArray<string> Names
    ) : ILook, IPathRequest
    {
        string IRequest.Command => "Prefetch";

        /// <summary>Whether hard links are followed, because the mount leases the homes of their files.</summary>
        [Field(4)]
        public bool IncludesHardLinks { get; init; }
    }

    /// <param name="Files">The files with their entries, and with their data if it is on the gateway's node.</param>
    [Message("gw.prefetched")]
    public sealed partial record Prefetched(OpId Op, [Field(2)] ImmutableArray<Redirect> Files) : IFinal;
}
