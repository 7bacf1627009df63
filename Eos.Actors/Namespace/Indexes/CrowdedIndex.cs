using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Views;
using static Eos.Kv.SystemProtocol;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Indexes files with too many copies on one node, in the commit that places them. Pure.</summary>
/// <remarks>
/// Unlike the rows of <see cref="IndexRules"/>, these rows depend on a cluster view. Readers therefore recheck each
/// file, and a stale row is harmless.
/// </remarks>
internal static class CrowdedIndex
{
    public static ImmutableArray<IndexOp> AddChanges(
        ImmutableArray<IndexOp> changes,
        DirectoryState before,
        IEvent e,
        DirectoryState after,
        ViewState view
    )
    {
        if (!changes.Any(change => change.Index is NamespaceIndex.Replicas or NamespaceIndex.Files))
            return changes;

        var places = new LocationEvaluator(view, Instant.Epoch, TimeSpan.MaxValue, ImmutableHashSet<FsId>.Empty);
        var names = e.TouchedIn(before).Names;
        var deletions =
            from file in FilesWithCopies(before, names)
            where places.IsMisplaced(file.File.Content)
            select new IndexOp(NamespaceIndex.Crowded, KeyOf(file), IndexChange.Delete, default, 0);
        var settings =
            from file in FilesWithCopies(after, names)
            where places.IsCrowded(file.File.Content)
            let directory = NamespaceIndex.Key(after.Self!.Id)
            select new IndexOp(NamespaceIndex.Crowded, KeyOf(file), IndexChange.Set, directory, 0);
        return [.. changes, .. deletions, .. settings];
    }

    private static byte[] KeyOf(FileEntry file) => NamespaceIndex.Key(file.File.Id);

    private static IEnumerable<FileEntry> FilesWithCopies(DirectoryState state, ImmutableArray<string> names) =>
        names
            .Select(name => state.Entries.Find(name))
            .OfType<FileEntry>()
            .Where(file => file.File.Content.Locations.Length > 1);
}
