using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <remarks>This part tracks removed files whose replicas have not been deleted yet.</remarks>
public sealed partial record DirectoryState
{
    /// <summary>The records of removed files by id, paged so that they don't fill memory or every snapshot.</summary>
    public EntryPages Detached { get; init; } = EntryPages.Empty;

    /// <summary>The removed files that mounts had open, each with the time until which its replicas are kept.</summary>
    internal ImmutableSortedDictionary<FileId, Instant> Kept { get; init; } =
        ImmutableSortedDictionary<FileId, Instant>.Empty;

    /// <summary>The approximate size of this state in memory, in bytes.</summary>
    public long Bytes => Entries.Bytes + (Detached.Count == 0 ? 0 : Detached.Bytes) + (Self?.Bytes ?? 0);

    /// <summary>All pages that a snapshot stores.</summary>
    public IEnumerable<EntryPage> Pages => Entries.Pages.Concat(Detached.Pages);

    /// <summary>Returns the key under which the record of a removed file is stored.</summary>
    public static string DetachedKey(FileId file) => file.Value.ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>Returns a removed file with its last name and pending deletions, or null if it has no record.</summary>
    public FileEntry? DetachedOf(FileId file) =>
        Detached.Find(DetachedKey(file)) is DetachedEntry detached
            ? new FileEntry(detached.LastName, detached.File) { Unlinked = UnlinkedOf(file) }
            : null;

    /// <summary>Returns the filesystems that have not yet confirmed the deletion of the file.</summary>
    public ImmutableArray<FsId> UnlinkedOf(FileId file) =>
        Unlinked.IsEmpty ? [] : [.. Unlinked.Where(u => u.Value.Contains(file)).Select(u => u.Key)];

    /// <summary>Returns the entry with the list of filesystems that must still delete a replica of its file.</summary>
    internal DirectoryEntry WithUnlinkedLocations(DirectoryEntry entry)
    {
        if (Unlinked.IsEmpty || entry is not FileEntry file)
            return entry;
        var unlinked = UnlinkedOf(file.File.Id);
        return unlinked.IsEmpty ? entry : file with { Unlinked = unlinked };
    }

    /// <summary>
    /// Queues the replicas of a removed file for deletion, and keeps its record until they are deleted.
    /// </summary>
    private DirectoryState WithDetached(string lastName, FileRecord file)
    {
        var next = WithUnlinked(file.Id, file.Content.Holders);
        if (!next.IsUnlinked(file.Id) && (file.Opened is null || file.Opened.Successor == file.Id))
            return next;
        return next.WithDetachedEntry(new DetachedEntry(DetachedKey(file.Id), file.WithoutCopies(), lastName));
    }

    /// <summary>Stores a removed file's record; without replicas, only while a mount may have it open.</summary>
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

    /// <summary>Drops a filesystem's confirmed or abandoned deletions, and records no longer needed.</summary>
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
