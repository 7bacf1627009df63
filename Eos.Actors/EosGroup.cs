using System.Collections.Immutable;
using Akka.Actor;

namespace Eos;

/// <summary>The replicated group of the instance, as a node sees it.</summary>
/// <param name="Member">The member on this node; nobody if there is none.</param>
/// <param name="Members">Where all of them are, "host:port" of remoting.</param>
public sealed record EosGroup(IActorRef Member, ImmutableArray<string> Members)
{
    /// <summary>
    /// Compacts the member's files and tells, on any thread, how many bytes they had and have, and what was wrong;
    /// null: there is no member here.
    /// </summary>
    public Action<Action<ulong, ulong, string>>? Compact { get; init; }

    /// <summary>Shards of directories, as the cluster has agreed; null: as this node's settings say.</summary>
    public int? Shards { get; init; }

    /// <summary>This node's part in the roster; null: it takes no part.</summary>
    internal Roster.NodeRoster? Roster { get; init; }

    /// <summary>Null: the node is a member of the cluster.</summary>
    internal Uplinks.Uplink? Uplink { get; init; }
}
