using System.ComponentModel;
using Akka.Actor;

namespace Eos.Master;

/// <summary>Holds the latest master status that this node's master actor has published. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StandingView
{
    private MasterProtocol.Standing _last = MasterProtocol.Standing.Unknown;

    public MasterProtocol.Standing Last => Volatile.Read(ref _last);

    /// <summary>Creates a view that subscribes to the master actor until the actor system stops.</summary>
    public static StandingView Follow(ActorSystem system, IActorRef master)
    {
        var view = new StandingView();
        system.ActorOf(Props.Create(() => new Follower(master, view)));
        return view;
    }

    private sealed class Follower : ReceiveActor
    {
        private readonly IActorRef _master;

        public Follower(IActorRef master, StandingView view)
        {
            _master = master;
            Receive<MasterProtocol.Standing>(s => Volatile.Write(ref view._last, s));
        }

        protected override void PreStart() => _master.Tell(new MasterProtocol.Follow());
    }
}
