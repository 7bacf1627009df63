using Akka.Actor;

namespace Eos.Tests.Support;

/// <summary>An actor that sends every message back to its sender.</summary>
public sealed class Echo : UntypedActor
{
    protected override void OnReceive(object message) => Sender.Tell(message);
}
