using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Admin;

/// <summary>
/// Messages for node maintenance: compaction and cache clearing. A gateway sends a message to all nodes, without
/// retries, and each replies. The master asks the nodes to compact one at a time.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class UpkeepProtocol
{
    /// <summary>The actor's name under <c>/user</c> on every node.</summary>
    public const string Name = "upkeep";

    /// <summary>
    /// Schedules or disables compaction. Every node keeps the schedule in memory, so that any later master runs it. The
    /// reply is <see cref="Status"/>.
    /// </summary>
    /// <param name="Interval">The time between runs, or zero for one run.</param>
    public sealed record Set(bool On, TimeSpan Delay, TimeSpan Interval);

    /// <summary>Requests the compaction <see cref="Status"/>.</summary>
    public sealed record Ask;

    /// <param name="Text">The result of <see cref="CompactionState.Text"/>.</param>
    public sealed record Status(string Node, bool IsMaster, string Text) : INodeReply;

    /// <summary>Compacts the files of this node's Raft member. The reply is <see cref="Compacted"/>.</summary>
    public sealed record Compact;

    /// <summary>
    /// The sizes before and after a compaction, in bytes. <c>Trouble</c> is the error, or empty on success.
    /// </summary>
    public sealed record Compacted(string Node, ulong Before, ulong After, string Trouble) : INodeReply;

    /// <summary>Unloads directories and removes them from gateway caches. The reply is <see cref="Done"/>.</summary>
    /// <param name="Directory">The directory, or 0 for all.</param>
    public sealed record Forget(DirectoryId Directory) : IToGateway;

    /// <summary>Sets the max number of directories that a gateway caches. The reply is <see cref="Done"/>.</summary>
    public sealed record Remember(uint Most) : IToGateway;

    /// <summary>Makes gateways reload their machines' users and groups. The reply is <see cref="Done"/>.</summary>
    public sealed record ReadUsers : IToGateway;

    public sealed record Done(string Node) : INodeReply;

    /// <summary>A message that is forwarded to the receiving node's gateway.</summary>
    public interface IToGateway;
}
