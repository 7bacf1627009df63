using Akka.Actor;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Master;
using Eos.Remoting;
using Eos.Roster;
using Eos.Tests.Support;
using Eos.Uplinks;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Tests index reads by a disk-only node. Its uplink and the gateway's hub share one actor system.</summary>
public sealed class IndexReaderTests : ActorTest
{
    private static readonly ScanIndex Scan = new("replicas", new byte[] { 7 }, default, 10);
    private static readonly KvClient.Unknown Unreachable = new("the leader is unreachable");

    private readonly Uplink _uplink;
    private volatile bool _nodeReachesLeader;
    private volatile bool _gatewayReachesLeader = true;

    public IndexReaderTests()
        : base(
            """
            akka.actor.provider = remote
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            """
        )
    {
        var settings = new UplinkSettings(TimeSpan.FromHours(1), 3, 3);
        var hub = new HubDependencies(
            settings,
            () => [],
            _ => Task.FromResult<ClusterPicture?>(null),
            scan => AnswerAsync(scan, _gatewayReachesLeader),
            () => false,
            new LinkedNodes(),
            SystemClock.Instance
        );
        Sys.ActorOf(HubActor.Props(hub), UplinkProtocol.HubName);

        var place = DirectLanes.HostPortOf(((ExtendedActorSystem)Sys).Provider.DefaultAddress);
        var gateways = new GatewayList([place]);
        var node = new UplinkDependencies(
            new Incarnation(place, 1),
            settings,
            settings.Interval,
            () => Task.FromResult(gateways),
            () => { },
            SystemClock.Instance
        );
        _uplink = new Uplink(Sys, node, gateways);
    }

    [Fact]
    public async Task A_node_reads_through_its_gateway_while_only_the_gateway_reaches_the_leader()
    {
        var reader = new IndexReader((scan, _) => AnswerAsync((ScanIndex)scan, _nodeReachesLeader), _uplink.Actor);

        Assert.IsNotType<IndexRows>(await ReadAsync());
        Assert.Equal([7], Assert.IsType<IndexRows>(await ReadAsync()).Rows.Single().Key.ToArray());
        Assert.IsType<IndexRows>(await ReadAsync());

        _nodeReachesLeader = true;
        _gatewayReachesLeader = false;
        Assert.IsNotType<IndexRows>(await ReadAsync());
        Assert.IsType<IndexRows>(await ReadAsync());

        Task<IAnswer> ReadAsync() => reader.ReadAsync(Scan, Eventually.Timeout);
    }

    private static Task<IAnswer> AnswerAsync(ScanIndex scan, bool reachesLeader) =>
        Task.FromResult<IAnswer>(reachesLeader ? new IndexRows([new KvRow(scan.Prefix, default)], false) : Unreachable);
}
