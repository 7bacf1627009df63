using Akka.Actor;
using Eos.Instance;
using Eos.Remoting;

namespace Eos.Views;

/// <summary>Holds this node's latest view for code that cannot wait for a message. Thread-safe.</summary>
internal sealed class LatestView
{
    private volatile ViewState _state = ViewState.Empty;
    private ulong _configurationVersion;

    public ViewState State => _state;

    /// <summary>The version of the whole configuration. That of the view ignores changes of accounts.</summary>
    public ulong ConfigurationVersion => Volatile.Read(ref _configurationVersion);

    public static LatestView Follow(ActorSystem system, IActorRef views, IActorRef instance)
    {
        var latest = new LatestView();
        system.StartActor(Props.Create(() => new Subscriber(latest, views, instance)), "latest-view");
        return latest;
    }

    private sealed class Subscriber : ReceiveActor
    {
        public Subscriber(LatestView latest, IActorRef views, IActorRef instance)
        {
            Receive<ViewProtocol.Published>(published => latest._state = published.View);
            Receive<InstanceProtocol.Published>(published =>
                Volatile.Write(ref latest._configurationVersion, published.State.Version)
            );
            views.Tell(new ViewProtocol.Subscribe(), Self);
            instance.Tell(new InstanceProtocol.Subscribe(), Self);
        }
    }
}
