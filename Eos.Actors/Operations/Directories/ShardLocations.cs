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

    /// <summary>A reading of the clock of each shard's process, and the gateway's time when it arrived.</summary>
    private readonly ConcurrentDictionary<int, (ProcessTime Reading, Instant ReceivedAt)> _clocks = new();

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

    internal void LearnTime(DirectoryId directory, ProcessTime reading, Instant receivedAt) =>
        _clocks[DirectorySharding.ShardOf(directory, shards)] = (reading, receivedAt);

    /// <summary>
    /// Converts a time on the gateway's monotonic clock to that of a directory. The result is never late, since the
    /// reading was taken before it arrived. A directory that runs in another process rejects it.
    /// </summary>
    internal ProcessTime ToDirectoryTime(DirectoryId directory, Instant time) =>
        _clocks.TryGetValue(DirectorySharding.ShardOf(directory, shards), out var known)
        && known.Reading.Process != ProcessTime.ThisProcess
            ? known.Reading with
            {
                Time = known.Reading.Time + NameGrant.LessDrift(time - known.ReceivedAt),
            }
            : new ProcessTime(ProcessTime.ThisProcess, time);
}
