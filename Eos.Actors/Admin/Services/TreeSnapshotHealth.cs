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
            var store =
                tree.MaxBytes == 0
                    ? null
                    : await context.AskDirectoryAsync(
                        new DirectoryProtocol.Peek(mark, facts.NewOp(), "", 1),
                        QueryTimeout
                    );
            var warnings = Check(tree, (store as DirectoryProtocol.Page)?.Tree.Bytes ?? 0, facts.Now);
            if (tree.Allowance is not null)
                warnings = warnings.Concat(await CheckAllowanceAsync(mark, context, facts));
            foreach (var (text, advice) in warnings)
            {
                var path = await DirectorySession.OfRoot(facts, context).AscendAsync(new DirectoryId(tree.Top), []);
                problems.Add(new(HealthLevel.Warning, "snapshots", $"the tree {path} {text}", advice));
            }
        }

        return problems;
    }

    public static IEnumerable<(string Text, string Advice)> Check(
        TreeSnapshotSettings tree,
        ulong heldBytes,
        Instant now
    )
    {
        if (tree.Error.Length > 0)
            yield return (
                $"cannot have snapshots: {tree.Error}",
                "Remove the cause, and run 'eos snapshot enable' again."
            );
        if (TreeSnapshotChanges.FindLimit(tree, isScheduled: true, heldBytes) is { } limit)
            yield return (
                $"gets no new snapshots, because it {limit}",
                "Wait for scheduled snapshots to expire, remove some with 'eos snapshot rm', "
                    + "or raise the size with 'eos snapshot enable --limit'."
            );
        if (tree.PausedAt > 0)
            yield return (
                $"gets no scheduled snapshots, because they were paused at {TreeSnapshotVerbs.TimeOf(tree.PausedAt)}",
                "Run 'eos snapshot resume'."
            );
        if (HasMissed(tree, now))
            yield return (
                $"has missed a scheduled snapshot; the last one is from {TreeSnapshotVerbs.TimeOf(tree.ScheduledAt)}",
                "Check the other warnings and the master's log."
            );
    }

    public static bool HasMissed(TreeSnapshotSettings tree, Instant now) =>
        tree is { ScheduledAt: > 0, State: not TreeSnapshotState.Ending }
        && tree.IsDue(now.Seconds)
        && tree.IsDue(now.Seconds - MaxDelay);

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
