using Akka.Actor;
using Eos.Gateway;

namespace Eos.Client;

/// <summary>A message for a gateway.</summary>
/// <param name="IsRepeated">Nothing has come back to it so far.</param>
internal sealed record Outgoing(object Message, bool IsRepeated);

/// <summary>Sends by actors: to the gateway of this process, or through a cluster client.</summary>
/// <param name="connect">Sets up the way of sending within the actor that gets the replies.</param>
/// <param name="end">Runs when the transport is disposed.</param>
/// <param name="diagnose">Finds out why nothing comes back; null: nobody can.</param>
internal sealed class ActorTransport(
    IActorRefFactory home,
    Func<IActorContext, Action<Outgoing, IActorRef>> connect,
    Func<ValueTask> end,
    Func<CancellationToken, ValueTask<LinkProblem?>>? diagnose = null
) : IGatewayTransport
{
    private IActorRef _replies = ActorRefs.Nobody;

    /// <summary>To a gateway that is at hand.</summary>
    public static ActorTransport To(IActorRefFactory home, IActorRef gateway) =>
        new(home, _ => (outgoing, sender) => gateway.Tell(outgoing.Message, sender), () => ValueTask.CompletedTask);

    public void Start(ITransportUser user) => _replies = home.ActorOf(Props.Create(() => new Replies(user, connect)));

    public void Send(object message) => _replies.Tell(new Outgoing(message, IsRepeated: false));

    public void SendAgain(object message) => _replies.Tell(new Outgoing(message, IsRepeated: true));

    public ValueTask<LinkProblem?> DiagnoseAsync(CancellationToken cancel) =>
        diagnose?.Invoke(cancel) ?? ValueTask.FromResult<LinkProblem?>(null);

    public ValueTask DisposeAsync()
    {
        if (home is ActorSystem system)
            system.Stop(_replies);
        else
            _replies.Tell(PoisonPill.Instance);
        return end();
    }

    /// <summary>Gateways answer to this actor.</summary>
    private sealed class Replies : ReceiveActor
    {
        private readonly ITransportUser _user;

        public Replies(ITransportUser user, Func<IActorContext, Action<Outgoing, IActorRef>> connect)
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
