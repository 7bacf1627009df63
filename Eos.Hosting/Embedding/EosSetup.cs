using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Event;
using Eos.Client;

namespace Eos.Hosting;

/// <summary>An actor system setup that clients use to connect to the Eos instance.</summary>
internal sealed class EosSetup(Func<ActorSystem, EosClient> connect) : Setup
{
    public EosClient Connect(ActorSystem system) => connect(system);

    /// <summary>Creates the setup for a cluster member that does not run Eos.</summary>
    public static EosSetup ForProxy(string role) =>
        new(system =>
            EmbeddedNode.CreateClient(system, ProxySender.Connect(system, role), text =>
                system.Log.Warning("Eos: {0}", text)
            )
        );
}
