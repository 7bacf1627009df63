using Akka.Actor;
using Eos.Kernel;

namespace Eos.Uplinks;

/// <summary>
/// Routes responses back through the hub that forwarded the request, because the caller and the responder may not reach
/// each other. Each caller gets a proxy, which is a child actor of the hub.
/// </summary>
internal sealed class ReturnWays(IActorContext hub, IClock clock)
{
    /// <summary>The idle timeout of a proxy. It is longer than any caller waits before retrying or giving up.</summary>
    private static readonly TimeSpan Life = TimeSpan.FromMinutes(2);

    private readonly Dictionary<IActorRef, (IActorRef Proxy, Instant Used)> _ways = [];

    /// <summary>Returns the proxy to use as the sender in place of the caller.</summary>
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
