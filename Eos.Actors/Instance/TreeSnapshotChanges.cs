using Eos.Api;
using Eos.Kernel;

namespace Eos.Instance;

/// <summary>
/// The configuration changes that create and remove snapshots. Each is one commit, at any size of tree.
/// </summary>
internal static class TreeSnapshotChanges
{
    /// <param name="snapshot">The new snapshot, whose epoch and slot are assigned here.</param>
    /// <param name="heldBytes">The size of the tree's preserved files.</param>
    public static Revision Create(InstanceState now, DirectoryId mark, TreeSnapshot snapshot, ulong heldBytes)
    {
        if (TreeSnapshotTable.Of(now)[mark] is not { State: TreeSnapshotState.Ready } tree || !IsTree(now, tree))
            return Revision.Refuse(Errno.TryAgain, "the tree is not ready for snapshots; see 'eos snapshot ls'");
        if (tree.Find(snapshot.Name) is not null)
            return Revision.Refuse(Errno.Exists, $"the snapshot '{snapshot.Name}' exists");
        if (FindLimit(tree, snapshot.IsScheduled, heldBytes) is { } limit)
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
        ulong heldBytes
    ) =>
        TreeSnapshotTable.Of(now)[mark] is { } tree && tree.Schedule.IsDue(tree.ScheduledAt, time.Seconds)
            ? Create(
                now,
                mark,
                new(0, 0, TreeSnapshot.NameAt(time), time.Seconds)
                {
                    IsScheduled = true,
                    LockedUntil = tree.Schedule.LockSeconds > 0 ? time.Seconds + tree.Schedule.LockSeconds : 0,
                    SyncedAt = syncedAt,
                },
                heldBytes
            )
            : Revision.None;

    /// <summary>Removes the scheduled snapshots that are neither kept nor locked.</summary>
    public static Revision RemoveExpired(InstanceState now, DirectoryId mark, Instant expiryTime) =>
        TreeSnapshotTable.Of(now)[mark] is { } tree
        && tree.Schedule.FindExpired(tree.Snapshots).Where(one => one.LockedUntil < expiryTime.Seconds).ToList()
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
    public static string? FindLimit(TreeSnapshotSettings tree, bool isScheduled, ulong heldBytes)
    {
        const int max = TreeSnapshotSettings.MaxSnapshots;
        if (tree.MaxBytes > 0 && heldBytes >= tree.MaxBytes)
            return $"has reached its limit for preserved files: "
                + $"{ByteCount.Format(heldBytes)} of {ByteCount.Format(tree.MaxBytes)}";
        var manual = tree.Snapshots.Count(snapshot => !snapshot.IsScheduled);
        return tree.Snapshots.Length >= max || (!isScheduled && manual + tree.Schedule.Capacity >= max)
            ? $"has reached the limit of {max} snapshots, which includes those that its schedule keeps"
            : null;
    }

    /// <summary>Checks whether the directory is still the root of a tree whose border renames cannot cross.</summary>
    public static bool IsTree(InstanceState now, TreeSnapshotSettings tree) =>
        now[TreeSettings.Section, TreeSettings.KeyOf(new(tree.Top))] is { } text && TreeSettings.Parse(text).IsClosed;
}
