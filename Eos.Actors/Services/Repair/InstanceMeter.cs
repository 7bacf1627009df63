using System.Diagnostics.Metrics;
using Eos.Admin;
using Eos.Api;
using Eos.Views;

namespace Eos.Services;

/// <summary>Publishes disk, space, node and backup metrics from the latest health report.</summary>
internal static class InstanceMeter
{
    private static readonly string[] DrainStates =
    [
        DrainStatus.Prepare,
        DrainStatus.Waiting,
        DrainStatus.Draining,
        DrainStatus.Stalling,
        DrainStatus.Expired,
        DrainStatus.HasFailed,
    ];

    public static void AddTo(Meter meter, LastHealth last)
    {
        Gauge("eos_tolerated_failures", "Further node or disk failures that the instance can tolerate", report =>
            [Measure(report.Tolerance.Nodes, "kind", "node"), Measure(report.Tolerance.Disks, "kind", "disk")]
        );
        Gauge("eos_deletion_paused", "1: automatic deletion is paused", report =>
            [new(report.Problems.Any(problem => problem.Section == DeletionVerbs.Section) ? 1 : 0)]
        );
        Gauge("eos_mirror_lag_seconds", "Age of the oldest change that a mirror may lack", report =>
            report.Mirrors.Select(mirror => Measure(mirror.Lag, "tree", LabelOf(mirror)))
        );
        Gauge("eos_mirror_failed", "Entries that a mirror could not copy", report =>
            report.Mirrors.Select(mirror => Measure(mirror.Status.Failed, "tree", LabelOf(mirror)))
        );
        Gauge("eos_snapshots_missed", "Trees whose scheduled snapshot is late", report =>
            [new(report.MissedSnapshots)]
        );
        Gauge("eos_filesystems", "Filesystems by state", Filesystems);
        Gauge("eos_filesystems_suspect", "Filesystems that get no new files and are read last, by reason", Suspects);
        Gauge("eos_drains", "Filesystems that are being drained, by state", Drains);
        Gauge("eos_filesystem_fullest_ratio", "Used fraction of the fullest filesystem, 0 to 1", Fullest);
        Gauge("eos_space_capacity_bytes", "Total bytes on the disks of a space", PerSpace(sums => sums.Capacity));
        Gauge("eos_space_used_bytes", "Bytes in use on the disks of a space", PerSpace(sums => sums.Used));
        Gauge("eos_space_writable_bytes", "Free bytes on disks that accept writes", PerSpace(sums => sums.FreeRw));
        Gauge("eos_held_bytes", "Size of the files, the recycle bins and the snapshots, while space is low", Holders);
        Gauge("eos_node_up", "1: the node is in the cluster", report =>
            report.Roster?.NodeInfos.Select(info => Measure(report.Roster.IsRunning(info) ? 1 : 0, "node", info.Name))
            ?? []
        );
        Gauge("eos_service_on", "0: the service is switched off", report =>
            report.Services.Select(status => Measure(status.State == "off" ? 0 : 1, "service", status.Name))
        );
        Gauge("eos_backup_time_seconds", "Unix time of the last metadata backup; 0: never", report =>
            [new(report.Backups.Where(note => note.Folder.Length > 0).Select(note => note.Made).DefaultIfEmpty().Max())]
        );
        Gauge("eos_content_backup_time_seconds", "Unix time of the last backup of the contents; 0: never", report =>
            [new(report.ContentBackup?.Made ?? 0)]
        );
        Gauge("eos_content_backup_overdue_seconds", "Unix time at which that backup is overdue; 0: never", report =>
            [new(report.ContentBackup?.OverdueAt ?? 0)]
        );
        Gauge("eos_backups_failing", "Nodes whose last backup has failed", report =>
            [new(report.Backups.Count(note => note.Trouble.Length > 0))]
        );

        void Gauge(string name, string description, Func<HealthReport, IEnumerable<Measurement<double>>> read) =>
            meter.CreateObservableGauge(name, () => last.Report is { } report ? read(report) : [], null, description);
    }

    /// <summary>Names a mirror by its directory's id, because anybody can read the metrics.</summary>
    private static string LabelOf(MirrorView mirror) => $"pid:{mirror.Id.Value}";

    private static IEnumerable<Measurement<double>> Filesystems(HealthReport report)
    {
        var broken = DisksOf(report)
            .Where(fs => fs.Report.Health.Error != Kernel.Errno.None)
            .Select(fs => fs.Id)
            .ToHashSet();
        var offline = report.Absent.Except(broken).ToHashSet();
        return
        [
            Measure(
                DisksOf(report).Count(fs => !broken.Contains(fs.Id) && !offline.Contains(fs.Id)),
                "state",
                "online"
            ),
            Measure(offline.Count, "state", "offline"),
            Measure(broken.Count, "state", "broken"),
        ];
    }

    private static IEnumerable<Measurement<double>> Holders(HealthReport report) =>
        report.Holders is { } held
            ?
            [
                Measure(held.Files, "kind", "files"),
                Measure(held.Bins, "kind", "bins"),
                Measure(held.Snapshots, "kind", "snapshots"),
            ]
            : [];

    private static IEnumerable<Measurement<double>> Suspects(HealthReport report)
    {
        var suspects = report.Places is { } places ? SuspectDiskHealth.Find(places) : null;
        return Enum.GetValues<Suspicion>()
            .Where(reason => reason != Suspicion.None)
            .Select(reason => Measure(suspects?[reason].Count() ?? 0, "reason", reason.Name()));
    }

    private static IEnumerable<Measurement<double>> Drains(HealthReport report)
    {
        var counts = DisksOf(report).CountBy(fs => DrainStatus.Of(fs.Configured).State).ToDictionary();
        return DrainStates.Select(state => Measure(counts.GetValueOrDefault(state), "state", state));
    }

    private static IEnumerable<Measurement<double>> Fullest(HealthReport report)
    {
        var usages = DisksOf(report).Select(fs => fs.Report.Usage).Where(usage => usage.Capacity > 0);
        return [new(usages.Select(usage => 1 - ((double)usage.Free / usage.Capacity)).DefaultIfEmpty().Max())];
    }

    private static Func<HealthReport, IEnumerable<Measurement<double>>> PerSpace(Func<ViewSums, ulong> read) =>
        report =>
            report.Places is { } places
                ? ViewRules
                    .Spaces(places.View, places.Now, places.OfflineAfter)
                    .Select(space => Measure(read(space.Sums), "space", space.Name))
                : [];

    private static IEnumerable<FsView> DisksOf(HealthReport report) =>
        report.Places is { } places ? ViewRules.Filesystems(places.View, places.Now, places.OfflineAfter) : [];

    private static Measurement<double> Measure(double value, string label, string text) =>
        new(value, new KeyValuePair<string, object?>(label, text));
}
