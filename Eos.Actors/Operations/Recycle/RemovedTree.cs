using Eos.Api;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Pure functions that find the bin's entries for a tree that a mount removed entry by entry.</summary>
internal static class RemovedTree
{
    /// <summary>The longest pause between two removals of one `rm -r`, in seconds.</summary>
    public const int MaxPause = 60;

    /// <summary>
    /// Returns the entries that the same user removed below a directory just before removing it, parents first.
    /// </summary>
    /// <param name="below">The bin's entries whose original paths are below the directory.</param>
    /// <remarks>It omits versions, which are restored with their file.</remarks>
    public static IEnumerable<RecycleItem> ContentsOf(string trace, IEnumerable<RecycleItem> below) =>
        RemovedBefore(trace, below)
            .Where(item => !EosPath.ParseUnchecked(item.Path).Role.IsFileHistory())
            .DistinctBy(item => item.Path)
            .OrderBy(item => item.Path, StringComparer.Ordinal);

    /// <summary>Returns the time at which the removal of a directory began, in Unix seconds.</summary>
    public static long StartOf(string trace, IEnumerable<RecycleItem> below) =>
        RemovedBefore(trace, below).LastOrDefault()?.Deleted ?? RecycleBin.TimeOf(trace) ?? 0;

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

    /// <summary>Returns the same user's earlier removals, the latest first, back to a pause.</summary>
    private static IEnumerable<RecycleItem> RemovedBefore(string trace, IEnumerable<RecycleItem> below)
    {
        var (remover, since) = (RecycleBin.RemoverOf(trace), RecycleBin.TimeOf(trace) ?? 0);
        var earlier = below
            .Where(item => item.Deleted <= since && RecycleBin.RemoverOf(item.Trace) == remover)
            .OrderByDescending(item => (item.Deleted, item.Key.Id))
            .ToList();
        foreach (var item in earlier)
        {
            if (since - item.Deleted > MaxPause)
                yield break;
            since = item.Deleted;
            yield return item;
        }
    }
}
