using Akka.Actor;
using Akka.Cluster;
using Eos.Operations;
using Eos.Services;
using Eos.Tests.Support;
using AkkaCluster = Akka.Cluster.Cluster;

namespace Eos.Tests.Cluster;

public sealed class LossWatchTests() : ActorTest(LeaderThatWaits)
{
    /// <summary>Delays the cluster leader's actions, so that a leaving member is not removed during the test.</summary>
    private const string LeaderThatWaits = """
        akka.actor.provider = cluster
        akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
        akka.cluster.periodic-tasks-initial-delay = 1h
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        """;

    [Fact]
    public async Task Requests_are_retried_as_soon_as_a_node_begins_to_leave()
    {
        var cluster = AkkaCluster.Get(Sys);
        Sys.ActorOf(LossWatch.Props(TestActor, ActorRefs.Nobody));
        cluster.Join(cluster.SelfAddress);
        await Eventually.True(() => cluster.SelfMember.Status == MemberStatus.Up, "the node is up");

        cluster.Leave(cluster.SelfAddress);
        await ExpectMsgAsync<GatewaySignals.NodeGone>();
        await Eventually.True(() => cluster.SelfMember.Status == MemberStatus.Leaving, "it is a member still");
    }
}
