using Akka.Actor;
using Eos.Client;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Hosting;

/// <summary>Connects members without Eos to this member's gateway. Runs at <c>/system/eos-proxy</c>.</summary>
internal sealed class ProxyRelay : ReceiveActor
{
    public const string Name = "eos-proxy";

    private readonly Dictionary<IActorRef, Session> _sessions = [];

    public ProxyRelay(NodeGateway gateway)
    {
        Receive<byte[]>(chunk =>
        {
            if (!gateway.IsOpen)
                return; // The proxy tries another member.
            if (!_sessions.TryGetValue(Sender, out var session))
                session = _sessions[Context.Watch(Sender)] = new Session(Sender, gateway.Connect());
            session.Receive(chunk);
        });
        ReceiveAsync<Terminated>(async gone =>
        {
            if (_sessions.Remove(gone.ActorRef, out var session))
                await session.DisposeAsync();
        });
    }

    private sealed class Session : ITransportListener, IAsyncDisposable
    {
        private readonly ProxyChunks _chunks = new();
        private readonly IActorRef _self = Context.Self;
        private readonly IActorRef _proxy;
        private readonly IGatewayTransport _transport;

        public Session(IActorRef proxy, IGatewayTransport transport)
        {
            _proxy = proxy;
            _transport = transport;
            transport.Start(this);
        }

        public void Receive(byte[] chunk)
        {
            if (_chunks.Add(chunk) is { } message)
                _transport.Send(message);
        }

        public void HandleReply(IReply reply)
        {
            foreach (var chunk in ProxyChunks.Split(reply))
                _proxy.Tell(chunk, _self);
        }

        public void HandleNewGateway() { }

        public void HandleClosed() { }

        public ValueTask DisposeAsync() => _transport.DisposeAsync();
    }
}
