using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <remarks>Files that were removed and wait for their replicas to be deleted.</remarks>
public sealed partial record DirectoryState
{
    /// <summary>
    /// Their records, by number: pages, as entries have, so that many are neither in memory nor in each snapshot.
    /// </summary>
    public EntryPages Detached { get; init; } = EntryPages.Empty;

    /// <summary>Those that mounts had open, and until when their replicas stay.</summary>
    internal ImmutableSortedDictionary<FileId, Instant> Kept { get; init; } =
        ImmutableSortedDictionary<FileId, Instant>.Empty;

    /// <summary>About what it takes in memory.</summary>
    public long Bytes => Entries.Bytes + (Detached.Count == 0 ? 0 : Detached.Bytes) + (Self?.Bytes ?? 0);

    /// <summary>All pages that a snapshot stores.</summary>
    public IEnumerable<EntryPage> Pages => Entries.Pages.Concat(Detached.Pages);

    /// <summary>Under which name the record of a detached file stands.</summary>
    public static string DetachedKey(FileId file) => file.Value.ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>With the name that it had, and who has not deleted it yet; null: there is none.</summary>
    public FileEntry? DetachedOf(FileId file) =>
        Detached.Find(DetachedKey(file)) is DetachedEntry detached
            ? new FileEntry(detached.LastName, detached.File) { Unlinked = UnlinkedOf(file) }
            : null;

    /// <summary>Filesystems that have not said yet that they have deleted the file.</summary>
    public ImmutableArray<FsId> UnlinkedOf(FileId file) =>
        Unlinked.IsEmpty ? [] : [.. Unlinked.Where(u => u.Value.Contains(file)).Select(u => u.Key)];

    /// <summary>An entry as it is shown: with the filesystems that are to delete a replica of it.</summary>
    internal DirectoryEntry Shown(DirectoryEntry entry)
    {
        if (Unlinked.IsEmpty || entry is not FileEntry file)
            return entry;
        var unlinked = UnlinkedOf(file.File.Id);
        return unlinked.IsEmpty ? entry : file with { Unlinked = unlinked };
    }

    /// <summary>
    /// The file has no name here any more: its replicas wait to be deleted, and its record waits for them.
    /// </summary>
    private DirectoryState WithDetached(string lastName, FileRecord file)
    {
        var next = WithUnlinked(file.Id, file.Content.Locations);
        if (!next.IsUnlinked(file.Id) && (file.Opened is null || file.Opened.Successor == file.Id))
            return next;
        return next.WithDetachedEntry(new DetachedEntry(DetachedKey(file.Id), file.WithLocations([]), lastName));
    }

    /// <summary>The record of a file without replicas stays only while a mount may have it open.</summary>
    internal DirectoryState WithDetachedEntry(DetachedEntry entry)
    {
        var (id, hasReplicas) = (entry.File.Id, IsUnlinked(entry.File.Id));
        if (entry.File.Opened is not { } state)
            return this with
            {
                Detached = hasReplicas ? Detached.Set(entry) : Detached.Remove(entry.Name),
                Kept = Kept.Remove(id),
            };
        var until =
            !hasReplicas && state.Delegation?.Until > state.OpenUntil ? state.Delegation.Until : state.OpenUntil;
        return this with { Detached = Detached.Set(entry), Kept = Kept.SetItem(id, until) };
    }

    /// <summary>The filesystem has deleted these files, or nobody waits for it. Records that nobody needs go.</summary>
    internal DirectoryState WithDeletionsForgotten(FsId fs, ImmutableArray<FileId> files)
    {
        if (!Unlinked.TryGetValue(fs, out var waiting))
            return this;
        var left = waiting.Except(files);
        var next = this with { Unlinked = left.IsEmpty ? Unlinked.Remove(fs) : Unlinked.SetItem(fs, left) };
        var gone = files.RemoveAll(next.IsUnlinked);
        return next with
        {
            Detached = gone.Aggregate(Detached, (pages, file) => pages.Remove(DetachedKey(file))),
            Kept = Kept.RemoveRange(gone),
        };
    }

    internal DirectoryState WithDetachedDropped(FileId file) => WithoutDeletionsOf(file, UnlinkedOf(file));

    private DirectoryState WithoutDeletionsOf(FileId file, ImmutableArray<FsId> filesystems) =>
        filesystems.Aggregate(this, (state, fs) => state.WithDeletionsForgotten(fs, [file]));

    private bool IsUnlinked(FileId file) => Unlinked.Values.Any(files => files.Contains(file));
}
