using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Serves only an instance of format 7, whose nodes may expect each replica to forward an upload to the next. The
/// release after this one can delete this folder, and <see cref="Capability.FansOut"/> with it.
/// </summary>
internal static class UploadChain
{
    public static bool IsNeeded(int format) => format < Levels.LiveFilesFormat;

    /// <summary>Returns the locations to forward an upload to, or null if its head sends to all of them.</summary>
    public static IEnumerable<ChainGrant>? TargetsOf(ChainGrant here)
    {
        if (here.Capability is { FansOut: true } or { IsSmall: true })
            return null;
        return here.Next is { } next ? [next] : [];
    }
}
