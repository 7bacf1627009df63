using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Tracks a directory during a traversal: its reported metadata and the position in its entries. It is mutable and
/// belongs to one traversal.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TreeNode(string path, uint depth, DirectoryId id, TreeNode? parent, ChildEntry? entry)
{
    private DirectoryProtocol.Page? _page;
    private int _next;

    public string Path => path;

    /// <summary>The depth below the top directory, which has depth 0.</summary>
    public uint Depth => depth;

    public DirectoryId Id => id;

    /// <summary>The parent node, or null for the top directory.</summary>
    public TreeNode? Parent => parent;

    /// <summary>The directory's entry in its parent, or null for the top directory.</summary>
    public ChildEntry? Entry => entry;

    /// <summary>The directory's own record, or null until it has replied.</summary>
    public DirectoryRecord? Self { get; set; }

    public DirectoryCounts Counts { get; set; }
    public TreeCounts Tree { get; set; }

    /// <summary>The last name that the walk has reached.</summary>
    public string Cursor { get; set; } = "";

    /// <summary>Whether an earlier run of the walk reported the directory, but not all of its contents.</summary>
    public bool WasReported { get; init; }

    /// <summary>The number of pending tasks that must finish before the directory is done.</summary>
    public int Pending { get; set; }

    /// <summary>Whether to skip the directory's contents. The visitor sets this on entering it.</summary>
    public bool IsClosed { get; set; }

    /// <summary>Whether an operation within the directory failed.</summary>
    public bool HasFailed { get; set; }

    /// <summary>The children on the current page whose own pages have not been requested yet.</summary>
    internal List<ChildEntry> UnrequestedChildren { get; } = [];

    /// <summary>The children whose pages were requested, but that the walk has not reached yet.</summary>
    internal List<ChildEntry> RequestedChildren { get; } = [];

    /// <summary>Whether this is a version directory, to which its parent's permissions apply.</summary>
    internal bool IsVersionDirectory =>
        parent?.Self is not null && EntryRoles.OfName(entry?.Name ?? "") == EntryRole.VersionDirectory;

    public bool HasPage => _page is not null;

    /// <summary>Whether more entries follow the current page.</summary>
    public bool HasMore { get; private set; }

    /// <summary>The entries of the current page that the walk has not reached yet.</summary>
    internal IEnumerable<DirectoryEntry> Remaining => _page?.Entries.Skip(_next) ?? [];

    public string PathOf(string name) => path.Length == 1 ? "/" + name : path + "/" + name;

    /// <summary>The shares that apply here, if they cannot be derived from the parent node.</summary>
    internal ShareScope? Shares { get; set; }

    /// <summary>Returns the caller with the shares that apply in this directory.</summary>
    internal Caller CallerIn(Caller caller) =>
        caller.Shares.IsEmpty ? caller : caller with { Shares = SharesOf(caller) is { } scope ? [scope] : [] };

    internal ShareScope? SharesOf(Caller caller) =>
        Shares ??= parent?.Self is { } above ? parent.SharesOf(caller)?.Below(above, id) : caller.ShareIn(id);

    internal void SetPage(DirectoryProtocol.Page page)
    {
        _page = page;
        _next = 0;
        HasMore = page.More;
        UnrequestedChildren.AddRange(page.Entries.OfType<ChildEntry>());
    }

    /// <summary>Removes a child from the read-ahead lists when the walk reaches it.</summary>
    internal void Reach(DirectoryId child)
    {
        if (UnrequestedChildren.FindIndex(c => c.Id == child) is var ahead and >= 0)
            UnrequestedChildren.RemoveAt(ahead);
        else if (RequestedChildren.FindIndex(c => c.Id == child) is var begun and >= 0)
            RequestedChildren.RemoveAt(begun);
    }

    /// <summary>Marks the directory as having no more entries to visit.</summary>
    internal void SetEmptyPage()
    {
        _page = new DirectoryProtocol.Page(id, default, Self!, [], More: false);
        _next = 0;
        HasMore = false;
    }

    /// <summary>Returns the next entry of the current page, or null at its end.</summary>
    internal DirectoryEntry? Next()
    {
        if (_page is null || _next == _page.Entries.Length)
            return null;
        var next = _page.Entries[_next++];
        Cursor = next.Name;
        return next;
    }

    /// <summary>Discards the current page. The next page starts after the cursor.</summary>
    internal void Release()
    {
        _page = null;
        UnrequestedChildren.Clear();
        RequestedChildren.Clear();
    }
}
