using Akka.Actor;
using Akka.Cluster.Sharding;
using Eos.Client;
using Eos.Fst;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Tests.Support;

/// <summary>In-process mgm nodes with real cluster sharding, a shared journal and no filesystems.</summary>
internal sealed class ShardedNodes : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private readonly List<(ActorSystem System, EosClient Client)> _nodes = [];
    private LoopbackCluster? _cluster;

    public int Count => _nodes.Count;

    public static async Task<ShardedNodes> StartedAsync(int count)
    {
        SQLitePCL.Batteries_V2.Init();
        var nodes = new ShardedNodes
        {
            _cluster = await LoopbackCluster.Start(count, """akka.cluster.roles = ["mgm"]""", EosNode.Configuration),
        };
        foreach (var system in nodes._cluster.Nodes)
        {
            var handles = EosNode.Start(system, [EosNode.Mgm], () => new CapabilityKey(1, [.. new byte[32]]));
            nodes._nodes.Add(
                (
                    system,
                    EosNode.Connect(system, handles, new GatewayProtocol.Claim(0, 0, "root", "here", "test"), Timeout)
                )
            );
        }
        foreach (var (_, client) in nodes._nodes)
            await Eventually.Is(() => client.StatAsync("/eos"), _ => true, "the node serves");
        return nodes;
    }

    public EosClient Client(int node) => _nodes[node % _nodes.Count].Client;

    /// <summary>Returns the ids of the active entities of a shard type on all nodes.</summary>
    public async Task<IReadOnlySet<string>> AwakeAsync(string type)
    {
        var states = await Task.WhenAll(_nodes.Select(n => StateAsync(n.System, type)));
        return states.SelectMany(s => s.Shards).SelectMany(s => s.EntityIds).ToHashSet();
    }

    /// <summary>Returns the index of the node where the entity is active, or -1 if there is none.</summary>
    public async Task<int> HomeOfAsync(string type, string entity)
    {
        var states = await Task.WhenAll(_nodes.Select(n => StateAsync(n.System, type)));
        return Array.FindIndex(states, s => s.Shards.Any(shard => shard.EntityIds.Contains(entity)));
    }

    /// <summary>Passivates the directories, as if their node were low on memory.</summary>
    public Task SleepAsync(IReadOnlyCollection<DirectoryId> directories) =>
        Eventually.Is(
            () =>
            {
                foreach (var (system, _) in _nodes)
                foreach (var directory in directories)
                    system
                        .ActorSelection($"/system/sharding/{DirectorySharding.TypeName}/*/{directory}")
                        .Tell(new DirectoryMemory.Sleep());
                return AwakeAsync(DirectorySharding.TypeName);
            },
            awake => !directories.Any(d => awake.Contains(d.ToString())),
            "the directories sleep"
        );

    /// <summary>Terminates a node without leaving the cluster.</summary>
    public async Task CrashAsync(int node)
    {
        var (system, client) = _nodes[node];
        _nodes.RemoveAt(node);
        await client.DisposeAsync();
        await _cluster!.Crash(system);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (_, client) in _nodes)
            await client.DisposeAsync();
        if (_cluster is not null)
            await _cluster.DisposeAsync();
    }

    private static async Task<CurrentShardRegionState> StateAsync(ActorSystem system, string type)
    {
        var state = await ClusterSharding
            .Get(system)
            .ShardRegion(type)
            .Ask<CurrentShardRegionState>(GetShardRegionState.Instance, Timeout);
        return state.Failed.Count == 0 ? state : throw new InvalidOperationException("a shard did not answer");
    }
}
