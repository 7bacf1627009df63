namespace Eos.Mount;

/// <summary>
/// Makes the kernel evict the oldest names when too many are cached. The kernel does so by itself only under
/// system-wide memory pressure, and each name also uses memory in this process.
/// </summary>
internal sealed class NodeEvictor(MountContext mount)
{
    private const int MaxNodes = 50_000;

    private Task _eviction = Task.CompletedTask;
    private int _lastCount;

    public void Evict()
    {
        var count = mount.Nodes.All.Count;
        if (count <= MaxNodes || count == _lastCount || !_eviction.IsCompleted)
            return;

        // Before Linux 6.18, the kernel would also evict directories in use, which then appear to be removed.
        var canPrune = mount.Channel.TryPrune([]);
        var oldest = mount
            .Nodes.All.Where(node => node.Open is null && (canPrune || !node.IsDirectory))
            .OrderBy(node => Math.Max(node.FetchedAtTick, node.EvictedAtTick))
            .Take(count - MaxNodes + (MaxNodes / 10))
            .ToList();
        _lastCount = count;
        foreach (var node in oldest)
            node.EvictedAtTick = mount.Nodes.Tick();

        if (canPrune)
        {
            // Evict the deepest nodes first, because a directory stays in use until its entries are evicted.
            ulong[] ids =
            [
                .. oldest.OrderByDescending(node => NodeTable.AncestorsOf(node)?.Count).Select(node => node.Id),
            ];
            _eviction = Task.Run(() => mount.Channel.TryPrune(ids));
            return;
        }

        var names = oldest.SelectMany(node => node.Names).Select(name => (name.Parent.Id, name.Name));
        _eviction = mount.Channel.InvalidateEntriesAsync([.. names], evicts: true);
    }
}
