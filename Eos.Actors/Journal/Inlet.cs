using System.Collections.Concurrent;
using Akka.Actor;

namespace Eos.Journal;

/// <summary>Queues items for an actor from any thread, and sends it one notification per batch.</summary>
internal sealed class Inlet<T>(IActorRef actor, object notice)
{
    private readonly ConcurrentQueue<T> _queue = new();
    private int _isNotified;

    public void Put(T item)
    {
        _queue.Enqueue(item);
        if (Interlocked.Exchange(ref _isNotified, 1) == 0)
            actor.Tell(notice, ActorRefs.NoSender);
    }

    /// <summary>Dequeues all items in order. The actor calls this when it receives the notification.</summary>
    public IEnumerable<T> Take()
    {
        Volatile.Write(ref _isNotified, 0);
        Interlocked.MemoryBarrier();
        while (_queue.TryDequeue(out var next))
            yield return next;
    }
}
