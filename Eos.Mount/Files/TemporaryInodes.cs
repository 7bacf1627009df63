namespace Eos.Mount;

/// <summary>
/// Stands in for files whose old name the kernel may still have. Every request for such an inode fails with ESTALE,
/// except for a <c>getattr</c> that waits for the end of the old name.
/// </summary>
/// <remarks>
/// The kernel locks the directory during a lookup, so the old name can be invalidated only after the response. A
/// <c>stat</c> of the new name must not return before that, or the next one could show the same inode for the old name.
/// </remarks>
internal sealed class TemporaryInodes(NodeTable nodes)
{
    private readonly Dictionary<ulong, Node> _files = [];

    /// <summary>Returns the response to a lookup, with a new inode.</summary>
    /// <param name="life">How long the file's attributes may be cached.</param>
    public FuseResponse Add(Node file, TimeSpan life)
    {
        var id = nodes.NewLocalId();
        var mustWait = file.StaleName is { Invalidated.Task.IsCompleted: false };
        if (mustWait)
            _files[id] = file;
        return new FuseResponse().Entry(id, file.Attributes, TimeSpan.Zero, mustWait ? TimeSpan.Zero : life);
    }

    /// <summary>Returns the file whose attributes the kernel has to ask for through an inode, or null.</summary>
    public Node? Find(ulong id) => _files.GetValueOrDefault(id);

    public void Forget(ulong id) => _files.Remove(id);
}
