using System.ComponentModel;
using Eos.Api;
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

    /// <summary>0 for the top.</summary>
    public uint Depth => depth;

    public DirectoryId Id => id;

    /// <summary>Null for the top.</summary>
    public TreeNode? Parent => parent;

    /// <summary>What the parent says of it; null for the top.</summary>
    public ChildEntry? Entry => entry;

    /// <summary>What it says of itself; null until it has answered.</summary>
    public DirectoryRecord? Self { get; set; }

    public DirectoryCounts Counts { get; set; }
    public TreeCounts Tree { get; set; }

    /// <summary>The last name that the walk has reached.</summary>
    public string Cursor { get; set; } = "";

    /// <summary>An earlier run of the walk has told of it; what is in it is still to come.</summary>
    public bool WasReported { get; init; }

    /// <summary>How much goes on in it and has to end before it is done itself.</summary>
    public int Pending { get; set; }

    /// <summary>Said when the walk enters it: what is in it is passed over.</summary>
    public bool IsClosed { get; set; }

    /// <summary>Something in it failed.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Children in the current page whose own pages were not asked for yet.</summary>
    internal List<ChildEntry> Ahead { get; } = [];

    /// <summary>Children whose pages were asked for, and that the walk has not reached.</summary>
    internal List<ChildEntry> Begun { get; } = [];

    /// <summary>It is a version directory, for which the permissions of its parent count.</summary>
    internal bool IsOfVersions =>
        parent?.Self is not null && EntryRoles.OfName(entry?.Name ?? "") == EntryRole.VersionDirectory;

    public bool HasPage => _page is not null;

    /// <summary>More names follow the current page.</summary>
    public bool HasMore { get; private set; }

    public string PathOf(string name) => path.Length == 1 ? "/" + name : path + "/" + name;

    internal void SetPage(DirectoryProtocol.Page page)
    {
        _page = page;
        _next = 0;
        HasMore = page.More;
        Ahead.AddRange(page.Entries.OfType<ChildEntry>());
    }

    /// <summary>The walk has come to this child.</summary>
    internal void Reach(DirectoryId child)
    {
        if (Ahead.FindIndex(c => c.Id == child) is var ahead and >= 0)
            Ahead.RemoveAt(ahead);
        else if (Begun.FindIndex(c => c.Id == child) is var begun and >= 0)
            Begun.RemoveAt(begun);
    }

    /// <summary>There is nothing in it to visit, or nothing more.</summary>
    internal void SetEmptyPage()
    {
        _page = new DirectoryProtocol.Page(id, default, Self!, [], More: false);
        _next = 0;
        HasMore = false;
    }

    /// <summary>The next name of the current page; null at its end.</summary>
    internal DirectoryEntry? Next()
    {
        if (_page is null || _next == _page.Entries.Length)
            return null;
        var next = _page.Entries[_next++];
        Cursor = next.Name;
        return next;
    }

    /// <summary>Forgets the current page; the next one begins after the last name.</summary>
    internal void Release()
    {
        _page = null;
        Ahead.Clear();
        Begun.Clear();
    }
}
