using Akka.Actor;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>
/// Delivers the tape notices of this node's directories through the gateway. Directories resend notices, so duplicates
/// of one in progress are ignored, and a failed one gets no reply.
/// </summary>
[Deletion(DeletionKind.Exempt, "Its operation queues the event while cleanup is paused.")]
internal sealed class TapeNoticeRelay : ReceiveActor
{
    private readonly Dictionary<OpId, IActorRef> _directories = [];

    public TapeNoticeRelay(IActorRef gateway)
    {
        Receive<TapeNotice>(notice =>
        {
            if (!_directories.TryAdd(notice.Op, Sender))
                return;
            gateway.Tell(
                new GatewaySignals.RunForService(typeof(TapeNoticeRelay), notice.Op, "", (head, facts) =>
                    new TapeDeleteOperation(notice, head, facts)
                )
            );
        });
        Receive<IFinal>(answer =>
        {
            if (_directories.Remove(answer.Op, out var directory) && answer is Done)
                directory.Tell(new DirectoryProtocol.Done(default, answer.Op));
        });
    }

    public static Props Props(IActorRef gateway) => Akka.Actor.Props.Create(() => new TapeNoticeRelay(gateway));
}
