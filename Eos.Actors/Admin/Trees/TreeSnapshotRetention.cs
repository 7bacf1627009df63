using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Admin.TreeSnapshotVerbs;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements the <c>snapshot</c> commands that decide how long snapshots stay.</summary>
internal static class TreeSnapshotRetention
{
    public static async Task<IFinal> ScheduleAsync(TreeOperation operation)
    {
        var f = operation.AdminContext;
        var (schedule, error) = TreeSnapshotSchedule.Parse([.. f.Request.Arguments.Skip(1)]);
        schedule = schedule with { LockSeconds = ParseLock(f.Option("lock")) ?? 0 };
        List<string> notes = [];
        var answer = await ChangeAsync(operation, (_, mark, tree) =>
        {
            if (error is not null)
                return Revision.Refuse(error.Why, error.Text);

            var (changed, dropped) = TreeSnapshotChanges.Reschedule(tree, schedule, f.Now);
            notes = [.. DescribeChange(tree, schedule, dropped)];
            return SetIfFits(mark, changed, snapshot => !snapshot.IsScheduled);
        });
        return answer is Report report ? report with { Lines = report.Lines.AddRange(notes) } : answer;
    }

    public static Task<IFinal> PauseAsync(TreeOperation operation) =>
        ChangeAsync(
            operation,
            (_, mark, tree) =>
                tree.PausedAt > 0
                    ? Revision.None
                    : TreeSnapshotTable.Set(mark, tree with { PausedAt = operation.AdminContext.Now.Seconds }, ""),
            $"success: the schedule of {operation.Top?.Path} creates and removes nothing until 'eos snapshot resume'"
        );

    public static Task<IFinal> ResumeAsync(TreeOperation operation) =>
        ChangeAsync(operation, (_, mark, tree) => TreeSnapshotTable.Set(mark, tree with { PausedAt = 0 }, ""));

    public static Task<IFinal> KeepAsync(TreeOperation operation) =>
        ChangeSnapshotAsync(
            operation,
            (mark, tree, snapshot) =>
                Replace(mark, tree, snapshot, snapshot with { IsScheduled = false, KeptUntil = 0 }),
            $"success: the snapshot {operation.AdminContext.Word(1)} stays until 'eos snapshot rm'"
        );

    public static async Task<IFinal> LockAsync(TreeOperation operation)
    {
        var f = operation.AdminContext;
        if (ParseLock(f.Word(2)) is not { } seconds)
            return new Refused(
                f.Request.Head.Op,
                Errno.Invalid,
                $"the time must be {LockSyntax}, but is '{PlainText.OneLine(f.Word(2))}'"
            );

        var until = f.Now.Seconds + seconds;
        return await ChangeSnapshotAsync(
            operation,
            (mark, tree, snapshot) =>
                snapshot.LockedUntil > until
                    ? Revision.Refuse(
                        Errno.NotPermitted,
                        $"the snapshot '{snapshot.Name}' is locked until {TimeOf(snapshot.LockedUntil)}, "
                            + "and a lock cannot be shortened"
                    )
                    : Replace(mark, tree, snapshot, snapshot with { LockedUntil = until }),
            $"success: the snapshot {f.Word(1)} is locked until {TimeOf(until)}"
        );
    }

    private static Revision Replace(
        DirectoryId mark,
        TreeSnapshotSettings tree,
        TreeSnapshot old,
        TreeSnapshot changed
    ) =>
        SetIfFits(mark, tree with { Snapshots = tree.Snapshots.Replace(old, changed) }, snapshot =>
            !snapshot.IsScheduled || snapshot.LockedUntil > snapshot.CreatedAt + tree.Schedule.LockSeconds
        );

    /// <param name="isExtra">Selects the snapshots that stay in addition to those of the schedule.</param>
    private static Revision SetIfFits(DirectoryId mark, TreeSnapshotSettings tree, Func<TreeSnapshot, bool> isExtra)
    {
        var needed = tree.Schedule.Capacity + tree.Snapshots.Count(isExtra);
        return needed > TreeSnapshotSettings.MaxSnapshots
            ? Revision.Refuse(
                Errno.Invalid,
                $"the schedule, its lock and the manual snapshots would keep up to {needed} snapshots, "
                    + $"but the limit is {TreeSnapshotSettings.MaxSnapshots}"
            )
            : TreeSnapshotTable.Set(mark, tree, "");
    }

    private static IEnumerable<string> DescribeChange(
        TreeSnapshotSettings old,
        TreeSnapshotSchedule schedule,
        List<TreeSnapshot> dropped
    )
    {
        if (dropped.Count > 0)
            yield return "The new schedule will remove these snapshots, unless you run 'eos snapshot keep':";
        foreach (var snapshot in dropped)
            yield return $"  {snapshot.Name} after {TimeOf(snapshot.EarliestExpiry)}";
        if (old.Schedule.LockSeconds > 0 && schedule.LockSeconds == 0)
            yield return "New snapshots are no longer locked, because --lock was not given.";
        if (old.PausedAt > 0)
            yield return "The schedule stays paused until 'eos snapshot resume'.";
    }
}
