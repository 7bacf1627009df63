using System.ComponentModel;
using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Cluster;
using Akka.Event;
using Akka.Remote;

namespace Eos.Remoting;

/// <summary>Akka.NET's provider of nodes, with <see cref="DirectRef"/> for actors of other systems.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NodeRefProvider(string systemName, Settings settings, EventStream eventStream)
    : ClusterActorRefProvider(systemName, settings, eventStream)
{
    private DirectLanes _lanes = null!;

    public override void Init(ActorSystemImpl system)
    {
        _lanes = DirectLanes.Find(system);
        base.Init(system);
    }

    protected override IInternalActorRef CreateRemoteRef(ActorPath actorPath, Address localAddress) =>
        new DirectRef(Transport, localAddress, actorPath, _lanes);
}

/// <summary>The same for clients, which are no members of the cluster.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ClientRefProvider(string systemName, Settings settings, EventStream eventStream)
    : RemoteActorRefProvider(systemName, settings, eventStream)
{
    private DirectLanes _lanes = null!;

    public override void Init(ActorSystemImpl system)
    {
        _lanes = DirectLanes.Find(system);
        base.Init(system);
    }

    protected override IInternalActorRef CreateRemoteRef(ActorPath actorPath, Address localAddress) =>
        new DirectRef(Transport, localAddress, actorPath, _lanes);
}
