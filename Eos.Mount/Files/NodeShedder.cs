namespace Eos.Mount;

/// <summary>
/// Has the kernel forget the oldest names when it knows too many. By itself it does that only when the whole machine is
/// short of memory, and each name costs memory here too.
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

        // before Linux 6.18 the kernel would drop a directory that is in use too, and programs take it for removed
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
            // a directory is in use until its entries have gone, which are younger
            ulong[] ids = [.. oldest.Select(node => node.Id).OrderDescending()];
            _shedding = Task.Run(() => parts.Channel.TryPrune(ids));
            return;
        }

        var names = oldest.SelectMany(node => node.Names).Select(name => (name.Parent.Id, name.Name));
        _shedding = parts.Channel.ForgetNamesAsync([.. names]);
    }
}
