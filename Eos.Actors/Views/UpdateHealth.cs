using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Views;

/// <summary>Decides from their reports which online filesystems would fail an update.</summary>
internal static class UpdateHealth
{
    /// <summary>The space above the headroom that a small update needs for its journal and its merge.</summary>
    private const ulong MinFreeBytes = 1 << 20;

    /// <summary>
    /// Checks whether a disk fails, hangs or is full. A slow disk is fit, since replacing it costs a whole copy.
    /// </summary>
    public static bool IsUnfit(ViewState view, FsId fs) =>
        view.Filesystems.GetValueOrDefault(fs) is { Report: var report }
        && (report.Health.Suspicion is not (Suspicion.None or Suspicion.Slow) || IsFull(report.Usage));

    /// <summary>Also checks whether the disk has recently failed an update of this file.</summary>
    public static bool IsUnfit(ViewState view, FsId fs, FileId file) =>
        IsUnfit(view, fs) || view.Filesystems.GetValueOrDefault(fs)?.Report.FailedUpdates.Contains(file) == true;

    /// <summary>A disk that has not been measured yet reports no capacity, and is not full.</summary>
    private static bool IsFull(FstProtocol.FsUsage usage) =>
        usage.Capacity > 0 && usage.Free <= usage.Headroom + Math.Min(MinFreeBytes, usage.Capacity / 100);
}
