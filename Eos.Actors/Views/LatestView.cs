using Akka.Actor;
using Eos.Remoting;

namespace Eos.Views;

/// <summary>Holds this node's latest view for code that cannot wait for a message. Thread-safe.</summary>
internal sealed class LatestView
{
    private volatile ViewState _state = ViewState.Empty;

    public ViewState State => _state;

    public static LatestView Follow(ActorSystem system, IActorRef views)
    {
        var latest = new LatestView();
        system.StartActor(Props.Create(() => new Subscriber(latest, views)), "latest-view");
        return latest;
    }

    private sealed class Subscriber : ReceiveActor
    {
        public Subscriber(LatestView latest, IActorRef views)
        {
            Receive<ViewProtocol.Published>(published => latest._state = published.View);
            views.Tell(new ViewProtocol.Subscribe(), Self);
        }
    }
}
