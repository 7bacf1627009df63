using Akka.Actor;
using Eos.Kernel;
using Eos.Remoting;

namespace Eos.Traffic;

/// <param name="Node">The node's <c>host:port</c>.</param>
/// <param name="Instance">Publishes the configuration.</param>
internal sealed record TrafficDependencies(
    string Node,
    TrafficMeter Meter,
    TrafficSettings Settings,
    IActorRef Instance,
    IActorRef Mediator,
    IClock Clock
)
{
    /// <summary>A dedicated thread, because the actor does blocking file I/O.</summary>
    private const string PinnedDispatcher = "akka.io.pinned-dispatcher";

    /// <summary>Starts the node's <see cref="TrafficActor"/>.</summary>
    public static TrafficMeter Start(
        ActorSystem system,
        string node,
        IActorRef instance,
        IActorRef mediator,
        IClock clock
    )
    {
        var settings = TrafficSettings.From(new Kernel.Settings(system.Settings.Config, "eos.io"));
        var parts = new TrafficDependencies(node, new TrafficMeter(clock), settings, instance, mediator, clock);
        system.StartActor(
            Props.Create(() => new TrafficActor(parts)).WithDispatcher(PinnedDispatcher),
            TrafficProtocol.Name
        );
        return parts.Meter;
    }
}
