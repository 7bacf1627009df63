using Akka.Actor;
using Eos.Logs;
using Eos.Remoting;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Sends requests to a real node from actor systems that have only one of the Eos serializers.</summary>
public sealed class AdminEncodingTests
{
    [Fact]
    public async Task A_node_replies_with_Hyperion_or_with_protobuf_if_the_caller_protocol_level_is_too_low()
    {
        await using var node = await EosProcess.StartedAsync();
        await using var peers = new Peers();
        var keyed = $"{NodeTransport.Hocon}\n{File.ReadAllText(node.Keytab)}\n";
        const string hyperion = """
            akka.actor.serializers.only = "Eos.AdminSerializer, Eos.Actors"
            akka.actor.serialization-bindings { "Eos.Logs.LogProtocol+AskLevel, Eos.Actors" = only }
            """;
        var protobuf = $"akka.remote.dot-netty.tcp.client = on\n{MessageSerializer.Bind(LogWire.Manifests)}";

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
