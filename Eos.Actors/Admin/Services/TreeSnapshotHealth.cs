using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;

namespace Eos.Admin;

/// <summary>Finds the trees that miss their scheduled snapshots or have reached a limit.</summary>
internal static class TreeSnapshotHealth
{
    /// <summary>How late a scheduled snapshot may be, in seconds. A new master needs some time.</summary>
    private const long MaxDelay = 300;

    private const int MaxNamedHolders = 10;

    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(1);

    public static async Task<List<HealthProblem>> CheckAsync(IOperationContext context, OperationFacts facts)
    {
        var problems = new List<HealthProblem>();
        foreach (var (mark, tree) in facts.Snapshots.Trees.Where(one => one.Value.State != TreeSnapshotState.Ending))
        {
            var held = tree is { HasLimit: true, Snapshots.IsEmpty: false }
                ? await new TreeSnapshotStore(mark, facts, context).MeasureSpaceAsync(QueryTimeout)
                : default;
            var warnings = Check(tree, held, facts.Now);
            if (tree.Allowance is not null)
                warnings = warnings.Concat(await CheckAllowanceAsync(mark, context, facts));
            foreach (var (text, advice) in warnings)
            {
                var path = await DirectorySession.OfRoot(facts, context).AscendAsync(new DirectoryId(tree.Top), []);
                // A node that has just started may not know its disks, nor have made the snapshot that is due.
                problems.Add(
                    new(HealthLevel.Warning, "snapshots", $"the tree {path} {text}", advice)
                    {
                        IsTransient = facts.IsLearning,
                    }
                );
            }
        }

        if (facts.Roster() is not null && !facts.Snapshots.Trees.Values.Any(tree => tree.HasSchedule))
            problems.Add(await DescribeMissingScheduleAsync(context, facts));
        return problems;
    }

    public static IEnumerable<(string Text, string Advice)> Check(
        TreeSnapshotSettings tree,
        HeldSpace held,
        Instant now
    )
    {
        if (tree.Error.Length > 0)
            yield return (
                $"cannot have snapshots: {tree.Error}",
                "Remove the cause, and run 'eos snapshot enable' again."
            );
        if (TreeSnapshotChanges.FindLimit(tree, isScheduled: true, held) is { } limit)
            yield return (
                $"gets no new snapshots, because it {limit}",
                "Wait for scheduled snapshots to expire, remove some with 'eos snapshot rm', "
                    + "or raise the limit with 'eos snapshot enable --limit'."
            );
        if (tree.PausedAt > 0)
            yield return (
                $"gets no scheduled snapshots, because they were paused at {TreeSnapshotVerbs.TimeOf(tree.PausedAt)}",
                "Run 'eos snapshot resume'."
            );
        if (HasMissed(tree, now))
            yield return (
                $"has missed a scheduled snapshot, and has got none since {TreeSnapshotVerbs.TimeOf(tree.ScheduledAt)}",
                "Check the other warnings and the master's log."
            );
    }

    public static bool HasMissed(TreeSnapshotSettings tree, Instant now) =>
        tree is { ScheduledAt: > 0, State: not TreeSnapshotState.Ending }
        && tree.IsDue(now.Seconds)
        && tree.IsDue(now.Seconds - MaxDelay);

    /// <summary>Trees do not nest, so the advice names an existing tree if there is one.</summary>
    private static async Task<HealthProblem> DescribeMissingScheduleAsync(
        IOperationContext context,
        OperationFacts facts
    )
    {
        var tree = facts
            .View()
            .Configuration.Trees.Where(one => one.Value.IsClosed)
            .Select(one => one.Key)
            .Order()
            .FirstOrDefault();
        var path = tree == default ? null : await DirectorySession.OfRoot(facts, context).AscendAsync(tree, []);
        var top = path?.ToString() ?? $"/eos/{facts.Settings.Instance}";
        return new(
            HealthLevel.Ok,
            "settings",
            "no snapshots are scheduled, so overwritten files cannot be restored",
            $"Run 'eos snapshot schedule {top} {TreeSnapshotSchedule.Default}'."
        );
    }

    /// <summary>Reads the quota nodes again, because a larger quota may have raised the allowance.</summary>
    private static async Task<IEnumerable<(string Text, string Advice)>> CheckAllowanceAsync(
        DirectoryId mark,
        IOperationContext context,
        OperationFacts facts
    )
    {
        var report = await HistoryReport.ReadAsync(context, mark);
        var holders = report.Holders.Where(held => held.Excess > 0).Take(MaxNamedHolders).ToList();
        var replies = await Task.WhenAll(
            holders.Select(held =>
                context.AskDirectoryAsync(new QuotaProtocol.ReadQuota(new(held.Node), facts.NewOp()), QueryTimeout)
            )
        );
        return holders
            .Zip(replies, (held, reply) =>
                reply is QuotaProtocol.QuotaRead read ? held with { Excess = HistoryUse.Of(read.Book).Excess } : held
            )
            .Where(held => held.Excess > 0)
            .Select(held =>
                (
                    $"holds {ByteCount.Format(held.Excess)} more than the snapshot allowance for {held.Holder}, "
                        + "which counts against its quota",
                    "See 'eos snapshot ls'. Raise the quota or the allowance, or use 'eos snapshot exclude'."
                )
            );
    }
}
