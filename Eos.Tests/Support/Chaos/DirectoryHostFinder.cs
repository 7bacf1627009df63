using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Tests.Support.Chaos;

/// <summary>Finds the nodes that host directories by querying their shard regions, as a node would.</summary>
internal sealed class DirectoryHostFinder(QdbProcesses nodes) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly ActorSystem _system = ActorSystem.Create(
        "eos-homes",
        ConfigurationFactory
            .ParseString(
                """
                akka {
                  loglevel = OFF
                  stdout-loglevel = OFF
                  loggers = []
                  log-dead-letters = off
                  actor.provider = remote
                  remote.dot-netty.tcp {
                    hostname = "127.0.0.1"
                    port = 0
                    transport-class = "Eos.Remoting.TlsTransport, Eos.Actors"
                    client = off
                  }
                }
                """
            )
            .WithFallback(NodeTransport.Hocon)
            .WithFallback(Eos.Client.Keytab.Read(nodes.Keytab))
            .WithFallback(EosNode.Configuration)
            .WithFallback(ClusterSharding.DefaultConfig())
    ); // For the serializers of the queries.

    /// <summary>Returns the directories that are active on a node, or null if the node does not respond.</summary>
    public async Task<IReadOnlySet<DirectoryId>?> ListActiveAsync(int node)
    {
        try
        {
            var state = await _system
                .ActorSelection($"akka.tcp://eos@{nodes.AddressOf(node)}/system/sharding/{DirectorySharding.TypeName}")
                .Ask<CurrentShardRegionState>(GetShardRegionState.Instance, Timeout);
            return state.Failed.Count > 0
                ? null
                : state
                    .Shards.SelectMany(s => s.EntityIds)
                    .Where(id => id[0] != SleepReader.Mark)
                    .Select(DirectorySharding.DirectoryOf)
                    .ToHashSet();
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    /// <summary>Returns the node on which a directory is active, or -1 if no node reports it.</summary>
    public async Task<int> FindHostAsync(DirectoryId directory)
    {
        for (var node = 0; node < nodes.Nodes.Count; node++)
            if (await ListActiveAsync(node) is { } there && there.Contains(directory))
                return node;
        return -1;
    }

    public void Dispose() => _system.Terminate().Wait(Timeout);
}
