using Eos.Api;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Pure functions that find the bin's entries for a tree that a mount removed entry by entry.</summary>
internal static class RemovedTree
{
    /// <summary>The longest pause between two removals of one `rm -r`, in seconds.</summary>
    public const int MaxPause = 60;

    /// <summary>Returns the time at which the removal of a directory began. All times are in Unix seconds.</summary>
    /// <param name="earlier">The times at which the same user had removed entries below the directory.</param>
    public static long StartOf(long removed, IEnumerable<long> earlier) =>
        earlier.OrderDescending().Aggregate(removed, (start, time) => start - time > MaxPause ? start : time);

    /// <summary>Returns the latest entry of each path, parents first. Versions are restored with their file.</summary>
    public static IEnumerable<RecycleItem> InRestoreOrder(IEnumerable<RecycleItem> contents) =>
        contents
            .Where(item => !EosPath.ParseUnchecked(item.Path).Role.IsFileHistory())
            .OrderByDescending(item => (item.Deleted, item.Key.Id))
            .DistinctBy(item => item.Path)
            .OrderBy(item => item.Path, StringComparer.Ordinal);

    /// <summary>Finds in the bin the directory that was at a path when an entry was removed, or null.</summary>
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
