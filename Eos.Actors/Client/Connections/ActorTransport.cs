using Akka.Actor;
using Eos.Gateway;

namespace Eos.Client;

/// <summary>A message to send to a gateway.</summary>
/// <param name="IsRepeated">Whether the message is a retry of one that got no response.</param>
internal sealed record Outgoing(object Message, bool IsRepeated);

/// <summary>A transport that uses actors to reach the in-process gateway or a cluster client.</summary>
/// <param name="connect">Creates the send function, inside the actor that receives the replies.</param>
/// <param name="onDispose">Runs when the transport is disposed.</param>
/// <param name="diagnose">Determines why no responses arrive, or null if that is not supported.</param>
internal sealed class ActorTransport(
    IActorRefFactory actorFactory,
    Func<IActorContext, Action<Outgoing, IActorRef>> connect,
    Func<ValueTask> onDispose,
    Func<CancellationToken, ValueTask<LinkProblem?>>? diagnose = null
) : IGatewayTransport
{
    private IActorRef _replies = ActorRefs.Nobody;

    /// <summary>Creates a transport that sends directly to a gateway actor.</summary>
    public static ActorTransport To(IActorRefFactory home, IActorRef gateway) =>
        new(home, _ => (outgoing, sender) => gateway.Tell(outgoing.Message, sender), () => ValueTask.CompletedTask);

    public void Start(ITransportListener user) =>
        _replies = actorFactory.ActorOf(Props.Create(() => new ReplyReceiver(user, connect)));

    public void Send(object message) => _replies.Tell(new Outgoing(message, IsRepeated: false));

    public void SendAgain(object message) => _replies.Tell(new Outgoing(message, IsRepeated: true));

    public ValueTask<LinkProblem?> DiagnoseAsync(CancellationToken cancel) =>
        diagnose?.Invoke(cancel) ?? ValueTask.FromResult<LinkProblem?>(null);

    public ValueTask DisposeAsync()
    {
        if (actorFactory is ActorSystem system)
            system.Stop(_replies);
        else
            _replies.Tell(PoisonPill.Instance);
        return onDispose();
    }

    /// <summary>The actor that sends requests and receives the gateways' replies.</summary>
    private sealed class ReplyReceiver : ReceiveActor
    {
        private readonly ITransportListener _user;

        public ReplyReceiver(ITransportListener user, Func<IActorContext, Action<Outgoing, IActorRef>> connect)
        {
            _user = user;
            var send = connect(Context);
            var self = Self;
            Receive<Outgoing>(outgoing => send(outgoing, self));
            Receive<GatewayProtocol.IReply>(user.HandleReply);
        }

        protected override void PostStop() => _user.HandleClosed();
    }
}
