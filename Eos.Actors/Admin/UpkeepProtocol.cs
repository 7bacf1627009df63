using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Admin;

/// <summary>
/// Messages for node maintenance: compaction and cache clearing. A gateway sends a message to all nodes, without
/// retries, and each replies. The master asks the nodes to compact one at a time.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class UpkeepProtocol
{
    /// <summary>The actor's name under <c>/user</c> on every node.</summary>
    public const string Name = "upkeep";

    /// <summary>
    /// Schedules or disables compaction. Every node keeps the schedule in memory, so that any later master runs it. The
    /// reply is <see cref="Status"/>.
    /// </summary>
    /// <param name="Interval">The time between runs, or zero for one run.</param>
    [Message("upkeep.set")]
    public sealed partial record Set([Field(1)] bool On, [Field(2)] TimeSpan Delay, [Field(3)] TimeSpan Interval);

    /// <summary>Requests the compaction <see cref="Status"/>.</summary>
    [Message("upkeep.ask")]
    public sealed partial record Ask;

    /// <param name="Text">The result of <see cref="CompactionState.Text"/>.</param>
    [Message("upkeep.status")]
    public sealed partial record Status(string Node, [Field(2)] bool IsMaster, [Field(3)] string Text) : INodeReply;

    /// <summary>Compacts the files of this node's Raft member. The reply is <see cref="Compacted"/>.</summary>
    [Message("upkeep.compact")]
    public sealed partial record Compact;

    /// <summary>
    /// The sizes before and after a compaction, in bytes. <c>Trouble</c> is the error, or empty on success.
    /// </summary>
    [Message("upkeep.compacted")]
    public sealed partial record Compacted(
        string Node,
        [Field(2)] ulong Before,
        [Field(3)] ulong After,
        [Field(4)] string Trouble
    ) : INodeReply;

    /// <summary>Unloads directories and removes them from gateway caches. The reply is <see cref="Done"/>.</summary>
    /// <param name="Directory">The directory, or 0 for all.</param>
    [Message("upkeep.forget")]
    public sealed partial record Forget([Field(1)] DirectoryId Directory) : IToGateway;

    /// <summary>Sets the max number of directories that a gateway caches. The reply is <see cref="Done"/>.</summary>
    [Message("upkeep.remember")]
    public sealed partial record Remember([Field(1)] uint Most) : IToGateway;

    /// <summary>Makes gateways reload their machines' users and groups. The reply is <see cref="Done"/>.</summary>
    [Message("upkeep.read-users")]
    public sealed partial record ReadUsers : IToGateway;

    [Message("upkeep.done")]
    public sealed partial record Done(string Node) : INodeReply;

    /// <summary>A message that is forwarded to the receiving node's gateway.</summary>
    public interface IToGateway;
}
