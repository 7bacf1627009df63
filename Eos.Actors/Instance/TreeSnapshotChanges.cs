using Eos.Api;
using Eos.Kernel;

namespace Eos.Instance;

/// <summary>
/// The configuration changes that create and remove snapshots. Each is one commit, at any size of tree.
/// </summary>
internal static class TreeSnapshotChanges
{
    private const int Hour = 3600,
        GraceHours = 24;

    /// <param name="snapshot">The new snapshot, whose epoch and slot are assigned here.</param>
    public static Revision Create(InstanceState now, DirectoryId mark, TreeSnapshot snapshot, HeldSpace held)
    {
        if (TreeSnapshotTable.Of(now)[mark] is not { State: TreeSnapshotState.Ready } tree || !IsTree(now, tree))
            return Revision.Refuse(Errno.TryAgain, "the tree is not ready for snapshots; see 'eos snapshot ls'");
        if (tree.Find(snapshot.Name) is not null)
            return Revision.Refuse(Errno.Exists, $"the snapshot '{snapshot.Name}' exists");
        if (FindLimit(tree, snapshot.IsScheduled, held) is { } limit)
            return Revision.Refuse(Errno.NoSpace, $"the tree {limit}");

        var added = tree.With(snapshot with { Epoch = now.Changes + 1 });
        return TreeSnapshotTable.Set(
            mark,
            snapshot.IsScheduled ? added with { ScheduledAt = snapshot.CreatedAt } : added,
            $"snapshot create cid:{tree.Top} {snapshot.Name}"
        );
    }

    /// <summary>Creates the scheduled snapshot, unless it is not due, or another master has created it.</summary>
    public static Revision CreateIfDue(
        InstanceState now,
        DirectoryId mark,
        Instant time,
        long syncedAt,
        HeldSpace held
    ) =>
        TreeSnapshotTable.Of(now)[mark] is { } tree && tree.IsDue(time.Seconds)
            ? Create(
                now,
                mark,
                new(0, 0, TreeSnapshot.NameAt(time), time.Seconds)
                {
                    IsScheduled = true,
                    LockedUntil = tree.Schedule.LockSeconds > 0 ? time.Seconds + tree.Schedule.LockSeconds : 0,
                    SyncedAt = syncedAt,
                },
                held
            )
            : Revision.None;

    /// <summary>
    /// Records a period whose snapshot the size limit prevents, so that old snapshots expire as they would without the
    /// limit. The snapshot stays due.
    /// </summary>
    public static Revision SkipIfFull(InstanceState now, DirectoryId mark, Instant time, HeldSpace held)
    {
        if (TreeSnapshotTable.Of(now)[mark] is not { } tree || !tree.IsDue(time.Seconds) || !tree.IsFull(held))
            return Revision.None;
        if (tree.SkippedAt is [.., var last] && !tree.Schedule.IsDue(last, time.Seconds))
            return Revision.None;

        var earlier = (tree.SkippedAt ?? []).Where(at => at < time.Seconds);
        var skipped = tree with { SkippedAt = tree.Schedule.Trim([.. earlier, time.Seconds]) };
        return TreeSnapshotTable.Set(mark, skipped, $"snapshot skip cid:{tree.Top} {TreeSnapshot.NameAt(time)}");
    }

    /// <summary>
    /// Replaces the schedule. The snapshots that would expire within a day because of that stay for a day.
    /// </summary>
    public static (TreeSnapshotSettings Tree, List<TreeSnapshot> Dropped) Reschedule(
        TreeSnapshotSettings tree,
        TreeSnapshotSchedule schedule,
        Instant time
    )
    {
        var dropped = new HashSet<ulong>();
        List<long> times = [.. tree.SkippedAt ?? []];
        for (var hour = 0; hour <= GraceHours; hour++)
        {
            times.Add(time.Seconds + (hour * Hour));
            var anyway = tree.Schedule.FindExpired(tree.Snapshots, times).Where(one => one.KeptUntil == 0);
            dropped.UnionWith(schedule.FindExpired(tree.Snapshots, times).Except(anyway).Select(one => one.Epoch));
        }

        var until = time.Seconds + (GraceHours * Hour);
        var changed = tree with
        {
            Schedule = schedule,
            StartsAt = 0,
            ScheduledAt = tree.HasSchedule && tree.Snapshots.Any(one => one.IsScheduled) ? tree.ScheduledAt : 0,
            Snapshots = [.. tree.Snapshots.Select(WithGrace)],
        };
        return (changed, [.. changed.Snapshots.Where(one => dropped.Contains(one.Epoch))]);

        TreeSnapshot WithGrace(TreeSnapshot snapshot)
        {
            if (!dropped.Contains(snapshot.Epoch))
                return snapshot with { KeptUntil = 0 };
            return snapshot.KeptUntil > 0 ? snapshot : snapshot with { KeptUntil = until };
        }
    }

    /// <summary>Ends the schedule and the snapshots of a tree, unless one is locked.</summary>
    public static Revision RemoveAll(InstanceState now, DirectoryId mark, Instant expiryTime)
    {
        if (TreeSnapshotTable.Of(now)[mark] is not { } tree)
            return Revision.None;
        if (tree.Snapshots.FirstOrDefault(one => one.LockedUntil > expiryTime.Seconds) is { } locked)
            return Revision.Refuse(
                Errno.NotPermitted,
                $"the snapshot '{locked.Name}' is locked; see 'eos snapshot ls'"
            );

        var ended = tree.Without(tree.Snapshots) with { State = TreeSnapshotState.Ending };
        return TreeSnapshotTable.Set(mark, ended, "");
    }

    /// <summary>Removes the scheduled snapshots that are neither kept nor locked.</summary>
    public static Revision RemoveExpired(InstanceState now, DirectoryId mark, Instant expiryTime) =>
        TreeSnapshotTable.Of(now)[mark] is { PausedAt: 0 } tree
        && tree
            .Schedule.FindExpired(tree.Snapshots, tree.SkippedAt)
            .Where(one => one.EarliestExpiry < expiryTime.Seconds)
            .ToList()
            is [_, ..] expired
            ? TreeSnapshotTable.Set(
                mark,
                tree.Without(expired),
                $"snapshot rm cid:{tree.Top} {string.Join(' ', expired.Select(one => one.Name))}"
            )
            : Revision.None;

    /// <summary>
    /// Describes the limit that prevents a new snapshot, or returns null. The schedule's share is reserved.
    /// </summary>
    public static string? FindLimit(TreeSnapshotSettings tree, bool isScheduled, HeldSpace held)
    {
        const int max = TreeSnapshotSettings.MaxSnapshots;
        if (tree.IsFull(held))
            return "has reached its limit for preserved files: "
                + (
                    tree.MaxBytes > 0
                        ? $"{ByteCount.Format(held.Bytes)} of {ByteCount.Format(tree.MaxBytes)}"
                        : $"{ByteCount.Format(held.Physical)}, which is at least {tree.MaxPercent}% of the disks"
                );
        var manual = tree.Snapshots.Count(snapshot => !snapshot.IsScheduled);
        return tree.Snapshots.Length >= max || (!isScheduled && manual + tree.Schedule.Capacity >= max)
            ? $"has reached the limit of {max} snapshots, which includes those that its schedule keeps"
            : null;
    }

    /// <summary>Checks whether the directory is still the root of a tree whose border renames cannot cross.</summary>
    public static bool IsTree(InstanceState now, TreeSnapshotSettings tree) =>
        now[TreeSettings.Section, TreeSettings.KeyOf(new(tree.Top))] is { } text && TreeSettings.Parse(text).IsClosed;
}
