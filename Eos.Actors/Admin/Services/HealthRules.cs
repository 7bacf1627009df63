using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Admin;

/// <summary>Pure rules that produce the problems of <c>eos health</c>, one line per kind of problem.</summary>
internal static class HealthRules
{
    private const int MaxNamed = 5;

    private const string NoIndexesAdvice = "Bring the disks back; otherwise the repair begins after the grace time.";

    /// <summary>The used fraction of a group's capacity at which it counts as nearly full.</summary>
    private const double NearlyFull = 0.95;

    public static readonly HealthProblem NoMaster = new(
        HealthLevel.Warning,
        "nodes",
        "no node is master, so files are neither counted nor repaired",
        "See 'eos ns master'."
    )
    {
        IsTransient = true,
    };

    /// <param name="absent">The filesystems that are unavailable.</param>
    public static IEnumerable<HealthProblem> Problems(
        HealthReport report,
        LocationEvaluator places,
        ImmutableArray<FsId> absent
    ) =>
        [
            .. FileProblems(report),
            .. UncheckedProblems(report),
            .. FilesystemProblems(places, absent),
            .. SuspectDiskHealth.Problems(places),
            .. DrainProblems(places),
            .. GroupProblems(places),
        ];

    private static IEnumerable<HealthProblem> FileProblems(HealthReport report)
    {
        if (report.CountFiles(FileState.Lost) is > 0 and var lost)
            yield return new(
                HealthLevel.Fail,
                "files",
                $"{Files(lost)} lost",
                report.HasIndexes
                    ? "List them with 'eos health files lost'. Bring their disks back, or upload them again."
                    : "Bring their disks back, or upload them again."
            );
        if (report.CountFiles(FileState.Offline) is > 0 and var offline)
            yield return new(
                HealthLevel.Fail,
                "files",
                $"{Files(offline)} unreadable until filesystems return",
                report.HasIndexes ? "List them with 'eos health files offline'." : "Bring the disks back."
            );

        if (report.IsCounting)
            yield return new(
                HealthLevel.Warning,
                "files",
                "files are still being counted",
                "More files may be affected."
            );
        var repair = report.Find(HealthReport.RepairService);
        if (report.CountFiles(FileState.Degraded) is > 0 and var degraded)
        {
            var advice = repair switch
            {
                { State: "running" } => "The repair is running; see 'eos service ls'.",
                { State: "idle", Failures: [.., var last] } => $"The last repair failed: {last.Text}.",
                _ => report.HasIndexes ? "List them with 'eos health files'." : NoIndexesAdvice,
            };
            yield return new(HealthLevel.Warning, "files", $"{Files(degraded)} degraded", advice);
        }

        if (report.CountFiles(FileState.Crowded) is > 0 and var crowded)
            yield return new(
                HealthLevel.Warning,
                "files",
                $"{Files(crowded)} crowded on one node or device",
                "The repair spreads their copies once another one accepts files; see 'eos health files crowded'."
            );
        if (repair?.State == "off")
            yield return new(
                HealthLevel.Warning,
                "files",
                "the repair is off",
                "Run 'eos service config repair status=on'."
            );
    }

    private static IEnumerable<HealthProblem> UncheckedProblems(HealthReport report)
    {
        if (report.Unchecked.ToList() is { Count: > 0 } filesystems)
            yield return new(
                HealthLevel.Warning,
                "nodes",
                $"{FormatSubject("filesystem", filesystems)} being checked for missing and damaged copies",
                "Wait for the counts; 'eos fs status ID' shows what was found so far."
            )
            {
                IsTransient = true,
            };
    }

    private static IEnumerable<HealthProblem> FilesystemProblems(LocationEvaluator places, ImmutableArray<FsId> absent)
    {
        var away = absent
            .Where(fs => places.PresenceOf(fs) == Presence.Away)
            .ToLookup(fs => places.View.Filesystems.GetValueOrDefault(fs)?.Report.Health is { Error: not Errno.None });
        if (away[true].Any())
        {
            var first = places.View.Filesystems[away[true].First()].Report.Health.Text;
            yield return new(
                HealthLevel.Warning,
                "nodes",
                $"{FormatSubject("filesystem", away[true])} broken: {first}",
                "Fix the mount, or mount an empty disk and run 'eos fs replace ID', or run 'eos fs retire ID'."
            );
        }

        var readOnly = places
            .View.NeedingAttention.Select(fs => fs.Report)
            .Where(report => report.Health.Error == Errno.ReadOnly && !absent.Contains(report.Identity.Id))
            .ToLookup(report => report.Health.LacksEncryption, report => report.Identity.Id);
        if (readOnly[true].Any())
            yield return new(
                HealthLevel.Warning,
                "nodes",
                $"{FormatSubject("filesystem", readOnly[true])} not encrypted, and therefore read-only",
                "Move the files to encrypted disks with 'eos fs retire ID'."
            );
        if (readOnly[false].Any())
            yield return new(
                HealthLevel.Warning,
                "nodes",
                $"{FormatSubject("filesystem", readOnly[false])} mounted read-only",
                "Check the kernel log, then remount the disk or drain it."
            );

        var dead = absent
            .Where(fs =>
                places.View.Filesystems.GetValueOrDefault(fs)?.Report.Status == FstProtocol.ConfigStatus.DrainDead
            )
            .ToList();
        if (dead.Count > 0)
            yield return new(
                HealthLevel.Warning,
                "nodes",
                $"{FormatSubject("filesystem", dead)} dead, and not drained yet",
                "See 'eos fs ls -d'."
            );
        if (away[false].Any())
            yield return new(
                HealthLevel.Warning,
                "nodes",
                $"{FormatSubject("filesystem", away[false])} offline",
                "Start the node or check the disk; otherwise the repair begins after the grace time."
            );
    }

    private static IEnumerable<HealthProblem> DrainProblems(LocationEvaluator places) =>
        from fs in places.View.NeedingAttention
        let state = DrainStatus.Of(fs.Configured).State
        where state is DrainStatus.Stalling or DrainStatus.Expired or DrainStatus.HasFailed
        group fs.Report.Identity.Id by state into stuck
        select new HealthProblem(
            HealthLevel.Warning,
            "drain",
            $"{FormatSubject("filesystem", stuck)} not drained: {stuck.Key}",
            "See 'eos service status drain', fix the cause, and set the status again. The disk accepts no new files "
                + "until you cancel the drain with 'eos fs config ID configstatus=rw'."
        );

    private static IEnumerable<HealthProblem> GroupProblems(LocationEvaluator places)
    {
        var full = places
            .View.Spaces.Values.SelectMany(space => space.ByGroup)
            .Where(group => group.Value.Capacity > 0 && group.Value.Used >= NearlyFull * group.Value.Capacity)
            .Select(group => group.Key)
            .Where(group => places.View.Configuration.GroupStatus(group) == "on")
            .Order(GroupOrder.Instance)
            .ToList();
        if (full.Count > 0)
            yield return new(
                HealthLevel.Warning,
                "placement",
                $"{FormatSubject("group", full)} nearly full",
                "Add disks with 'eos fs add'."
            )
            {
                LacksSpace = true,
            };
    }

    private static string Files(long count) => count == 1 ? "1 file is" : $"{count} files are";

    /// <summary>
    /// Formats a subject and verb, such as <c>filesystem 3 is</c> or <c>filesystems 1, 2, 3, 4, 5 and 7 more are</c>.
    /// </summary>
    public static string FormatSubject<T>(string kind, IEnumerable<T> things)
    {
        var all = things.ToList();
        var more = all.Count > MaxNamed ? $" and {all.Count - MaxNamed} more" : "";
        return all.Count == 1 ? $"{kind} {all[0]} is" : $"{kind}s {string.Join(", ", all.Take(MaxNamed))}{more} are";
    }
}
