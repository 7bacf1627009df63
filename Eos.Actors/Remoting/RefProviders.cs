using System.ComponentModel;
using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Cluster;
using Akka.Event;
using Akka.Remote;

namespace Eos.Remoting;

/// <summary>The actor ref provider for nodes, which uses <see cref="DirectRef"/> for remote actors.</summary>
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

/// <summary>The actor ref provider for clients, which are not cluster members.</summary>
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
