namespace Eos.Mount;

/// <summary>
/// Makes the kernel evict the oldest names when too many are cached. The kernel does so by itself only under
/// system-wide memory pressure, and each name also uses memory in this process.
/// </summary>
internal sealed class NodeShedder(MountParts parts)
{
    private const int MaxNodes = 50_000;

    private Task _shedding = Task.CompletedTask;
    private int _lastCount;

    public void Shed()
    {
        var count = parts.Nodes.All.Count;
        if (count <= MaxNodes || count == _lastCount || !_shedding.IsCompleted)
            return;

        // Before Linux 6.18, the kernel would also evict directories in use, which then appear to be removed.
        var canPrune = parts.Channel.TryPrune([]);
        var oldest = parts
            .Nodes.All.Where(node => node.Open is null && (canPrune || !node.IsDirectory))
            .OrderBy(node => Math.Max(node.AskedAt, node.ShedAt))
            .Take(count - MaxNodes + (MaxNodes / 10))
            .ToList();
        _lastCount = count;
        foreach (var node in oldest)
            node.ShedAt = parts.Nodes.Tick();

        if (canPrune)
        {
            // Evict the newest nodes first, because a directory stays in use until its entries are evicted.
            ulong[] ids = [.. oldest.Select(node => node.Id).OrderDescending()];
            _shedding = Task.Run(() => parts.Channel.TryPrune(ids));
            return;
        }

        var names = oldest.SelectMany(node => node.Names).Select(name => (name.Parent.Id, name.Name));
        _shedding = parts.Channel.ForgetNamesAsync([.. names]);
    }
}
