using System.Collections.Immutable;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Builds the <see cref="HealthReport"/> for <c>eos health</c>, the console and <c>/metrics</c>.</summary>
internal sealed class HealthOperation(Head head, OperationFacts facts) : Operation(head, RecycleBin.Keeper, facts)
{
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(1);

    private readonly Head _head = head;

    /// <summary>Returns the unavailable filesystems, including those that only the master has recorded.</summary>
    public static async Task<ImmutableArray<FsId>> ReadAbsentAsync(
        IOperationContext context,
        LocationEvaluator places
    ) => (await StoredFilesystems.ReadAsync(context, places)).AbsentIn(places);

    /// <summary>The stored filesystems of an earlier report, for reuse. If null, they are read.</summary>
    public StoredFilesystems? Stored { get; init; }

    /// <summary>The policy problems of an earlier report, for reuse. If null, the buckets are read.</summary>
    public PolicyProblems? Policies { get; init; }

    protected override async Task<IFinal> RunAsync()
    {
        var statuses = await ServiceRows.ReadServicesAsync(Context);
        var services = statuses ?? [];
        var places = Facts.Places;
        var stored = Stored?.IsValidFor(places) == true ? Stored : await StoredFilesystems.ReadAsync(Context, places);
        var backups = await Context.AskInstanceAsync(new InstanceProtocol.ReadRows(BackupNote.Prefix));
        if (backups is not InstanceProtocol.Rows rows)
            return new Unknown(Op, "the metadata store does not respond");

        var report = new HealthReport(Op, services, [])
        {
            Places = places,
            Absent = stored.AbsentIn(places),
            Stored = stored,
            Roster = Facts.Roster(),
            Backups = [.. BackupNote.Read(rows.Values)],
            ContentBackup = ContentBackupNote.Of(Facts.Instance()),
            Mirrors = [.. await ReadMirrorsAsync()],
            TreeProblems = [.. await CheckNotificationsAsync(), .. await TreeSnapshotHealth.CheckAsync(Context, Facts)],
            MissedSnapshots = Facts.Snapshots.Trees.Count(tree => TreeSnapshotHealth.HasMissed(tree.Value, Facts.Now)),
            Policies =
                Facts.Now - Policies?.ReadAt < PolicyHealth.MaxAge
                    ? Policies
                    : await new PolicyHealth(Context, Facts).ReadAsync(),
        };
        report = WithProblems(
            statuses is null
                ? await CountByWalkAsync(report, places)
                : report with
                {
                    Counts = report.Find(HealthReport.Service)?.Counts ?? report.Counts,
                }
        );
        if (report.Level == HealthLevel.Ok && !services.IsEmpty)
            report = await ConfirmAsync(report, places.View);

        // A large bin can be named for months, which must not prevent the confirmation.
        var quotas = await QuotaHealth.ReadAsync(Context, Facts);
        var notices = quotas.Concat(await ReplicaCountHealth.ReadAsync(Context, Facts));
        report = report with { Problems = [.. report.Problems.Concat(notices).OrderByDescending(one => one.Level)] };
        report = report with { Tolerance = await ReadToleranceAsync(report) };
        var risks = report.Tolerance.Nodes > 0 ? await SpaceHealth.ReadRisksAsync(Context, Facts) : [];
        report = report with { Problems = report.Problems.AddRange(risks), AreUploadsAtRisk = risks.Count > 0 };
        return SpaceHealth.IsLow(Facts) ? await AddHoldersAsync(report) : report;
    }

    /// <summary>Adds what holds the space to the advice of the worst problem that freeing it would solve.</summary>
    private async Task<HealthReport> AddHoldersAsync(HealthReport report)
    {
        var holders = await SpaceHolders.MeasureAsync(Context, Facts, QueryTimeout);
        report = report with { Holders = holders };
        if (report.Problems.FirstOrDefault(problem => problem.LacksSpace) is not { } worst)
            return report;

        string[] advice = holders is null
            ? [worst.Advice, "See what holds the space with 'eos df'."]
            : [holders.Summary, worst.Advice, .. holders.Steps(Facts)];
        return report with
        {
            Problems = report.Problems.Replace(worst, worst with { Advice = string.Join(' ', advice) }),
        };
    }

    /// <summary>
    /// Counts files by walking the namespace, for instances without indexes. Filesystems that have not reported since
    /// startup come from the configuration.
    /// </summary>
    private async Task<HealthReport> CountByWalkAsync(HealthReport report, LocationEvaluator places)
    {
        var unheard = places.View.Configuration.Filesystems.Keys.Where(fs => places.PresenceOf(fs) == Presence.Away);
        report = report with { HasIndexes = false, Absent = [.. report.Absent.Union(unheard).Order()] };
        if (report.Absent.IsEmpty)
            return report;
        var (counts, isComplete) = await Facts.Census.StepAsync(Context, Facts, report.Absent);
        return report with { Counts = counts, IsCounting = !isComplete };
    }

    private async Task<List<MirrorView>> ReadMirrorsAsync()
    {
        var (instance, mirrors) = (Facts.Instance(), new List<MirrorView>());
        foreach (
            var id in Facts
                .View()
                .Configuration.Trees.Keys.Where(id => MirrorView.Of(instance, id, "", null, Facts.Now) is not null)
                .Order()
        )
        {
            var status = await TreeRows.ReadAsync<MirrorStatus>(Context, id, TreeRows.Mirror);
            mirrors.Add(MirrorView.Of(instance, id, $"{await AscendAsync(id, [])}", status, Facts.Now)!);
        }

        return mirrors;
    }

    private async Task<List<HealthProblem>> CheckNotificationsAsync()
    {
        var problems = new List<HealthProblem>();
        foreach (var (key, bucket) in Facts.Instance().Section(NotificationSettings.BucketSection))
            problems.AddRange(
                MirrorView.ProblemsOf(
                    bucket,
                    await TreeRows.ReadAsync<NotifierStatus>(Context, Api.TreeSettings.IdOf(key), TreeRows.Notifier),
                    Facts.Now
                )
            );
        return problems;
    }

    private HealthReport WithProblems(HealthReport report)
    {
        HealthProblem[] problems =
        [
            .. HealthRules.Problems(report, report.Places!, report.Absent),
            .. SpaceHealth.Problems(Facts),
            .. report.Roster is { } roster
                ? MemberHealthRules.Problems(roster).Concat(RosterHealth.Problems(roster, Facts.Now))
                : [],
            .. report.Roster is { Master: "" } && !Facts.IsLearning
                ? [HealthRules.NoMaster]
                : Array.Empty<HealthProblem>(),
            .. AccessHealth.Problems(Facts.Instance()),
            .. DeletionVerbs.Problems(Facts.DeletionPause),
            .. NetworkHealth.Problems(Facts.Instance(), report.Roster),
            .. BackupNote.Problems(report.Backups, Facts.Now),
            .. report.ContentBackup?.Problems(Facts.Now) ?? [],
            .. report.Mirrors.SelectMany(mirror => mirror.Problems()),
            .. report.TreeProblems,
            .. report.Policies?.Problems ?? [],
        ];
        return report with { Problems = [.. problems.OrderByDescending(problem => problem.Level)] };
    }

    /// <summary>Checks for damage that is known but not counted yet, before the report is returned as OK.</summary>
    private async Task<HealthReport> ConfirmAsync(HealthReport report, ViewState view)
    {
        var unexamined = await HealthCounts.FindUnexaminedAsync(Context, view);
        var counts = await HealthCounts.CountNowAsync(Context, _head, Facts);
        var counted = report.Counts.SetItems(counts.ExceptBy(report.Counts.Keys, count => count.Key));
        return WithProblems(report with { Counts = counted, Unexamined = [.. unexamined] });
    }

    private async Task<FaultTolerance> ReadToleranceAsync(HealthReport report)
    {
        if (report.Unchecked.Any())
            return default;

        var census = FaultTolerance.Lowest(await HealthCounts.ReadCensusAsync(Context))
            ?? SpaceHealth.DefaultTolerance(Facts);
        var worstCase = await WorstCaseTolerance.ReadAsync(Context, report, census);
        var files = FaultTolerance.Lowest(report.Counts.Keys.Append(worstCase.Key))!.Value;

        // Without a roster, a single node stores the metadata.
        var nodes = report.Roster is { } roster ? MemberHealthRules.NodeTolerance(roster) : 0;
        return files with { Nodes = Math.Min(files.Nodes, nodes) };
    }
}
