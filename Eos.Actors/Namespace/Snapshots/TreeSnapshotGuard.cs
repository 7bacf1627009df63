using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Views;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Rejects the changes that would destroy or hide what snapshots show.</summary>
internal static class TreeSnapshotGuard
{
    /// <summary>Returns the decision, or an error in its place.</summary>
    public static Decision Check(DirectoryState s, object message, Decision decision, Func<ViewState> view, Facts facts)
    {
        if (decision.Events.IsEmpty || s.Self is not { } self)
            return decision;

        if (FindUnpreservedUpdate(s, message) is var (mark, epoch))
            return view().Configuration.Snapshots[mark]?.LatestEpoch > epoch
                ? Decision.Answer(
                    new FstProtocol.CommitRefused(
                        ((FstProtocol.CommitFile)message).Op,
                        Errno.Busy,
                        "a snapshot was created during the update; repeat the update"
                    )
                )
                : decision;

        if (self.Snapshots == default || message is not ICommand c || c is Adopt or FinishMove)
            return decision;

        var error = TreeSnapshotIds.IsStore(self.Snapshots, self.Id)
            ? CheckStore(s, c, decision)
            : CheckTree(s, c, decision, view().Configuration.Snapshots);
        return error is null ? decision
            : c is CommitMove move ? MoveRules.Abort(move, error, facts)
            : c.Refuse(error);
    }

    /// <summary>
    /// Returns the tree and the epoch at its open, if the message commits an update that overwrites data of which there
    /// is no copy. Such an update is valid only until the next snapshot.
    /// </summary>
    public static (DirectoryId Mark, ulong Epoch)? FindUnpreservedUpdate(DirectoryState s, object message) =>
        message is FstProtocol.CommitFile commit
        && s.Opens.GetValueOrDefault(commit.Open)
            is { Plan: { Updates: not null, Lineage: null, IsPreserved: false } plan } open
        && s.Entries.Find(open.Name) is FileEntry { File: { Content.Size: > 0 } file }
        && PreservationRules.MarkOf(s.Self!, file) is { Value: > 0 } mark
            ? (mark, plan.SnapshotEpoch)
            : null;

    private static Refusal? CheckStore(DirectoryState s, ICommand c, Decision decision) =>
        c.Call.Caller is not { IsRoot: true, App: TreeSnapshotProtocol.KeeperApp }
        && (
            c is OpenFile or Seal or PrepareMove
            || ChangesOf(s, decision).Any(one => DataOf(one.Old) != DataOf(one.New))
        )
            ? new(Errno.ReadOnly, "holds the files that snapshots preserve; use 'eos snapshot rm'")
            {
                Reason = ErrorReason.ReadOnlyTree,
            }
            : null;

    private static Refusal? CheckTree(DirectoryState s, ICommand c, Decision decision, TreeSnapshotTable trees)
    {
        const string reserved = TreeSnapshotSettings.DirectoryName;
        if (trees[s.Self!.Snapshots] is null)
            return null;
        if (c is TreeSnapshotSpaceProtocol.SetExclusion change && trees[s.Self.Snapshots]!.LatestEpoch > change.Epoch)
            return new(Errno.Busy, "a snapshot was created meanwhile");
        if (c is ChangeTape tape && s.Self.Exclusion.ForFile(tape.Name).IsActive)
            return null; // The gateway has checked the earlier snapshots.
        if (c is TakeVersion salvaged && s.Self.Exclusion.ForFile(salvaged.Name).IsActive)
            return null; // A salvage only records that the copies on disk are gone.
        if (decision.Events.Any(e => e is Sealed))
            return trees.CheckRemoval(s.Self.Id);

        var names = decision.Events.SelectMany(e => e.TouchedIn(s).Names).ToList();
        if (
            (names.Contains(reserved) || c is PrepareMove { Name: reserved })
            && s.Entries.Find(reserved) is null
            && !TreeRules.IsMirror(c.Call.Caller)
        )
            return new(Errno.ReadOnly, $"the name '{reserved}' is reserved for snapshots")
            {
                Reason = ErrorReason.ReadOnlyTree,
            };

        return
            names.Exists(name => s.Entries.Find(name) is FileEntry entry && entry.File.IsOnTape())
            && ChangesOf(s, decision)
                .Any(one => one is (FileEntry old, FileEntry now) && !old.File.IsOffline() && now.File.IsOffline())
            ? new(
                Errno.NotPermitted,
                "a file in a tree with snapshots cannot be evicted; run 'eos snapshot exclude' on its directory"
            )
            : null;
    }

    private static IEnumerable<(DirectoryEntry? Old, DirectoryEntry? New)> ChangesOf(
        DirectoryState s,
        Decision decision
    )
    {
        var after = decision.Events.Aggregate(s, (state, e) => state.Apply(e));
        return decision
            .Events.SelectMany(e => e.TouchedIn(s).Names)
            .Select(name => (s.Entries.Find(name), after.Entries.Find(name)));
    }

    private static (ulong Id, ulong Size) DataOf(DirectoryEntry? entry) =>
        entry is FileEntry { File: var file }
            ? (file.Id.Value, file.Content.Size)
            : ((entry as ChildEntry)?.Id.Value ?? 0, 0);
}
