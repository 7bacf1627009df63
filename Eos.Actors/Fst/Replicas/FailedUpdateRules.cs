using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Tracks the files whose updates the disk has failed, so that gateways plan the next attempts without it. The disk
/// stays fit for other files, because the cause may be one oversized request.
/// </summary>
internal static class FailedUpdateRules
{
    public const int MaxFiles = 64;

    /// <summary>Long enough for the next run of a periodic job.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(2);

    public static FilesystemStep OnFailed(FilesystemState s, FileId file, Instant now)
    {
        var others = s.FailedUpdates.Where(failure => failure.File != file).TakeLast(MaxFiles - 1);
        return FilesystemStep.To(s with { FailedUpdates = [.. others, (file, now)] }, new FilesystemEffect.Report());
    }

    public static ImmutableArray<FileId> Reported(FilesystemState s, Instant now) =>
        [.. s.FailedUpdates.Where(failure => now - failure.At < Lifetime).Select(failure => failure.File)];
}
