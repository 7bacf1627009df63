using System.Collections.Concurrent;
using System.ComponentModel;
using Akka.Actor;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Tracks which node hosts each shard, based on replies from its directories. It is only a hint for spreading
/// concurrent requests, and is stale for a while after a shard moves. Lock-free; shared by workers.
/// </summary>
/// <param name="shards">The instance's number of shards, <c>eos.namespace.shards</c>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ShardLocations(int shards)
{
    public const int UsualShards = 64;

    private readonly ConcurrentDictionary<int, Address> _nodes = new();

    /// <summary>Records the node from which a directory replied.</summary>
    public void Learn(DirectoryId directory, Address node)
    {
        var shard = DirectorySharding.ShardOf(directory, shards);
        if (!_nodes.TryGetValue(shard, out var known) || known != node)
            _nodes[shard] = node;
    }

    /// <summary>Returns the directory's node, or null if unknown. All unknown ones count as one node.</summary>
    public Address? NodeOf(DirectoryId directory) =>
        _nodes.GetValueOrDefault(DirectorySharding.ShardOf(directory, shards));
}
