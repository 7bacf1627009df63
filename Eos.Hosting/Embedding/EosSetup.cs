using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Event;
using Eos.Client;

namespace Eos.Hosting;

/// <summary>Eos's part of what an actor system was set up with. Clients find their way to the instance by it.</summary>
internal sealed class EosSetup(Func<ActorSystem, EosClient> connect) : Setup
{
    public EosClient Connect(ActorSystem system) => connect(system);

    /// <summary>For a member without Eos.</summary>
    public static EosSetup ForProxy(string role) =>
        new(system =>
            EmbeddedNode.CreateClient(system, ProxySender.Connect(system, role), text =>
                system.Log.Warning("Eos: {0}", text)
            )
        );
}
