using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Keeps the data that snapshots may show. A directory does not know what they show, so it hands over every file that
/// it would delete, and the tree's worker deletes those that no snapshot needs.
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

    /// <summary>Appends the events that turn a decision's deletions of marked files into handovers.</summary>
    /// <param name="after">The state after the decision's events.</param>
    public static Decision Add(DirectoryState before, Decision decision, DirectoryState after)
    {
        if (ReferenceEquals(before.Detached, after.Detached))
            return decision;

        var names = decision.Events.SelectMany(e => e.TouchedIn(before).Names).Distinct().ToList();
        var stamp = decision.Events[0].Stamp;
        foreach (var file in FilesIn(before, names).Concat(FilesInTransit(before, decision)).DistinctBy(one => one.Id))
        {
            if (
                file.Content is not { Size: > 0, Locations.IsEmpty: false }
                || MarkOf(before.Self!, file) is not { Value: > 0 } mark
                || after.DetachedOf(file.Id) is not { } removed
            )
                continue;

            var name = PreservedName.Of(file);
            var keepsInode = FilesIn(after, names).All(other => other.Inode != file.Inode);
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
            decision = WithoutDeletions(decision, file.Id)
                .And(new TreeSnapshotProtocol.FilePreserved(stamp, leaves))
                .And(HandoverRules.Order(after, leaves));
        }

        return decision;
    }

    private static IEnumerable<FileRecord> FilesIn(DirectoryState s, List<string> names) =>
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
