using System.Text;
using Akka.Actor;
using Akka.Dispatch.SysMsg;
using Akka.Remote;
using Eos.Wire;
using Google.Protobuf;

namespace Eos.Remoting;

/// <summary>A reference to a remote actor that sends messages through the <see cref="Lane"/> to its system.</summary>
internal sealed class DirectRef : RemoteActorRef
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);

    private readonly RemoteTransport _remote;
    private readonly DirectLanes _lanes;
    private readonly string _hostPort;
    private byte[]? _recipient;

    public DirectRef(RemoteTransport remote, Address local, ActorPath path, DirectLanes lanes)
        : base(remote, local, path, ActorRefs.Nobody, Props.None, Deploy.None)
    {
        _remote = remote;
        _lanes = lanes;
        _hostPort = DirectLanes.HostPortOf(path.Address);
    }

    /// <summary>Sends through the lane, so that a termination notice can't overtake earlier messages.</summary>
    public override void SendSystemMessage(ISystemMessage message) =>
        Send(_lanes.To(_hostPort), new Outgoing(this, message, null, null));

    public void SendViaAkka(Outgoing outgoing)
    {
        if (outgoing.Message is ISystemMessage system)
            base.SendSystemMessage(system);
        else
            base.TellInternal(outgoing.Message, outgoing.Sender);
    }

    /// <summary>Completes when Akka.Remote has delivered all earlier messages to the remote system.</summary>
    public Task ProbeAsync() =>
        new RemoteActorRef(
            _remote,
            LocalAddressToUse,
            Path.Root / "user",
            ActorRefs.Nobody,
            Props.None,
            Deploy.None
        ).Ask<ActorIdentity>(new Identify(Lane.ProbeId), ProbeTimeout);

    protected override void TellInternal(object message, IActorRef sender)
    {
        // Never hold a probe reply: two systems that probe at the same time would wait for each other.
        if (message is null or ActorIdentity { MessageId: Lane.ProbeId } || _lanes.Messages is not { } table)
        {
            base.TellInternal(message, sender);
            return;
        }

        var lane = _lanes.To(_hostPort);
        Send(lane, new Outgoing(this, message, sender, lane is null ? null : FrameOf(message, sender, table)));
    }

    private void Send(Lane? lane, Outgoing outgoing)
    {
        if (lane is null)
            SendViaAkka(outgoing);
        else
            lane.Send(outgoing);
        if (_lanes.To(_hostPort) is { } newer && newer != lane)
            newer.MarkSentViaAkka(outgoing.Pair);
    }

    private ByteString? FrameOf(object message, IActorRef sender, ManifestTable table)
    {
        if (table.Find(message.GetType()) is not { } manifest || table.IsForHyperion(message))
            return null;
        _recipient ??= Encoding.UTF8.GetBytes(Path.ToSerializationFormat());
        var from = sender.IsNobody() ? [] : _lanes.Paths.Encode(sender.Path, LocalAddressToUse);
        return DirectFrame.Write(_recipient, from, manifest, message);
    }
}
