using System.Collections.Immutable;
using Akka.Actor;
using Eos.Kernel;
using Eos.Master;
using Eos.Traffic;
using static Eos.Fst.FstProtocol;

namespace Eos.Uplinks;

/// <summary>
/// How a node with disks only takes part without being a member of the cluster. It sends two gateways a
/// <see cref="Heartbeat"/>, and they answer with a <see cref="Receipt"/> and tell the other gateways by a
/// <see cref="Relay"/>. Anything may be lost: each change is sent once, and who finds a gap says so.
/// Thus a gateway that is slow gets no more than one that is not.
/// </summary>
internal static class UplinkProtocol
{
    /// <summary>Names below `/user`: of the actor on a node with disks only, and of the one beside a gateway.</summary>
    public const string UplinkName = "uplink",
        HubName = "uplink-hub";

    /// <summary>The first level of messages that has these.</summary>
    public const int Level = 3;

    /// <summary>What has changed on a node between two of its numbered changes. With equal numbers: it lives.</summary>
    /// <param name="Clock">The node's time when this was sent.</param>
    public sealed record NodeReport(Incarnation Node, ulong From, ulong To, Instant Clock)
    {
        /// <summary>Filesystems that are not named are as they were.</summary>
        public ImmutableArray<FsReport> Changed { get; init; } = [];

        /// <summary>Filesystems that have stopped or hang: the node no longer speaks for them.</summary>
        public ImmutableArray<FsId> Silent { get; init; } = [];

        /// <summary>Measured with the filesystems. Null: they have not reported again.</summary>
        public FsSystem? System { get; init; }

        /// <summary>Other gateways hear of it at once, not with the next heartbeat.</summary>
        public bool IsUrgent { get; init; }

        /// <summary>The node stops.</summary>
        public bool IsLast { get; init; }
    }

    /// <param name="Number">Counts the node's heartbeats, from 1.</param>
    /// <param name="Digest">Of the <see cref="NodeRows"/> that the node has.</param>
    /// <param name="Demand">The node's transfers that have a policy.</param>
    public sealed record Heartbeat(
        ulong Number,
        NodeReport Report,
        ulong Digest,
        ImmutableArray<TrafficProtocol.Row> Demand
    );

    /// <param name="Has">The number of the node's last change that the gateway knows.</param>
    /// <param name="Rows">Null: the node has them, or the gateway has not read them yet.</param>
    /// <param name="Demand">The sum of all other nodes.</param>
    public sealed record Receipt(ulong Has, NodeRows? Rows, ImmutableArray<TrafficProtocol.Row> Demand)
    {
        /// <summary>The number of the heartbeat, if it has built on changes that the gateway lacks; else 0.</summary>
        public ulong GapAt { get; init; }
    }

    /// <summary>The rows of the group's configuration that concern one node.</summary>
    /// <param name="Version">Of the whole configuration.</param>
    /// <param name="Digest">Of the values and the gateways.</param>
    public sealed record NodeRows(
        ulong Version,
        ulong Digest,
        ImmutableSortedDictionary<string, string> Values,
        GatewayList Gateways
    );

    /// <summary>From a gateway to the others: the nodes that it has heard.</summary>
    public sealed record Relay(ImmutableArray<NodeReport> Reports);

    /// <summary>Answers a <see cref="Relay"/> that builds on changes which the receiver lacks.</summary>
    public sealed record Gaps(ImmutableArray<Gap> Nodes);

    /// <param name="Has">The number of the node's last change that is known.</param>
    public sealed record Gap(Incarnation Node, ulong Has);

    /// <summary>Whichever actor has that name at `host:port`, now or later.</summary>
    public static IActorRef ActorAt(ActorSystem system, string place, string name)
    {
        var provider = ((ExtendedActorSystem)system).Provider;
        var own = provider.DefaultAddress;
        return provider.ResolveActorRef($"{own.Protocol}://{own.System}@{place}/user/{name}");
    }
}
