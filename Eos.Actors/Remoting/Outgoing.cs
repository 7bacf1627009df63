using Akka.Actor;
using Google.Protobuf;

namespace Eos.Remoting;

/// <summary>A message on its way to another system.</summary>
/// <param name="Frame">Its bytes for a connection; null: only the engine can send it.</param>
internal readonly record struct Outgoing(DirectRef To, object Message, IActorRef? Sender, ByteString? Frame)
{
    /// <summary>Stands for sender and receiver. Two pairs that share a number cost a probe more.</summary>
    public int Pair { get; } =
        HashCode.Combine(
            Message is ActorSelectionMessage { Elements: [.., var last] } ? last.ToString() : To.Path.Name,
            Sender.IsNobody() ? "" : Sender!.Path.Name
        );
}
