using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>The nodes that the kernel knows, their names, and where they are in the instance.</summary>
internal sealed class NodeTable
{
    public const ulong TopId = 1;

    /// <summary>As deep as the instance goes. Renames elsewhere can make a circle of the names here.</summary>
    private const int MaxDepth = 4096;

    private readonly Dictionary<ulong, Node> _byId = [];
    private readonly Dictionary<ulong, Node> _byInode = [];
    private readonly Dictionary<(Node Parent, string Name), Node> _byName = [];
    private readonly HashSet<Task> _renames = [];
    private ulong _lastId = TopId;
    private long _ticks;

    public NodeTable(Status top) => NoteChange(_byId[TopId] = new Node(TopId, top.Entry) { Place = top.Path });

    /// <param name="nodes">Those of the last worker.</param>
    public NodeTable(IEnumerable<Node> nodes)
    {
        foreach (var node in nodes.OrderBy(node => node.Id))
        {
            _byId[_lastId = node.Id] = node;
            if (node.Id != TopId)
                _byInode[Node.InodeOf(node.Stored)] = node;
            foreach (var name in node.Names)
                _byName[name] = node;
        }
    }

    public LocalIds Ids { get; set; } = LocalIds.Same;

    /// <summary>The nodes of which the journal has an older state.</summary>
    public Queue<Node> Changed { get; } = [];

    /// <summary>The tick at which this mount has last removed or renamed a name.</summary>
    public long NamesChangedAt { get; private set; }

    public Node Top => _byId[TopId];

    public IReadOnlyCollection<Node> All => _byId.Values;

    public Node this[ulong id] => Find(id) ?? throw Gone();

    public static EosException Gone() => new(Errno.Stale, "the file was removed or replaced");

    /// <summary>A number that orders questions and changes, so that no late answer undoes a newer one.</summary>
    public long Tick() => ++_ticks;

    public Node? Find(ulong id) => _byId.GetValueOrDefault(id);

    public void NoteChange(Node node)
    {
        if (!node.IsChanged)
            Changed.Enqueue(node);
        node.IsChanged = true;
    }

    /// <summary>An upload of this mount may put that file in the node's place.</summary>
    public void Expect(Node node, FileId? successor)
    {
        node.Successor = successor;
        NoteChange(node);
    }

    public Node? Find(Node parent, string name) => _byName.GetValueOrDefault((parent, name));

    public Node? Find(Entry entry) => _byInode.GetValueOrDefault(Node.InodeOf(entry));

    /// <summary>The kernel is about to be told that this name has that entry.</summary>
    public Node Add(Node parent, string name, Entry entry, long askedAt)
    {
        if (!_byInode.TryGetValue(Node.InodeOf(entry), out var node) || HasRetired(node, parent, name))
        {
            node = new Node(++_lastId, entry);
            _byId[node.Id] = node;
            _byInode[Node.InodeOf(entry)] = node;
        }

        node.IsRemoved = false; // it has come back from the recycle bin
        Learn(node, entry, askedAt);
        Name(node, parent, name);
        CountLookup(node);
        return node;
    }

    /// <summary>The kernel is about to be told of the node, under its newest name.</summary>
    public void CountLookup(Node node)
    {
        node.Lookups++;
        node.LookedUpAt = BootClock.Instance.Now;
        NoteChange(node);
    }

    /// <summary>The kernel is about to be told of a file that only this mount has.</summary>
    public Node AddUnnamed(EntryAttributes attributes)
    {
        var entry = new Entry("", EntryKind.File, Node.UnnamedIds + ++_lastId, attributes, 0, 0, Checksum.None);
        var node = new Node(_lastId, entry) { IsRemoved = true, Lookups = 1 };
        NoteChange(_byId[node.Id] = _byInode[Node.InodeOf(entry)] = node);
        return node;
    }

    public void Forget(ulong id, ulong lookups)
    {
        if (id == TopId || !_byId.TryGetValue(id, out var node))
            return;

        NoteChange(node);
        node.Lookups -= Math.Min(lookups, node.Lookups);
        if (node.Lookups > 0)
            return;

        _byId.Remove(id);
        Unlist(node);
        foreach (var name in node.Names)
            _byName.Remove(name);
    }

    /// <summary>Takes what the instance has said, unless something newer is known.</summary>
    public void Learn(Node node, Entry entry, long askedAt)
    {
        if (askedAt < node.AskedAt)
            return;
        entry = Ids.Show(entry);

        if (Node.InodeOf(entry) != Node.InodeOf(node.Stored) && Unlist(node))
            _byInode[Node.InodeOf(entry)] = node;
        if (node.Stored != entry)
            NoteChange(node);
        node.Stored = entry;
        node.AskedAt = askedAt;
    }

    /// <summary>This mount has removed the name, or put something else there.</summary>
    public void Remove(Node parent, string name)
    {
        NamesChangedAt = Tick();
        if (Unname((parent, name)) is not { } node)
            return;

        if (node.FormerName?.Name == (parent, name))
            node.FormerName = null;
        node.Place = null;
        node.IsRemoved = node.IsDirectory || node.Stored.OtherLinks == 0;
        if (!node.IsRemoved)
            Learn(node, node.Stored with { OtherLinks = node.Stored.OtherLinks - 1 }, Tick());
    }

    /// <summary>Moves the name when the instance has. Until then, paths through it may be wrong.</summary>
    /// <param name="wasSent">The last worker may have moved it already.</param>
    public async Task RenameAsync(
        Task rename,
        (Node Parent, string Name) from,
        (Node Parent, string Name) to,
        bool wasSent,
        bool exchanges
    )
    {
        var ended = new TaskCompletionSource();
        _renames.Add(ended.Task);
        try
        {
            var moved = Find(from.Parent, from.Name);
            var replaced = Find(to.Parent, to.Name);
            await rename;
            if (moved is null && wasSent && !exchanges)
                return;
            if (replaced != moved && !exchanges)
                Remove(to.Parent, to.Name);
            Unname(from);
            if (exchanges && Unname(to) is { } other)
                Name(other, from.Parent, from.Name);
            if (moved is not null)
                Name(moved, to.Parent, to.Name);
            NamesChangedAt = Tick();
        }
        finally
        {
            _renames.Remove(ended.Task);
            ended.SetResult();
        }
    }

    /// <summary>Ends with the renames that this mount has under way now.</summary>
    public Task AwaitRenamesAsync() => Task.WhenAll(_renames);

    /// <summary>Null: it has no name that is known here.</summary>
    public static string? PathOf(Node node)
    {
        var names = new Stack<string>();
        for (; node.Place is null; node = node.Names[^1].Parent)
        {
            if (node.Names.Count == 0 || names.Count > MaxDepth)
                return null;
            names.Push(node.Names[^1].Name);
        }

        return names.Count == 0 ? node.Place : Join(node.Place, string.Join('/', names));
    }

    /// <summary>The directories above a node, up to the top. Null: not all are known.</summary>
    public static List<Node>? AncestorsOf(Node node)
    {
        var above = new List<Node>();
        for (; node is { Id: not TopId, Place: null, Names.Count: > 0 } && above.Count <= MaxDepth; above.Add(node))
            node = node.Names[^1].Parent;
        return node.Id == TopId ? above : null;
    }

    public static string Join(string directory, string name) => $"{directory.TrimEnd('/')}/{name}";

    /// <summary>Another client has removed or replaced the file.</summary>
    public void MarkRemoved(Node node)
    {
        NoteFormerName(node);
        DropNames(node);
        (node.Place, node.IsRemoved) = (null, true);
    }

    /// <summary>The node was found elsewhere than its names say.</summary>
    public void Put(Node node, string place)
    {
        NoteFormerName(node);
        DropNames(node);
        node.Place = place;
    }

    /// <summary>It has this name, which is now its newest.</summary>
    public void Name(Node node, Node parent, string name)
    {
        if (node.Names is [.., var newest] && newest != (parent, name))
            NoteFormerName(node);
        Unname((parent, name));
        NoteChange(node);
        if (node.IsDirectory || node.Stored.OtherLinks == 0)
            DropNames(node);

        node.Names.Add((parent, name));
        node.Place = null;
        if (_byId.ContainsKey(node.Id))
            _byName[(parent, name)] = node;
    }

    /// <returns>The node that had the name; null: none.</returns>
    public Node? Unname((Node Parent, string Name) name)
    {
        if (!_byName.Remove(name, out var node))
            return null;

        node.Names.Remove(name);
        NoteChange(node);
        return node;
    }

    private static void NoteFormerName(Node node)
    {
        if (node.Names is [.., var newest])
            node.FormerName = new FormerName(newest, node.LookedUpAt);
    }

    /// <summary>
    /// A file that has become a version, or lies in a recycle bin, gets another node there: programs that know it by
    /// its old name must not write into it.
    /// </summary>
    private bool HasRetired(Node node, Node parent, string name) =>
        !node.IsDirectory && Find(parent, name) != node && IsRetired(PathOf(parent)) && !IsRetired(PathOf(node));

    private static bool IsRetired(string? path) =>
        path is not null
        && (
            $"{path}/".Contains("/proc/recycle/", StringComparison.Ordinal)
            || EntryRoles.OfPath(path.Split('/')).IsFileHistory()
        );

    private void DropNames(Node node)
    {
        NoteChange(node);
        foreach (var name in node.Names.Where(name => Find(name.Parent, name.Name) == node))
            _byName.Remove(name);
        node.Names.Clear();
    }

    private bool Unlist(Node node) =>
        _byInode.GetValueOrDefault(Node.InodeOf(node.Stored)) == node && _byInode.Remove(Node.InodeOf(node.Stored));
}
