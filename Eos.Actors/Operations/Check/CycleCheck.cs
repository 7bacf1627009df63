using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Finds directories that are their own ancestors, using the directory index. A cycle is reported at its lowest id, so
/// a search stops at the first ancestor with a lower id, which is usually the parent.
/// </summary>
internal sealed class CycleCheck(IOperationContext context, TreeReport report)
{
    private const int MaxCached = 20_000;

    private readonly Dictionary<DirectoryId, DirectoryId?> _parents = [];

    public async Task RunAsync(DirectoryId directory, DirectoryId parent)
    {
        if (_parents.Count > MaxCached)
            _parents.Clear();
        if (await FindCycleAsync(directory, parent) is not { } cycle)
            return;

        // Rows that were read before and after a move may look like a cycle.
        _parents.Clear();
        var currentParent = await ReadParentAsync(directory);
        if (await FindCycleAsync(directory, currentParent) is { } again && again.SetEquals(cycle))
            report.Fail("/", Errno.BadMessage, $"cxid:{directory}: is its own ancestor, so no path leads to it");
    }

    /// <summary>Returns the cycle's other members, or null unless the directory is a cycle's lowest id.</summary>
    private async Task<HashSet<DirectoryId>?> FindCycleAsync(DirectoryId directory, DirectoryId? ancestor)
    {
        var visited = new HashSet<DirectoryId>();
        while (ancestor is { } id && id.Value > directory.Value && visited.Add(id))
            ancestor = await ReadParentAsync(id);
        return ancestor == directory && directory != DirectoryId.Root ? visited : null;
    }

    /// <summary>Returns the directory's parent from the index, or null if it has no row.</summary>
    private async Task<DirectoryId?> ReadParentAsync(DirectoryId directory)
    {
        if (_parents.TryGetValue(directory, out var parent))
            return parent;

        var read = await context.ReadRowsAsync(NamespaceIndex.Directories, NamespaceIndex.Key(directory), default, 1);
        return _parents[directory] = read is { Rows: [var row] } ? NamespaceIndex.DirectoryOf(row.Value.Span) : null;
    }
}
