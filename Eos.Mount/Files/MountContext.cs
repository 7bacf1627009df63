using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>The options of a mount.</summary>
/// <param name="Folder">The local mount point.</param>
internal sealed record MountOptions(string Folder)
{
    /// <summary>The <see cref="Path"/> that selects the user's top folder. It is also the source in fstab.</summary>
    public const string TopFolderPath = "eos:my";

    /// <summary>The Eos directory to mount.</summary>
    public string Path { get; init; } = "/eos";

    public bool IsTopFolder => Path == TopFolderPath;

    /// <summary>Whether other users may access the mount, under their own identities.</summary>
    public bool AllowsOthers { get; init; }

    /// <summary>
    /// Whether the kernel may cache names. It resolves a cached name for every user, without asking for permission.
    /// </summary>
    public bool KernelCachesNames => !AllowsOthers;

    /// <summary>Whether the kernel also enforces each file's mode bits, before the server applies its rules.</summary>
    public bool ChecksModes { get; init; }

    public bool IsReadOnly { get; init; }

    /// <summary>Whether to mount at once, and let calls wait until a node responds.</summary>
    public bool WaitsForNodes { get; init; }

    /// <summary>Whether programs cannot be run from the mount (<c>noexec</c>).</summary>
    public bool NoExec { get; init; }

    /// <summary>How long the kernel caches names and attributes.</summary>
    public TimeSpan Cache { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The local directory for uncommitted data.</summary>
    public string Spool { get; init; } = "/var/tmp";
}

/// <summary>The services and state that all request handlers of a mount share.</summary>
/// <param name="MountId">A random id by which the server distinguishes this mount's locks.</param>
/// <param name="Client">The client of the user who created the mount.</param>
/// <param name="Log">Logs an error message.</param>
internal sealed record MountContext(
    ulong MountId,
    MountOptions Options,
    EosClient Client,
    Callers Callers,
    FuseChannel Channel,
    NodeTable Nodes,
    RestartJournal Journal,
    Spools Spools,
    Action<string> Log
)
{
    public Leases Leases { get; } = new(Nodes, Options.Cache, BootClock.Instance) { Author = Callers.Author };

    /// <summary>The clock that measures the pauses of an <see cref="UpdateSeries"/>.</summary>
    public IClock SeriesClock { get; init; } = BootClock.Instance;

    public KernelNames Names =>
        field ??= new KernelNames(
            Channel,
            Journal,
            Options.Cache,
            BootClock.Instance,
            LogError,
            directory => PendingRequests.Running.Any(request => request.Node == directory.Id),
            CallerState.AgeOf
        );

    public TemporaryInodes TemporaryInodes { get; } = new(Nodes);

    public NodeLocator Locator => field ??= new NodeLocator(Nodes, Leases, Top, NotifyKernelOfMove);

    public DirectoryWalker Walker => field ??= new DirectoryWalker(Nodes, Locator, Names);

    public ListingCache Listings => field ??= new ListingCache(Leases);

    public OwnChanges OwnChanges => field ??= new OwnChanges(Nodes, Leases, Listings);

    /// <summary>
    /// The <c>.snap</c> whose parent a thread has just asked for, by thread and parent. To connect a file handle, the
    /// kernel next lists the parent, and must find the name there.
    /// </summary>
    public Dictionary<(uint Thread, ulong Parent), Entry> SoughtSnapshotLists { get; } = [];

    public LeasedOpens LeasedOpens => field ??= new LeasedOpens(this);

    /// <summary>The mounted top folder, or null if a directory is mounted.</summary>
    public TopFolderCache? Top { get; } = Options.IsTopFolder ? new(Client) : null;

    /// <summary>Logs an unexpected exception with its stack trace.</summary>
    public void LogError(Exception error, string text) => Log($"{text}: {error}");

    public InlineUploadPolicy InlineUploads { get; } = new();

    public PendingFuseRequests PendingRequests { get; } = new(Journal, Channel, Callers.Author);

    /// <summary>Sends a change of a name in the request's directory, so that it takes effect only once.</summary>
    /// <remarks>The caller updates the node table, and then calls <see cref="OwnChanges.RefreshNodes"/>.</remarks>
    public Task<ChangeResult> ChangeNameAsync(FuseRequest request, string name, Func<Head, string, IRequest> change)
    {
        var parent = Nodes[request.Node];
        return OwnChanges.TrackNamesAsync([(parent, name)], request.Caller, () =>
            Walker.RunInAsync([parent], request, SendAsync)
        );

        Task<IFinal> SendAsync()
        {
            var at = Address.In(parent, name);
            return PendingRequests.SendOnceAsync(request, head => change(at.ApplyTo(head), at.Path));
        }
    }

    /// <summary>Changes the attributes of a node, following renames. Returns whether the node was refreshed.</summary>
    /// <param name="onMoved">Runs before a rename is followed, and may prevent that by throwing.</param>
    public Task<bool> ChangeAttributesAsync(
        Node node,
        EosClient client,
        Func<Head, string, IRequest> change,
        Func<Task>? onMoved = null
    ) => OwnChanges.TrackAttributesAsync(node, client, () => Locator.SendAsync(node, client, change, onMoved));

    /// <summary>Records that the server has reported a file as removed.</summary>
    public void MarkRemoved(Node node)
    {
        if (node.IsRemoved)
            return;
        Nodes.MarkRemoved(node);
        Channel.InvalidateAttributes(node.Id);
    }

    /// <summary>Writes all state changes to the journal, so that they survive this worker.</summary>
    public void Save()
    {
        NodeRow.JournalChanges(Nodes, Journal);
        Journal.Save();
    }

    /// <summary>
    /// Looks up a directory's new path through the kernel, which makes <c>getcwd</c> return that path.
    /// </summary>
    private void NotifyKernelOfMove(string path)
    {
        var top = Nodes.Root.FullPath!.TrimEnd('/');
        if (Nodes.IsInside(path) && (Top is null ? path[top.Length..] : Top.Last?.NameOf(path)) is { } name)
            _ = Task.Run(() => Libc.OpenPathOnly(NodeTable.Join(Options.Folder, name)).Dispose());
    }
}
