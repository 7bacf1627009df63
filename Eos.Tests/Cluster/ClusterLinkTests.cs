using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Configuration;
using Eos.Client;
using Eos.Kernel;
using Eos.Remoting;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using AkkaCluster = Akka.Cluster.Cluster;

namespace Eos.Tests.Cluster;

/// <summary>Tests a client outside the cluster: key authentication, retries and failover between gateways.</summary>
public sealed class ClusterLinkTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>Replies with the caller's identity. Can ignore each first attempt, to simulate message loss.</summary>
    private sealed class ForgetfulGateway : ReceiveActor
    {
        private readonly HashSet<OpId> _seen = [];

        public ForgetfulGateway(string node, bool isForgetful) =>
            Receive<Administer>(m =>
            {
                if (!isForgetful || !_seen.Add(m.Head.Op))
                    Sender.Tell(
                        new Report(
                            m.Head.Op,
                            [],
                            [$"{m.Head.Claim.Uid}", $"{m.Head.Claim.Gid}", m.Head.Claim.Name, node, RouteOf(Sender)]
                        )
                    );
            });
    }

    /// <summary>Returns a message's route. Cluster client messages come from the node's receptionist.</summary>
    private static string RouteOf(IActorRef sender) =>
        sender.Path.ToString().Contains("/receptionist/", StringComparison.Ordinal) ? "receptionist" : "direct";

    private async Task<LoopbackCluster> Nodes(int count, bool isForgetful = true)
    {
        var keys = Keytab.OpenOrCreate(_folder.Of("keytab"));
        var cluster = await LoopbackCluster.Start(
            count,
            $"{File.ReadAllText(_folder.Of("keytab"))}\n{Serializer}\n{NodeTransport.Hocon}"
        );
        Assert.NotEmpty(keys.GetString("akka.remote.embedded.client-key"));
        for (var i = 0; i < count; i++)
        {
            var name = $"node{i}";
            var gateway = cluster[i].ActorOf(Props.Create(() => new ForgetfulGateway(name, isForgetful)), "gateway");
            ClusterClientReceptionist.Get(cluster[i]).RegisterService(gateway);
        }
        return cluster;
    }

    private static string Serializer => EosSerializer.Bindings.ToString()!;

    private static EosClient Client(
        LoopbackCluster cluster,
        string keytab,
        TimeSpan timeout,
        out ActorSystem system,
        params int[] nodes
    )
    {
        system = ActorSystem.Create(
            "outside",
            ConfigurationFactory
                .ParseString(
                    """
                    eos.client { system = loopback, first-retry = 100ms, last-retry = 500ms }
                    akka.cluster.client { heartbeat-interval = 250ms, acceptable-heartbeat-pause = 1s }
                    """
                )
                .WithFallback(ClusterLink.Configuration(keytab))
        );
        var endpoints = nodes.Select(i => AkkaCluster.Get(cluster[i]).SelfAddress).Select(a => $"{a.Host}:{a.Port}");
        return new EosClient(ClusterLink.To(system, endpoints), new Claim(4001, 5001, "ann", "here", "test"), timeout);
    }

    private static async Task<string[]> WhoAmI(EosClient client) => [.. (await AskAsync(client))[..4]];

    private static async Task<string[]> AskAsync(EosClient client) =>
        [.. (await client.AdministerAsync("whoami", "", [])).Lines];

    [Fact]
    public async Task Requests_go_directly_to_a_known_gateway_and_retries_go_through_the_cluster_client()
    {
        await using var cluster = await Nodes(1, isForgetful: false);
        await using var client = Client(cluster, _folder.Of("keytab"), TimeSpan.FromSeconds(60), out var system, 0);
        using (system)
        {
            await Eventually.Is(async () => (await AskAsync(client))[4], way => way == "direct", "the short way");
            await system.Terminate();
        }
        await using var forgetful = await Nodes(1);
        await using var other = Client(forgetful, _folder.Of("keytab"), TimeSpan.FromSeconds(60), out var second, 0);
        using (second)
        {
            for (var i = 0; i < 3; i++)
                Assert.Equal("receptionist", (await AskAsync(other))[4]);
            await second.Terminate();
        }
    }

    [Fact]
    public async Task A_lost_request_is_retried_and_succeeds()
    {
        await using var cluster = await Nodes(1);
        await using var client = Client(cluster, _folder.Of("keytab"), TimeSpan.FromSeconds(60), out var system, 0);
        using (system)
        {
            Assert.Equal(["4001", "5001", "ann", "node0"], await WhoAmI(client));
            await system.Terminate();
        }
    }

    [Fact]
    public async Task The_client_fails_over_to_another_node_when_its_node_crashes()
    {
        await using var cluster = await Nodes(2);
        await using var client = Client(cluster, _folder.Of("keytab"), TimeSpan.FromSeconds(60), out var system, 0, 1);
        using (system)
        {
            var first = (await WhoAmI(client))[3];
            await cluster.Crash(cluster[first == "node0" ? 0 : 1]);
            Assert.Equal(first == "node0" ? "node1" : "node0", (await WhoAmI(client))[3]);
            await system.Terminate();
        }
    }

    [Fact]
    public async Task A_client_that_reconnects_before_the_node_drops_the_old_connection_gets_responses()
    {
        await using var cluster = await Nodes(1, isForgetful: false);
        await using var client = Client(cluster, _folder.Of("keytab"), TimeSpan.FromSeconds(60), out var system, 0);
        using (system)
        {
            var endpoint = DirectLanes.HostPortOf(Peers.AddressOf(system));
            for (var i = 0; i < 3; i++)
            {
                await Eventually.Is(async () => (await AskAsync(client))[4], way => way == "direct", "it is connected");
                DirectLanes.Find(cluster[0]).To(endpoint)!.Break();
                Assert.Equal("node0", (await WhoAmI(client))[3]);
            }
            await system.Terminate();
        }
    }

    [Fact]
    public async Task A_client_with_the_wrong_key_gets_no_response()
    {
        await using var cluster = await Nodes(1);
        var other = Keytab.OpenOrCreate(_folder.Of("other"));
        Assert.NotEmpty(other.GetString("akka.remote.embedded.client-key"));
        await using var client = Client(cluster, _folder.Of("other"), TimeSpan.FromSeconds(2), out var system, 0);
        using (system)
        {
            Assert.Equal(Errno.NoNetwork, (await Assert.ThrowsAsync<EosException>(() => WhoAmI(client))).Why);
            await system.Terminate();
        }
    }
}
