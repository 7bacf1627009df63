using System.ComponentModel;
using Akka.Actor;
using Eos.Fst;
using Eos.Views;

namespace Eos.Services;

/// <summary>
/// A master service that orders each newly started filesystem to sweep for files left by earlier runs. The order is
/// resent with every view until the filesystem's report acknowledges it, so a lost one only causes a delay.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SweepOrders : ReceiveActor
{
    public const string Name = "sweep-orders";

    /// <param name="mayAct">Checks before each order that this node's session is still valid.</param>
    public SweepOrders(IActorRef views, ulong token, Func<bool> mayAct)
    {
        Receive<ViewProtocol.Published>(published =>
        {
            if (!mayAct())
                return;
            foreach (var fs in ViewRules.Unswept(published.View))
                views.Tell(new ViewProtocol.Deliver(new FstProtocol.OrderSweep(fs, token), ActorRefs.NoSender!));
        });
        views.Tell(new ViewProtocol.Subscribe());
    }

    public static Props Props(IActorRef views, ulong token, Func<bool> mayAct) =>
        Akka.Actor.Props.Create(() => new SweepOrders(views, token, mayAct));
}
