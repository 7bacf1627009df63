using Akka.Actor;
using Eos.Kernel;

namespace Eos.Uplinks;

/// <summary>
/// Routes responses back through the hub that forwarded the request, because the caller and the responder may not reach
/// each other. Each caller gets a proxy, which is a child actor of the hub.
/// </summary>
internal sealed class ReplyRoutes(IActorContext hub, IClock clock)
{
    /// <summary>The idle timeout of a proxy. It is longer than any caller waits before retrying or giving up.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(2);

    private readonly Dictionary<IActorRef, (IActorRef Proxy, Instant Used)> _proxies = [];

    /// <summary>Returns the proxy to use as the sender in place of the caller.</summary>
    public IActorRef ProxyFor(IActorRef asker)
    {
        var proxy = _proxies.TryGetValue(asker, out var way) ? way.Proxy : hub.ActorOf(Proxy.For(asker));
        _proxies[asker] = (proxy, clock.Now);
        return proxy;
    }

    public void StopUnused()
    {
        var now = clock.Now;
        foreach (var (asker, way) in _proxies.Where(known => (now - known.Value.Used).Duration() > IdleTimeout))
        {
            _proxies.Remove(asker);
            hub.Stop(way.Proxy);
        }
    }

    private sealed class Proxy(IActorRef caller) : UntypedActor
    {
        public static Props For(IActorRef asker) => Props.Create(() => new Proxy(asker));

        protected override void OnReceive(object message) => caller.Tell(message, Self);
    }
}
