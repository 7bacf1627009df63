using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Views;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Keeps the data that snapshots may show. A directory deletes only files that are newer than the latest snapshot. It
/// hands over the others, and the tree's worker deletes those that no snapshot needs.
/// </summary>
internal static class PreservationRules
{
    /// <summary>Returns the mark of the tree whose snapshots may show the file, or 0.</summary>
    public static DirectoryId MarkOf(DirectoryRecord directory, FileRecord file) =>
        TreeSnapshotIds.IsStore(directory.Snapshots, directory.Id) ? default
        : directory.Snapshots != default ? directory.Snapshots
        : file.Snapshots;

    /// <summary>Gives a file that leaves its directory the mark, so that these rules follow it.</summary>
    public static FileRecord Leaving(DirectoryRecord directory, FileRecord file) =>
        directory.Snapshots == default ? file : file with { Snapshots = directory.Snapshots };

    /// <summary>Checks whether a file of the right lineage has the data of a state with this size.</summary>
    public static bool Covers(FileRecord file, ulong size) =>
        file.Content.Size >= size && !file.Content.Locations.IsEmpty;

    /// <summary>
    /// Checks whether a file takes the name of a preserved one, such as the copy for an update that was aborted before
    /// the file grew.
    /// </summary>
    public static bool Supersedes(FileRecord arriving, FileRecord preserved) =>
        !arriving.Content.Locations.IsEmpty && !Covers(preserved, arriving.Content.Size);

    /// <summary>Returns the adoption of a file that supersedes a preserved one, or null for any other.</summary>
    public static Decision? AdoptLonger(DirectoryState s, Adopt c, Facts facts) =>
        TreeSnapshotIds.IsStore(s.Self!.Snapshots, s.Self.Id)
        && s.Entries.Find(c.Name) is FileEntry { File: var shorter }
        && Supersedes(c.File, shorter)
            ? Decision.Accept(
                new FileAdopted(c.StampAt(facts), c.Name, c.File, []) { Unlinked = c.Unlinked },
                c.Done(),
                [.. DeletionRules.OrdersFor(c.Directory, shorter)]
            )
            : null;

    /// <summary>Appends the events that turn deletions of files that a snapshot may show into handovers.</summary>
    /// <param name="after">The state after the decision's events.</param>
    public static Decision Add(DirectoryState before, Decision decision, DirectoryState after, Func<ViewState> view)
    {
        var shown = MarkedDeletions(before, decision, after).FindAll(one => MayBeShown(one.File, one.Mark, view()));
        var named = shown.Count == 0 ? [] : FilesIn(after, NamesOf(before, decision)).ToList();
        foreach (var (file, mark) in shown)
        {
            var removed = after.DetachedOf(file.Id)!;
            var name = PreservedName.Of(file);
            var keepsInode = named.TrueForAll(other => other.Inode != file.Inode);
            var record = removed.File with
            {
                Content = file.Content,
                Attributes = file.Attributes.Clear(),
                Origin = keepsInode ? file.Origin : default,
                Snapshots = mark,
            };
            var leaves = new Handover(
                after.Handed + 1,
                default,
                name.DirectoryIn(mark),
                $"{name}",
                record,
                VersionRules.All,
                null
            )
            {
                Unlinked = removed.Unlinked.RemoveRange(file.Content.Holders),
            };
            after = after.WithOutboxEntry(leaves);

            // The store can share its commits only if it receives several files for each of its directories.
            var mayDefer = shown.Count > TreeSnapshotIds.StoreDirectories;
            decision = WithoutDeletions(decision, file.Id)
                .And(new TreeSnapshotProtocol.FilePreserved(decision.Events[0].Stamp, leaves))
                .And(new Effect.SendCommand(HandoverRules.CreateAdopt(after, leaves) with { MayDefer = mayDefer }));
        }

        return decision;
    }

    /// <summary>
    /// Returns the rows that make the store reject the remaining deletions if the node's view lacks a new snapshot.
    /// </summary>
    public static IEnumerable<SystemProtocol.IndexOp> ConditionsFor(
        DirectoryState before,
        Decision decision,
        DirectoryState after
    ) =>
        MarkedDeletions(before, decision, after)
            .GroupBy(one => one.Mark, one => one.File.Content.FirstEpoch)
            .Select(tree => UndoRows.RequireEpoch(tree.Key, tree.Min() - 1));

    /// <summary>A removed snapshot counts too: the handover makes the worker delete any copy made for it.</summary>
    private static bool MayBeShown(FileRecord file, DirectoryId mark, ViewState view) =>
        PreservedName.Of(file).File != file.Id
        || view.Configuration.Snapshots[mark] is not { } tree
        || tree.LastEpoch >= file.Content.FirstEpoch;

    /// <summary>Returns the files whose data a decision deletes in a tree with snapshots.</summary>
    private static List<(FileRecord File, DirectoryId Mark)> MarkedDeletions(
        DirectoryState before,
        Decision decision,
        DirectoryState after
    )
    {
        if (ReferenceEquals(before.Detached, after.Detached))
            return [];

        var files = FilesIn(before, NamesOf(before, decision)).Concat(FilesInTransit(before, decision));
        return
        [
            .. from file in files.DistinctBy(one => one.Id)
            let mark = MarkOf(before.Self!, file)
            where mark != default && file.Content is { Size: > 0, Locations.IsEmpty: false }
            where after.DetachedOf(file.Id) is not null
            select (file, mark),
        ];
    }

    private static IEnumerable<string> NamesOf(DirectoryState before, Decision decision) =>
        decision.Events.SelectMany(e => e.TouchedIn(before).Names);

    private static IEnumerable<FileRecord> FilesIn(DirectoryState s, IEnumerable<string> names) =>
        names.Select(name => s.Entries.Find(name)).OfType<FileEntry>().Select(entry => entry.File);

    /// <summary>Returns the files that may be deleted without having had a name in the directory.</summary>
    private static IEnumerable<FileRecord> FilesInTransit(DirectoryState before, Decision decision) =>
        decision
            .Events.Select(e =>
                e switch
                {
                    FileAdopted adopted => adopted.File,
                    HandoverEnded { Lost: true } ended
                        when before.Outbox[ended.Number] is var lost
                            && !TreeSnapshotIds.IsStore(lost.File.Snapshots, lost.To) => lost.File,
                    _ => null,
                }
            )
            .OfType<FileRecord>();

    private static Decision WithoutDeletions(Decision decision, FileId file) =>
        decision with
        {
            Effects = decision.Effects.RemoveAll(effect =>
                effect is Effect.DeleteReplicas { Order.Files: [var only] } && only == file
            ),
        };
}
