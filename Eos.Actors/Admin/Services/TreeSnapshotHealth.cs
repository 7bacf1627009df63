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
            foreach (var (text, advice) in Check(tree, (store as DirectoryProtocol.Page)?.Tree.Bytes ?? 0, facts.Now))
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
                "Remove snapshots with 'eos snapshot rm', or raise the size with 'eos snapshot enable --limit'."
            );
        if (
            tree.ScheduledAt > 0
            && tree.Schedule.IsDue(tree.ScheduledAt, now.Seconds)
            && tree.Schedule.IsDue(tree.ScheduledAt, now.Seconds - MaxDelay)
        )
            yield return (
                $"has missed a scheduled snapshot; the last one is from {TreeSnapshotVerbs.TimeOf(tree.ScheduledAt)}",
                "Check the other warnings and the master's log."
            );
    }
}
