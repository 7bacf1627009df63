using Akka.Actor;
using Eos.Client;
using Eos.Gateway;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Services;

internal static class LocalRootClient
{
    /// <summary>Creates a root client, without a timeout, for the local gateway, which may start later.</summary>
    /// <param name="service">The class whose declaration applies. While it is paused, the client can only read.</param>
    public static EosClient Connect(ActorSystem system, string app, Type service, IClock clock)
    {
        var gateway = system.ActorSelection(GatewayProtocol.Path);
        var transport = new ActorTransport(system, _ => Send, () => ValueTask.CompletedTask);
        var settings = ClientSettings.From(new Kernel.Settings(system.Settings.Config, "eos.client"));
        return new EosClient(
            new GatewayLink(transport, settings),
            new GatewayProtocol.Claim(0, 0, "root", "localhost", app)
        );

        void Send(Outgoing outgoing, IActorRef sender)
        {
            if (
                outgoing.Message is GatewayProtocol.IRequest change and not GatewayProtocol.ILook
                && !DeletionGate.Of(system).PauseAt(clock.Now).Allows(service)
            )
                sender.Tell(GatewayProtocol.Refused.For(change.Head.Op, DeletionPause.Refusal));
            else
                gateway.Tell(outgoing.Message, sender);
        }
    }
}
