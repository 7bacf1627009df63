using System.Collections.Immutable;
using Akka.Actor;
using Eos.Api;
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
internal static partial class UplinkProtocol
{
    /// <summary>The actor names below <c>/user</c> on a disk-only node and on a gateway.</summary>
    public const string UplinkName = "uplink",
        HubName = "uplink-hub";

    /// <summary>A node's changes between two change numbers. Equal numbers make it a keep-alive.</summary>
    /// <param name="Clock">The node's time when the report was sent.</param>
    [Wire("node-report")]
    public sealed partial record NodeReport(
        [Field(1, 2, Signed = true)] Incarnation Node,
        [Field(3)] ulong From,
        [Field(4)] ulong To,
        [Field(5)] Instant Clock
    )
    {
        /// <summary>The reports of changed filesystems. Unlisted filesystems are unchanged.</summary>
        [Field(6)]
        public ImmutableArray<FsReport> Changed { get; init; } = [];

        /// <summary>The stopped or hung filesystems, which the node's heartbeats no longer keep online.</summary>
        [Field(7)]
        public ImmutableArray<FsId> Silent { get; init; } = [];

        /// <summary>The system metrics from the filesystem reports, or null if there is no new measurement.</summary>
        [Field(8)]
        public FsSystem? System { get; init; }

        /// <summary>Whether to relay the report to other gateways immediately, not with the next heartbeat.</summary>
        [Field(9)]
        public bool IsUrgent { get; init; }

        /// <summary>Whether the node is stopping.</summary>
        [Field(10)]
        public bool IsLast { get; init; }
    }

    /// <param name="Number">The heartbeat's sequence number, starting at 1.</param>
    /// <param name="Digest">The digest of the node's current <see cref="NodeRows"/>.</param>
    /// <param name="Demand">The node's transfers that have a traffic policy.</param>
    [Message("uplink.heartbeat")]
    public sealed partial record Heartbeat(
        [Field(4)] ulong Number,
        [Field(1)] NodeReport Report,
        [Field(2)] ulong Digest,
        [Field(3)] ImmutableArray<TrafficProtocol.Row> Demand
    );

    /// <param name="Has">The number of the node's last change that the gateway has.</param>
    /// <param name="Rows">Null if the node is up to date or the gateway has not read the rows yet.</param>
    /// <param name="Demand">The total demand of all other nodes.</param>
    [Message("uplink.receipt")]
    public sealed partial record Receipt(
        [Field(1)] ulong Has,
        [Field(2)] NodeRows? Rows,
        [Field(3)] ImmutableArray<TrafficProtocol.Row> Demand
    )
    {
        /// <summary>The heartbeat's number if it depends on changes that the gateway is missing, otherwise 0.</summary>
        [Field(4)]
        public ulong GapAt { get; init; }
    }

    /// <summary>The configuration rows that apply to one node.</summary>
    /// <param name="Version">The version of the whole configuration.</param>
    /// <param name="Digest">The digest of the values and the gateways.</param>
    [Wire("node-rows")]
    public sealed partial record NodeRows(
        [Field(1)] ulong Version,
        [Field(2)] ulong Digest,
        [Field(3)] ImmutableSortedDictionary<string, string> Values,
        [Field(4, 5, As = nameof(GatewayWire.LineCodec))] GatewayList Gateways
    );

    /// <summary>The node reports that a gateway forwards to the other gateways.</summary>
    [Message("uplink.relay")]
    public sealed partial record Relay([Field(1)] ImmutableArray<NodeReport> Reports);

    /// <summary>The reply to a <see cref="Relay"/> that depends on changes the receiver is missing.</summary>
    [Message("uplink.gaps")]
    public sealed partial record Gaps([Field(1)] ImmutableArray<Gap> Nodes);

    /// <param name="Has">The number of the node's last change that the gateway has.</param>
    [Wire("node-gap")]
    public sealed partial record Gap([Field(1, 2, Signed = true)] Incarnation Node, [Field(3)] ulong Has);

    /// <summary>Returns a reference to any current or future actor with the given name at <c>host:port</c>.</summary>
    public static IActorRef ActorAt(ActorSystem system, string place, string name)
    {
        var provider = ((ExtendedActorSystem)system).Provider;
        var own = provider.DefaultAddress;
        return provider.ResolveActorRef($"{own.Protocol}://{own.System}@{place}/user/{name}");
    }
}
