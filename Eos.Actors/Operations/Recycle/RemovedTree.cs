using Eos.Api;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Finds the entries of the bin that belong to a tree which a mount has removed one by one. Pure.</summary>
internal static class RemovedTree
{
    /// <summary>The longest pause between two removals of one `rm -r`, in seconds.</summary>
    private const int MaxPause = 60;

    /// <summary>
    /// What the same user has removed below a directory just before it, each directory before its entries.
    /// </summary>
    /// <param name="below">The entries of the bin whose paths lie below the directory's.</param>
    public static IEnumerable<RecycleItem> ContentsOf(string trace, IEnumerable<RecycleItem> below)
    {
        var (remover, since) = (RecycleBin.RemoverOf(trace), RecycleBin.TimeOf(trace) ?? 0);
        var contents = new List<RecycleItem>();
        foreach (
            var item in below
                .Where(item => item.Deleted <= since && RecycleBin.RemoverOf(item.Trace) == remover)
                .OrderByDescending(item => (item.Deleted, item.Key.Id))
                .ToList()
        )
        {
            if (since - item.Deleted > MaxPause)
                break;
            since = item.Deleted;
            contents.Add(item);
        }

        // Versions come with their file.
        return contents
            .Where(item => !EosPath.OfOwn(item.Path).Role.IsFileHistory())
            .DistinctBy(item => item.Path)
            .OrderBy(item => item.Path, StringComparer.Ordinal);
    }

    /// <summary>The directory that had a path when an entry was removed from it. Null: the bin has none.</summary>
    public static RecycleItem? DirectoryAt(EosPath path, long removed, IEnumerable<RecycleItem> items) =>
        items
            .Where(item =>
                item.Path == $"{path}"
                && item.Deleted >= removed
                && item.Entry is ChildEntry child
                && child.Seed.Attributes.ContainsKey(RecycleNames.EmptiedKey)
            )
            .MinBy(item => item.Deleted);
}
