using System.ComponentModel;
using System.Globalization;
using Akka.Cluster.Sharding;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Maps a directory message to its entity and shard.</summary>
/// <param name="shards">The number of shards, which must be the same on all nodes.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DirectoryExtractor(int shards) : IMessageExtractor
{
    public string EntityId(object message) =>
        message switch
        {
            DirectoryProtocol.ISleepQuery { InSleep: true } m => SleepReader.NameOf(
                DirectorySharding.ShardOf(m.Directory, shards)
            ),
            IForDirectory m => m.Directory.ToString(),
            _ => null!,
        };

    public object EntityMessage(object message) => message;

    public string ShardId(object message) => ShardId(EntityId(message), message);

    public string ShardId(string entityId, object? messageHint = null)
    {
        if (entityId is null)
            return null!;
        if (entityId[0] == SleepReader.Mark)
            return entityId[1..];
        var shard = DirectorySharding.ShardOf(DirectorySharding.DirectoryOf(entityId), shards);
        return shard.ToString(CultureInfo.InvariantCulture);
    }
}

/// <summary>Routes all directory moves to the single mover entity.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MoverExtractor : IMessageExtractor
{
    public string EntityId(object message) => message is MoverProtocol.MoveDirectory ? Mover.Name : null!;

    public object EntityMessage(object message) => message;

    public string ShardId(object message) => EntityId(message);

    public string ShardId(string entityId, object? messageHint = null) => entityId;
}

/// <summary>Routes all id requests to the single id allocator entity.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class IdExtractor : IMessageExtractor
{
    public string EntityId(object message) =>
        message is IdProtocol.TakeBlock or IdProtocol.Reserve ? IdAllocator.Name : null!;

    public object EntityMessage(object message) => message;

    public string ShardId(object message) => EntityId(message);

    public string ShardId(string entityId, object? messageHint = null) => entityId;
}
