using System.Collections.Immutable;
using Akka.Actor;
using Eos.Kernel;
using Eos.Master;
using Eos.Traffic;
using static Eos.Fst.FstProtocol;

namespace Eos.Uplinks;

/// <summary>
/// The messages that let a disk-only node take part without being a cluster member. The node sends a
/// <see cref="Heartbeat"/> to two gateways, which reply with a <see cref="Receipt"/> and send a <see cref="Relay"/> to
/// the other gateways. Any message may be lost: each change is sent once, and the receiver reports gaps. A slow gateway
/// therefore gets no extra traffic.
/// </summary>
internal static class UplinkProtocol
{
    /// <summary>The actor names below <c>/user</c> on a disk-only node and on a gateway.</summary>
    public const string UplinkName = "uplink",
        HubName = "uplink-hub";

    /// <summary>A node's changes between two change numbers. Equal numbers make it a keep-alive.</summary>
    /// <param name="Clock">The node's time when the report was sent.</param>
    public sealed record NodeReport(Incarnation Node, ulong From, ulong To, Instant Clock)
    {
        /// <summary>The reports of changed filesystems. Unlisted filesystems are unchanged.</summary>
        public ImmutableArray<FsReport> Changed { get; init; } = [];

        /// <summary>The stopped or hung filesystems, which the node's heartbeats no longer keep online.</summary>
        public ImmutableArray<FsId> Silent { get; init; } = [];

        /// <summary>The system metrics from the filesystem reports, or null if there is no new measurement.</summary>
        public FsSystem? System { get; init; }

        /// <summary>Whether to relay the report to other gateways immediately, not with the next heartbeat.</summary>
        public bool IsUrgent { get; init; }

        /// <summary>Whether the node is stopping.</summary>
        public bool IsLast { get; init; }
    }

    /// <param name="Number">The heartbeat's sequence number, starting at 1.</param>
    /// <param name="Digest">The digest of the node's current <see cref="NodeRows"/>.</param>
    /// <param name="Demand">The node's transfers that have a traffic policy.</param>
    public sealed record Heartbeat(
        ulong Number,
        NodeReport Report,
        ulong Digest,
        ImmutableArray<TrafficProtocol.Row> Demand
    );

    /// <param name="Has">The number of the node's last change that the gateway has.</param>
    /// <param name="Rows">Null if the node is up to date or the gateway has not read the rows yet.</param>
    /// <param name="Demand">The total demand of all other nodes.</param>
    public sealed record Receipt(ulong Has, NodeRows? Rows, ImmutableArray<TrafficProtocol.Row> Demand)
    {
        /// <summary>The heartbeat's number if it depends on changes that the gateway is missing, otherwise 0.</summary>
        public ulong GapAt { get; init; }
    }

    /// <summary>The configuration rows that apply to one node.</summary>
    /// <param name="Version">The version of the whole configuration.</param>
    /// <param name="Digest">The digest of the values and the gateways.</param>
    public sealed record NodeRows(
        ulong Version,
        ulong Digest,
        ImmutableSortedDictionary<string, string> Values,
        GatewayList Gateways
    );

    /// <summary>The node reports that a gateway forwards to the other gateways.</summary>
    public sealed record Relay(ImmutableArray<NodeReport> Reports);

    /// <summary>The reply to a <see cref="Relay"/> that depends on changes the receiver is missing.</summary>
    public sealed record Gaps(ImmutableArray<Gap> Nodes);

    /// <param name="Has">The number of the node's last change that the gateway has.</param>
    public sealed record Gap(Incarnation Node, ulong Has);

    /// <summary>Returns a reference to any current or future actor with the given name at <c>host:port</c>.</summary>
    public static IActorRef ActorAt(ActorSystem system, string place, string name)
    {
        var provider = ((ExtendedActorSystem)system).Provider;
        var own = provider.DefaultAddress;
        return provider.ResolveActorRef($"{own.Protocol}://{own.System}@{place}/user/{name}");
    }
}
