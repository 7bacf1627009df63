using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>A shard region may begin to watch a removed node, and routes to it until that watch ends.</summary>
public sealed class LateWatchTests() : ActorTest(WithDetectorOfNodes())
{
    /// <summary>Akka's default detector needs more than 13 s, which a writer's stall cannot include.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(12);

    [Fact]
    public async Task A_watch_on_a_silent_node_that_is_not_a_member_ends_sooner_than_by_default()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var path = $"akka.tcp://{Sys.Name}@{silent.LocalEndpoint}/system/sharding/dir#1";
        var region = ((ExtendedActorSystem)Sys).Provider.ResolveActorRef(path);

        Watch(region);

        Assert.True((await ExpectTerminatedAsync(region, Limit)).AddressTerminated);
    }

    private static Config WithDetectorOfNodes()
    {
        const string detector = "akka.remote.watch-failure-detector";
        return $$"""
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
            akka.remote.flush-wait-on-shutdown = 10ms
            akka.coordinated-shutdown.run-by-actor-system-terminate = off
            {{detector}} { {{EosNode.GroupConfiguration.GetConfig(detector).Root}} }
            """;
    }
}
