namespace Eos.Mount;

/// <summary>
/// Has the kernel forget the oldest names of files when it knows too many. By itself it does that only when the whole
/// machine is short of memory, and each name costs memory here too.
/// </summary>
internal sealed class NodeShedder(MountParts parts)
{
    private const int MostNodes = 50_000;

    private Task _shedding = Task.CompletedTask;

    /// <summary>Directories stay, and so do open files: programs would take them for removed.</summary>
    public void Shed()
    {
        var surplus = parts.Nodes.All.Count - MostNodes;
        if (surplus <= 0 || !_shedding.IsCompleted)
            return;

        var names = parts
            .Nodes.All.Where(node => node is { IsDirectory: false, Open: null })
            .OrderBy(node => node.AskedAt)
            .Take(surplus + (MostNodes / 10))
            .SelectMany(node => node.Names)
            .Select(name => (name.Parent.Id, name.Name));
        _shedding = parts.Channel.ForgetNamesAsync([.. names]);
    }
}
