using Akka.Actor;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Naming;

/// <summary>Connects a client in the running process to a simulated gateway.</summary>
/// <param name="failsOver">Whether the client goes to the next node when its own stays silent.</param>
internal sealed class SimulatedTransport(SimulatedCluster cluster, int node, bool failsOver) : IGatewayTransport
{
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(3);

    private static readonly ClientSettings ClientSettings = ClientSettings.From(
        new Kernel.Settings(Kernel.Settings.Reference, "eos.client")
    );

    private ITransportListener _listener = null!;
    private IActorRef _replies = ActorRefs.Nobody;
    private TimeSpan? _silentSince;

    public EosClient Connect(uint uid) =>
        new(new GatewayLink(this, ClientSettings), new Claim(uid, uid, "user", "laptop", "test"));

    public void Start(ITransportListener user)
    {
        _listener = user;
        _replies = SimulatedRef.Of(reply =>
        {
            _silentSince = null;
            user.HandleReply((IReply)reply);
        });
    }

    public void Send(object message)
    {
        _silentSince ??= cluster.World.Now;
        cluster[node].Gateway.Tell(message, _replies);
    }

    public void SendAgain(object message)
    {
        if (failsOver && cluster.World.Now - _silentSince > MaxSilence)
        {
            node = 1 + (node % INameSite.Nodes);
            _silentSince = null;
            SimulatedProcess.Current.Post(_listener.HandleNewGateway);
        }

        Send(message);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
