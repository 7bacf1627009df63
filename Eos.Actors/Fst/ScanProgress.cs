using Eos.Kernel;

namespace Eos.Fst;

/// <summary>How far the scan of a filesystem's data has come.</summary>
/// <param name="Files">The number of files that the running pass has checked, or null between passes.</param>
/// <param name="LastFullPass">When the last complete pass ended, or null if none has.</param>
internal sealed record ScanProgress(ulong? Files, Instant? LastFullPass)
{
    public static readonly ScanProgress None = new(null, null);
}
