using Akka.Actor;
using Eos.Kernel;

namespace Eos.Uplinks;

/// <summary>
/// Has answers go back through the hub that has passed their question on: the asker and who answers may not reach each
/// other. Each asker gets a child of the hub that stands for it.
/// </summary>
internal sealed class ReturnWays(IActorContext hub, IClock clock)
{
    /// <summary>Longer than anybody waits before he asks again, or gives up.</summary>
    private static readonly TimeSpan Life = TimeSpan.FromMinutes(2);

    private readonly Dictionary<IActorRef, (IActorRef Proxy, Instant Used)> _ways = [];

    /// <summary>The sender to give instead of the asker.</summary>
    public IActorRef To(IActorRef asker)
    {
        var proxy = _ways.TryGetValue(asker, out var way) ? way.Proxy : hub.ActorOf(Proxy.For(asker));
        _ways[asker] = (proxy, clock.Now);
        return proxy;
    }

    public void EndUnused()
    {
        var now = clock.Now;
        foreach (var (asker, way) in _ways.Where(known => (now - known.Value.Used).Duration() > Life))
        {
            _ways.Remove(asker);
            hub.Stop(way.Proxy);
        }
    }

    private sealed class Proxy(IActorRef asker) : UntypedActor
    {
        public static Props For(IActorRef asker) => Props.Create(() => new Proxy(asker));

        protected override void OnReceive(object message) => asker.Tell(message, Self);
    }
}
