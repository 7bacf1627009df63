using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Serves only an instance of format 7, which has no fills: an update that lacks a copy waits until one is complete.
/// </summary>
internal static class CopyBeforeUpdate
{
    /// <summary>The max file size for which a client waits for a new replica, in bytes.</summary>
    public const ulong MaxSize = 64 << 20;

    /// <summary>Reads the file again, and orders copies to replace the unavailable ones.</summary>
    /// <param name="lost">Filesystems that must not get a copy.</param>
    /// <param name="leaving">Filesystems to treat as lost even if they are online.</param>
    public static Task<IFinal> OrderAsync(
        Head head,
        EosPath file,
        IEnumerable<FsId> lost,
        ImmutableArray<FsId> leaving,
        OperationFacts facts,
        IOperationContext context
    )
    {
        var adjust = new AdjustReplicas(head, file.ToString(), KeepsAll: true) { Excluded = [.. lost, .. leaving] };
        return new AdjustOperation(adjust, HeldFileOperation.RootIdentity, facts)
        {
            Timeout = TimeSpan.Zero,
            Leaving = leaving,
        }.RunAsync(context);
    }
}
