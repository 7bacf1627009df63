using Akka.Actor;
using Google.Protobuf;

namespace Eos.Remoting;

/// <summary>A message to be sent to a remote system.</summary>
/// <param name="Frame">The encoded direct frame, or null if only Akka.Remote can send the message.</param>
internal readonly record struct Outgoing(DirectRef To, object Message, IActorRef? Sender, ByteString? Frame)
{
    /// <summary>A hash of the sender and the recipient. A collision only costs an extra probe.</summary>
    public int Pair { get; } =
        HashCode.Combine(
            Message is ActorSelectionMessage { Elements: [.., var last] } ? last.ToString() : To.Path.Name,
            Sender.IsNobody() ? "" : Sender!.Path.Name
        );
}
