using Eos.Api;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>The rate and the time left of the running repairs or drains.</summary>
/// <param name="Work"><c>repair</c> or <c>drain</c>.</param>
internal sealed record CopyProgress(string Work, ulong FilesLeft, ulong BytesPerSecond, ulong SecondsLeft)
{
    public string Line =>
        $"{Work}: {FilesLeft} {(FilesLeft == 1 ? "file" : "files")} left "
        + $"at {ByteCount.Format(BytesPerSecond)}/s, about {TimeLeft}";

    private string TimeLeft =>
        SecondsLeft switch
        {
            < 120 => $"{SecondsLeft} s",
            < 2 * 3600 => $"{Math.Round(SecondsLeft / 60.0)} min",
            < 48 * 3600 => $"{Math.Round(SecondsLeft / 3600.0)} h",
            _ => $"{Math.Round(SecondsLeft / 86400.0)} days",
        };

    /// <summary>Omits work that has not copied a file yet. The drain of a dead disk counts as a repair.</summary>
    public static IEnumerable<CopyProgress> Of(HealthReport report)
    {
        // The files of a replaced disk count as degraded only once the master has examined them.
        var queued = report.Unchecked.Any() ? report.Find(RunnerProtocol.Repair)?.Queued ?? 0 : 0;
        var degraded = Math.Max((ulong)report.CountFiles(FileState.Degraded), queued);
        var draining =
            from fs in report.Places?.View.NeedingAttention ?? []
            where DrainStatus.Of(fs.Configured) is { IsRunning: true } or { State: DrainStatus.Waiting }
            where !report.Absent.Contains(fs.Report.Identity.Id)
            select (long)fs.Report.Usage.Replicas;
        var drains = report.Services.RemoveAll(status => status.Name is not ("drain" or "groupdrain"));
        return
        [
            .. Estimate("repair", degraded, CopyRate.Sum(report.Services, CopyRate.Rebuilt)),
            .. Estimate("drain", (ulong)draining.Sum(), CopyRate.Sum(drains, CopyRate.Moved)),
        ];
    }

    public AdminRecord AddTo(AdminRecord summary) =>
        summary
            .Add($"{Work}.filesleft", FilesLeft)
            .Add($"{Work}.rate", BytesPerSecond)
            .Add($"{Work}.timeleft", SecondsLeft);

    private static CopyProgress[] Estimate(string work, ulong files, (double Files, long Bytes) rate) =>
        files > 0 && rate.Files > 0
            ? [new(work, files, (ulong)rate.Bytes, (ulong)Math.Ceiling(files / rate.Files))]
            : [];
}
