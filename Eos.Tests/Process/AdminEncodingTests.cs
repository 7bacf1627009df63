using Akka.Actor;
using Eos.Logs;
using Eos.Remoting;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Sends requests to a real node from actor systems that encode them in different ways.</summary>
public sealed class AdminEncodingTests
{
    [Fact]
    public async Task A_node_reads_an_admin_request_in_Hyperion_and_in_the_protobuf_of_the_last_release()
    {
        await using var node = await EosProcess.StartedAsync();
        await using var peers = new Peers();
        var keyed = $"{NodeTransport.Hocon}\n{File.ReadAllText(node.Keytab)}\n";
        const string hyperion = """
            akka.actor.serializers.only = "Eos.AdminSerializer, Eos.Actors"
            akka.actor.serialization-bindings { "Eos.Logs.LogProtocol+AskLevel, Eos.Actors" = only }
            """;
        var protobuf = $"""
            akka.actor.serializers.replies = "Eos.AdminSerializer, Eos.Actors"
            {MessageSerializer.Bind(LogWire.Manifests)}
            """;

        foreach (var serializer in new[] { hyperion, protobuf })
        {
            var log = peers
                .Start("eos", keyed + serializer)
                .ActorSelection($"akka.tcp://eos@{node.Status.Remoting}/user/{LogProtocol.Name}");
            var level = await log.Ask<LogProtocol.Level>(new LogProtocol.AskLevel("*"), ProbeReader.Timeout);
            Assert.Equal(node.Name, level.Name);
        }
    }
}
