using System.Text;
using Akka.Actor;
using Akka.Remote;

namespace Eos.Remoting;

/// <summary>
/// An actor of another system. Messages of Eos go by <see cref="DirectLanes"/> while there is a connection, all others
/// as the engine sends them.
/// </summary>
internal sealed class DirectRef(RemoteTransport remote, Address local, ActorPath path, DirectLanes lanes)
    : RemoteActorRef(remote, local, path, ActorRefs.Nobody, Props.None, Deploy.None)
{
    private readonly string _place = DirectLanes.PlaceOf(path.Address);
    private byte[]? _recipient;

    protected override void TellInternal(object message, IActorRef sender)
    {
        var link = lanes.To(_place);
        var table = lanes.Messages;
        if (table is not null)
            message = AsProtobuf.Below(link?.Level ?? 0, message, table);
        if (table?.Find(message.GetType()) is { } manifest && !table.IsForHyperion(message) && link is not null)
        {
            _recipient ??= Encoding.UTF8.GetBytes(Path.ToSerializationFormat());
            var from = sender.IsNobody() ? [] : lanes.Paths.Encode(sender.Path, LocalAddressToUse);
            if (
                DirectFrame.Write(_recipient, from, manifest, message) is { } frame
                && frame.Length <= link.LargestFrame
                && link.Write(frame)
            )
                return;
        }
        base.TellInternal(message, sender);
    }
}
