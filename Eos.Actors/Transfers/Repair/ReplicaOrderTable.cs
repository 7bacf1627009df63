using Akka.Actor;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Tracks a filesystem's pending orders, their senders and recent results. A large file takes longer than the request
/// timeout, and a retried request must not restart the work.
/// </summary>
internal sealed class ReplicaOrderTable
{
    private const int MaxRemembered = 10_000;

    private readonly Dictionary<Key, Pending> _pending = [];
    private readonly Dictionary<Key, OrderResult> _results = [];
    private readonly Queue<Key> _oldestFirst = new();
    private ulong _token;

    public bool IsEmpty => _pending.Count == 0;

    /// <summary>Replies to a repeated order or one from a former master. Returns false if the order is new.</summary>
    public bool TryReply(ReplicaOrder order, Capability capability, IActorRef asker, Instant now)
    {
        if (order.Token != 0 && order.Token < _token)
        {
            asker.Tell(
                OrderResult.Of(order, Errno.Stale, "the order is from a former master; a newer master has taken over")
            );
            return true;
        }

        _token = Math.Max(_token, order.Token);
        var key = KeyOf(order, capability);
        if (_results.TryGetValue(key, out var result))
            asker.Tell(result);
        else if (_pending.TryGetValue(key, out var pending))
        {
            _pending[key] = pending with { ReplyTo = asker, LastRequestAt = now };
            asker.Tell(OrderResult.Of(order) with { IsPending = true });
        }
        else
            return false;
        return true;
    }

    /// <returns>A token that is canceled when the order is abandoned.</returns>
    public CancellationToken Add(ReplicaOrder order, Capability capability, IActorRef asker, Instant now)
    {
        var pending = new Pending(order, asker, now, new CancellationTokenSource());
        _pending[KeyOf(order, capability)] = pending;
        return pending.Stop.Token;
    }

    /// <summary>Completes an order. An abandoned one has no result, so a late retry starts it again.</summary>
    public void End(Capability capability, ReplicaOrder order, OrderResult? result)
    {
        var key = KeyOf(order, capability);
        if (!_pending.Remove(key, out var pending))
            return;

        pending.Stop.Dispose();
        if (result is null)
            return;

        pending.ReplyTo.Tell(result);
        _results[key] = result;
        _oldestFirst.Enqueue(key);
        if (_oldestFirst.Count > MaxRemembered)
            _results.Remove(_oldestFirst.Dequeue());
    }

    /// <summary>Cancels orders whose lease has expired or that came from a former master.</summary>
    public void Expire(Instant now)
    {
        foreach (var (order, _, heard, stop) in _pending.Values.ToList())
        {
            if (
                order.Lease > TimeSpan.Zero
                && (now - heard > order.Lease || (order.Token != 0 && order.Token < _token))
            )
                stop.Cancel();
        }
    }

    private static Key KeyOf(ReplicaOrder order, Capability c) =>
        new(order.Id, order.Kind, c.File, c.Open, c.Generation);

    private readonly record struct Key(OpId Id, OrderKind Kind, FileId File, OpenId Open, uint Generation);

    private sealed record Pending(
        ReplicaOrder Order,
        IActorRef ReplyTo,
        Instant LastRequestAt,
        CancellationTokenSource Stop
    );
}
