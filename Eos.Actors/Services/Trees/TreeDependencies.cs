using Akka.Actor;
using Eos.Api;
using Eos.Client;
using Eos.Gateway;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Master;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Kv.SystemProtocol;

namespace Eos.Services;

/// <summary>The node services that tree workers use. Writes are fenced, so a former master can't store rows.</summary>
internal sealed class TreeDependencies(ServiceParts node, KvClient store, ulong token, Func<InstanceState> instance)
    : IAsyncDisposable
{
    private const string Journal = "trees";
    private const int PageRows = 1000;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly Fence _fence = new(MasterProtocol.LeaseName, token);
    private readonly OpSource _ops = OpSource.Fresh();
    private volatile IActorRef? _gateway;
    private volatile bool _hasClaimed;

    public ServiceParts Node => node;

    public InstanceState Instance => instance();

    public string InstanceName { get; } = node.Section("eos").Text("instance");

    public FeedSettings Feed { get; } = FeedSettings.From(node.Section("eos.feed"));

    public Instant Now => node.Clock.Now;

    public DeletionPause Pause => DeletionGate.Of(node.System).PauseAt(Now);

    /// <summary>A root client that is allowed to write to mirrors.</summary>
    public EosClient Client { get; } =
        LocalRootClient.Connect(node.System, TreeRules.MirrorApp, typeof(TreeService), node.Clock);

    public static IndexOp Set<T>(byte[] key, T value) => TreeRows.Write(key, value);

    public static IndexOp Delete(string index, ReadOnlyMemory<byte> key) =>
        new(index, key, IndexChange.Delete, default, 0);

    public TreeSettings? TreeOf(DirectoryId top) =>
        Instance[TreeSettings.Section, TreeSettings.KeyOf(top)] is { } text ? TreeSettings.Parse(text) : null;

    /// <exception cref="EosException">The step was rejected, or its outcome is unknown.</exception>
    public async Task<T> RunAsync<T>(Func<TreeSteps, Task<T>> step, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        if (!node.Holds())
            throw Unavailable();
        var gateway = _gateway ??= await FindGatewayAsync();
        var run = new GatewaySignals.RunForService(typeof(TreeService), _ops.Next(), "", (head, facts) =>
            new TreeSteps(head, async steps => await step(steps), facts)
        );
        return await gateway.Ask<GatewayProtocol.IFinal>(run, cancel) switch
        {
            StepDone done => (T)done.Value!,
            GatewayProtocol.Refused refused => throw refused.Refusal.ToException(),
            _ => throw Unavailable(),
        };
    }

    /// <summary>Changes a tree's settings, unless the tree was replaced. A null result removes them.</summary>
    public Task ChangeAsync(
        DirectoryId top,
        ulong number,
        Func<TreeSettings, TreeSettings?> change,
        CancellationToken cancel
    )
    {
        var key = TreeSettings.KeyOf(top);
        return ChangeInstanceAsync(
            now =>
                now[TreeSettings.Section, key] is { } text
                && TreeSettings.Parse(text) is var tree
                && tree.Number == number
                    ? Revision.None.And(TreeSettings.Section, key, change(tree)?.ToString())
                    : Revision.None,
            cancel
        );
    }

    /// <returns>The configuration after the change.</returns>
    public async Task<InstanceState> ChangeInstanceAsync(
        Func<InstanceState, Revision> revise,
        CancellationToken cancel
    ) =>
        await node.Instance.Ask<InstanceProtocol.IReply>(new InstanceProtocol.Change(_ops.Next(), revise), cancel)
            is InstanceProtocol.Changed changed
            ? changed.State
            : throw Unavailable();

    public async Task<IndexRows> ScanAsync(
        string index,
        byte[] prefix,
        ReadOnlyMemory<byte> after = default,
        int limit = PageRows
    ) => await store.LookAsync(new ScanIndex(index, prefix, after, limit), Timeout) as IndexRows ?? throw Unavailable();

    public IAsyncEnumerable<IndexRows> ScanAllAsync(string index, byte[] prefix) =>
        PageReader.ReadAsync(Array.Empty<byte>(), after => ScanAsync(index, prefix, after), Listings.NextCursor);

    /// <summary>Reads a row. Returns the default value if the row does not exist.</summary>
    public async Task<T?> ReadAsync<T>(byte[] key) =>
        (await ScanAsync(TreeRows.Index, key, limit: 1)).Rows is [var row] ? ServiceRows.Decode<T>(row) : default;

    /// <summary>Returns the sequence number of a tree's last change.</summary>
    public async Task<ulong> ReadHeadAsync(DirectoryId tree) =>
        (await ScanAsync(Feeds.Index, Feeds.Key(tree), limit: 1)).Rows is [{ Key.Length: sizeof(ulong) } head]
            ? Keys.Number(head.Value.Span)
            : 0;

    public async Task WriteAsync(params IEnumerable<IndexOp> changes)
    {
        foreach (var some in changes.Chunk(PageRows))
        {
            _hasClaimed = _hasClaimed || await store.DoAsync(new ClaimJournal(Journal, _fence), Timeout) is Claimed;
            if (await store.DoAsync(new AppendJournal(Journal, _fence, 0, [], [.. some]), Timeout) is not Done)
                throw Unavailable();
        }
    }

    /// <summary>Commits an entry, so that later reads see the effect of writes whose outcome was unknown.</summary>
    public async Task FlushAsync()
    {
        if (await store.DoAsync(new ClaimJournal(Journal, _fence), Timeout) is not Claimed)
            throw Unavailable();
    }

    public async Task DeleteAllAsync(string index, byte[] prefix)
    {
        await foreach (var page in ScanAllAsync(index, prefix))
            await WriteAsync(page.Rows.Select(row => Delete(index, row.Key)));
    }

    public ValueTask DisposeAsync() => Client.DisposeAsync();

    /// <summary>Finds the gateway, which starts after the master. A request sent earlier would be lost.</summary>
    private async Task<IActorRef> FindGatewayAsync()
    {
        try
        {
            return await node.System.ActorSelection(GatewayProtocol.Path).ResolveOne(Timeout);
        }
        catch (ActorNotFoundException)
        {
            throw Unavailable();
        }
    }

    private static EosException Unavailable() => new(Errno.NoNetwork, "this site's metadata store does not respond");
}

/// <summary>The change feed settings: <c>eos.feed</c>.</summary>
internal sealed record FeedSettings(TimeSpan Keep, ulong MaxRows)
{
    /// <exception cref="Akka.Configuration.ConfigurationException">A value is out of range.</exception>
    public static FeedSettings From(Kernel.Settings s) =>
        new(s.Duration("keep", TimeSpan.FromSeconds(1)), (ulong)s.Int("max-rows", 1));
}
