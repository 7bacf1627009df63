using System.Security.Cryptography;
using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Tracks the nodes that the kernel references, with their names and Eos paths.</summary>
internal sealed class NodeTable
{
    public const ulong RootId = 1;

    /// <summary>The server's max path depth. It stops cycles that remote renames can create in cached names.</summary>
    private const int MaxDepth = 4096;

    private readonly Dictionary<ulong, Node> _byId = [];
    private readonly Dictionary<ulong, Node> _byInode = [];
    private readonly Dictionary<(Node Parent, string Name), Node> _byName = [];
    private readonly HashSet<Task> _renames = [];

    /// <summary>The last id of a node that cannot use its inode. It is random, so no old file handle matches.</summary>
    private ulong _lastLocalId = (1ul << 61) + (BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)) >> 4);

    private long _ticks;

    public NodeTable(Status top) => MarkChanged(_byId[RootId] = new Node(RootId, top.Entry) { FullPath = top.Path });

    /// <param name="nodes">The nodes inherited from the previous worker.</param>
    public NodeTable(IEnumerable<Node> nodes)
    {
        foreach (var node in nodes.OrderBy(node => node.Id))
        {
            _byId[node.Id] = node;
            if (node.Id != RootId)
                _byInode[Node.InodeOf(node.Stored)] = node;
            foreach (var name in node.Names)
                _byName[name] = node;
        }
    }

    public IClock Clock { get; init; } = BootClock.Instance;

    public LocalIds Ids { get; set; } = LocalIds.Unmapped;

    /// <inheritdoc cref="KernelNames.OnNameChanged"/>
    public Action<Node, (Node Parent, string Name), bool> OnNameChanged { get; set; } = (_, _, _) => { };

    public DroppedNames Dropped { get; } = new();

    /// <summary>The nodes whose journal records are out of date.</summary>
    public Queue<Node> Changed { get; } = [];

    /// <summary>The logical time at which this mount last removed or renamed a name.</summary>
    public long NamesChangedAt { get; private set; }

    public Node Root => _byId[RootId];

    public IReadOnlyCollection<Node> All => _byId.Values;

    public Node this[ulong id] => Find(id) ?? throw StaleError();

    public static EosException StaleError() => new(Errno.Stale, "the file was removed or replaced");

    /// <summary>Advances the logical clock, which keeps a late response from overwriting newer state.</summary>
    public long Tick() => ++_ticks;

    /// <summary>Returns an id that is not an inode, and that no node has had.</summary>
    public ulong NewLocalId() => ++_lastLocalId;

    public Node? Find(ulong id) => _byId.GetValueOrDefault(id);

    public void MarkChanged(Node node)
    {
        if (!node.IsChanged)
            Changed.Enqueue(node);
        node.IsChanged = true;
    }

    /// <summary>Records the id of the file with which an upload by this mount may replace the node.</summary>
    public void SetSuccessor(Node node, FileId? successor)
    {
        node.Successor = successor;
        MarkChanged(node);
    }

    public Node? Find(Node parent, string name) => _byName.GetValueOrDefault((parent, name));

    public Node? Find(Entry entry) =>
        _byInode.GetValueOrDefault(Node.InodeOf(entry)) is { } node && node.Matches(entry) ? node : null;

    public Node? FindDirectory(ulong id) =>
        id == Root.Stored.Id ? Root : Find(Root.Stored with { Id = id, SnapshotEpoch = 0 });

    /// <summary>Adds or updates the node for an entry that is about to be returned to the kernel.</summary>
    public Node Add(Node parent, string name, Entry entry, long askedAt)
    {
        var node = Find(entry) is { } known && !HasRetired(known, parent, name) ? known : Create(entry);
        MarkRestored(node);
        Update(node, entry, askedAt);
        AddName(node, parent, name);
        CountLookup(node);
        return node;
    }

    /// <summary>Adds or updates the node for an entry that was found without its name.</summary>
    public Node Add(Status found, long askedAt)
    {
        var node = Root.Matches(found.Entry) ? Root : Find(found.Entry) ?? Create(found.Entry);
        MarkRestored(node);
        Update(node, found.Entry, askedAt);
        if (PathOf(node) is null)
            Relocate(node, found.Path);
        node.LookupCount++;
        return node;
    }

    /// <summary>Increments the lookup count of a node that is about to be returned to the kernel.</summary>
    public void CountLookup(Node node)
    {
        node.LookupCount++;
        node.LookedUpAt = Clock.Now;
        MarkChanged(node);
    }

    /// <summary>Adds a node for an O_TMPFILE file that is about to be returned to the kernel.</summary>
    public Node AddUnnamed(EntryAttributes attributes)
    {
        var entry = new Entry(
            "",
            EntryKind.File,
            Node.FirstUnnamedId + ++_lastLocalId,
            attributes,
            0,
            0,
            Checksum.None
        );
        var node = new Node(_lastLocalId, entry) { IsRemoved = true, LookupCount = 1 };
        MarkChanged(_byId[node.Id] = _byInode[Node.InodeOf(entry)] = node);
        return node;
    }

    public void Forget(ulong id, ulong lookups)
    {
        if (id == RootId || !_byId.TryGetValue(id, out var node))
            return;

        MarkChanged(node);
        node.LookupCount -= Math.Min(lookups, node.LookupCount);
        if (node.LookupCount > 0)
            return;

        _byId.Remove(id);
        RemoveInode(node);
        foreach (var name in node.Names)
            _byName.Remove(name);
    }

    /// <summary>Updates a node with an entry from the server, unless its cached entry is newer.</summary>
    public void Update(Node node, Entry entry, long askedAt)
    {
        if (askedAt < node.FetchedAtTick)
            return;
        entry = Ids.ToLocal(entry);

        if (Node.InodeOf(entry) != Node.InodeOf(node.Stored) && RemoveInode(node))
            _byInode[Node.InodeOf(entry)] = node;
        if (node.Stored != entry)
            MarkChanged(node);
        node.Stored = entry;
        node.FetchedAtTick = askedAt;
    }

    /// <summary>Records that this mount has removed or replaced a name.</summary>
    public void Remove(Node parent, string name)
    {
        NamesChangedAt = Tick();
        if (RemoveName((parent, name)) is not { } node)
            return;

        if (PathOf(parent) is { } above && node.StaleName?.Path == Join(above, name))
            node.StaleName.EndAt(default); // It was an older hard link, which the kernel has now dropped itself.
        node.FullPath = null;
        node.IsRemoved = node.IsDirectory || node.Stored.OtherLinks == 0;
        if (!node.IsRemoved)
            Update(node, node.Stored with { OtherLinks = node.Stored.OtherLinks - 1 }, Tick());
    }

    /// <summary>Moves a cached name after the server renames it. Until then, paths through it may be wrong.</summary>
    /// <param name="wasSent">Whether the previous worker may already have performed the rename.</param>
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
            RemoveName(from);
            if (exchanges && RemoveName(to) is { } other)
                AddName(other, from.Parent, from.Name);
            if (moved is not null)
                AddName(moved, to.Parent, to.Name);
            NamesChangedAt = Tick();
        }
        finally
        {
            _renames.Remove(ended.Task);
            ended.SetResult();
        }
    }

    /// <summary>Waits for the renames that this mount currently has in progress.</summary>
    public Task AwaitRenamesAsync() => Task.WhenAll(_renames);

    /// <summary>Returns the Eos path of a node, or null if the node has no known name.</summary>
    public static string? PathOf(Node node)
    {
        var names = new Stack<string>();
        for (; node.FullPath is null; node = node.Names[^1].Parent)
        {
            if (node.Names.Count == 0 || names.Count > MaxDepth)
                return null;
            names.Push(node.Names[^1].Name);
        }

        return names.Count == 0 ? node.FullPath : Join(node.FullPath, string.Join('/', names));
    }

    /// <summary>Returns a node's ancestors up to the root of its leases, or null if some are unknown.</summary>
    public static List<Node>? AncestorsOf(Node node)
    {
        var above = new List<Node>();
        for (; node is { Id: not RootId, FullPath: null, Names.Count: > 0 } && above.Count <= MaxDepth; above.Add(node))
            node = node.Names[^1].Parent;
        return node.IsLeaseRoot ? above : null;
    }

    /// <summary>Returns the given nodes and their known ancestors, top down, without the mount's root.</summary>
    public static List<Node> WithAncestors(Node[] nodes)
    {
        var ways = new List<Node>();
        foreach (var node in nodes)
        {
            var start = ways.Count;
            for (var at = node; at is { Id: not RootId } && !ways.Contains(at); )
            {
                ways.Insert(start, at);
                at = at.Names is [.., var named] ? named.Parent : null;
            }
        }

        return ways;
    }

    /// <summary>Checks whether a path is in the mounted directory.</summary>
    public bool IsInside(string path) => Join(path, "").StartsWith(Join(Root.FullPath!, ""), StringComparison.Ordinal);

    public static string Join(string directory, string name) => $"{directory.TrimEnd('/')}/{name}";

    /// <summary>Records that another client has removed or replaced the file.</summary>
    public void MarkRemoved(Node node)
    {
        ForgetNames(node);
        (node.FullPath, node.IsRemoved, node.IsRemovedElsewhere) = (null, true, true);
    }

    /// <summary>Records that a file has a name, which a removed one gets by a restore from the recycle bin.</summary>
    public void MarkRestored(Node node)
    {
        (node.IsRemoved, node.IsRemovedElsewhere) = (false, false);
        MarkChanged(node);
    }

    /// <summary>Records that another client has changed the node's name.</summary>
    public void ForgetNames(Node node)
    {
        if (node.Names is [.., var newest])
            OnNameChanged(node, newest, true);
        DropNames(node);
    }

    /// <summary>Records that another client has removed a name or given it to another entry.</summary>
    public void ForgetName((Node Parent, string Name) name)
    {
        if (RemoveName(name) is not { } node)
            return;

        Dropped.Add(name, node);
        OnNameChanged(node, name, true);
    }

    /// <summary>Replaces a node's cached names with the path at which it was found.</summary>
    public void Relocate(Node node, string place)
    {
        ForgetNames(node);
        (node.FullPath, node.ItemPath) = (place, []);
    }

    /// <summary>Adds a name to a node as its newest name.</summary>
    public void AddName(Node node, Node parent, string name)
    {
        if (node.Names is [.., var newest] && newest != (parent, name))
            OnNameChanged(node, newest, node.IsDirectory || node.Stored.OtherLinks == 0);
        if (Find(parent, name) != node)
            ForgetName((parent, name));
        RemoveName((parent, name));
        MarkChanged(node);
        if (node.IsDirectory || node.Stored.OtherLinks == 0)
            DropNames(node);

        node.Names.Add((parent, name));
        node.FullPath = null;
        if (Find(node.Id) == node)
            _byName[(parent, name)] = node;
    }

    /// <summary>Removes a name and returns the node that had it, or null if there was none.</summary>
    public Node? RemoveName((Node Parent, string Name) name)
    {
        if (!_byName.Remove(name, out var node))
            return null;

        node.Names.Remove(name);
        MarkChanged(node);
        return node;
    }

    /// <summary>Creates a node whose id is its inode, so that its file handle is the same on every mount.</summary>
    private Node Create(Entry entry)
    {
        var inode = Node.InodeOf(entry);
        var node = new Node(_byId.ContainsKey(inode) ? NewLocalId() : inode, entry) { LookedUpAt = Clock.Now };
        return _byId[node.Id] = _byInode[inode] = node;
    }

    /// <summary>
    /// Checks whether a file has become a version or moved to a recycle bin. Such a file gets a new node, so that
    /// programs that use its old name cannot write to it.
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
        MarkChanged(node);
        foreach (var name in node.Names.Where(name => Find(name.Parent, name.Name) == node))
        {
            _byName.Remove(name);
            Dropped.Add(name, node);
        }

        node.Names.Clear();
    }

    private bool RemoveInode(Node node) =>
        _byInode.GetValueOrDefault(Node.InodeOf(node.Stored)) == node && _byInode.Remove(Node.InodeOf(node.Stored));
}
