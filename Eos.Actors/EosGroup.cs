using System.Collections.Immutable;
using Akka.Actor;

namespace Eos;

/// <summary>Describes a node's connection to the instance's metadata store.</summary>
/// <param name="Member">The group member on this node, or <c>Nobody</c> if there is none.</param>
/// <param name="Members">The remoting addresses of all members, as "host:port".</param>
public sealed record EosGroup(IActorRef Member, ImmutableArray<string> Members)
{
    /// <summary>
    /// Compacts the local member's files, then calls back on any thread with the sizes before and after, in bytes, and
    /// any error. Null if this node has no member.
    /// </summary>
    public Action<Action<ulong, ulong, string>>? Compact { get; init; }

    /// <summary>The cluster's number of directory shards, or null to use this node's setting.</summary>
    public int? Shards { get; init; }

    /// <summary>This node's access to the roster, or null if it does not use one.</summary>
    internal Roster.NodeRoster? Roster { get; init; }

    /// <summary>The uplink of a disk-only node, or null if the node is a cluster member.</summary>
    internal Uplinks.Uplink? Uplink { get; init; }
}
