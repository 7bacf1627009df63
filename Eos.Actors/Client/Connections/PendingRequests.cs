using System.Threading.Channels;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>
/// Tracks a client's unanswered requests. Retries each with exponential backoff, and delivers the parts of a streamed
/// reply once and in order. This class is not thread-safe.
/// </summary>
/// <param name="send">Sends a message to a gateway. Lost messages are retried.</param>
/// <param name="sendAgain">Resends a message that may have been lost.</param>
internal sealed class PendingRequests(
    ClientSettings settings,
    Action<object> send,
    Action<object> sendAgain,
    IClock clock
)
{
    private readonly Dictionary<OpId, Pending> _pending = [];
    private bool _isClosed;
    private Exception? _reason;

    public bool IsEmpty => _pending.Count == 0;

    /// <summary>The number of times that any request was resent. A copy may outlive the response.</summary>
    public long Resends { get; private set; }

    public void Ask(IRequest request, ChannelWriter<IReply> replies)
    {
        if (_isClosed)
        {
            replies.TryComplete(_reason);
            return;
        }
        _pending[request.Head.Op] = new Pending(request, replies, settings.FirstRetry, clock.Now + settings.FirstRetry);
        send(request);
    }

    /// <summary>Stops tracking a request. If it is a tree walk, notifies the gateway to cancel it.</summary>
    public void Forget(OpId op)
    {
        if (_pending.Remove(op, out var asked) && IsWalk(asked.Request))
            send(new Abandon(op));
    }

    public void Receive(IReply reply)
    {
        switch (reply)
        {
            case Unknown unknown:
                RetrySoon(unknown.Op);
                break;
            case TreePart part:
                ReceivePart(part);
                break;
            case IFinal or Stalled when _pending.Remove(reply.Op, out var asked):
                asked.Replies.TryWrite(reply);
                asked.Replies.TryComplete();
                break;
        }
    }

    /// <summary>Acknowledges a part that the caller has consumed, so that the gateway may send another.</summary>
    public void AcknowledgePart(TreePart part)
    {
        if (_pending.TryGetValue(part.Op, out var asked) && asked.Run == part.Run)
            send(new Acknowledge(part.Op, part.Run, part.Sequence));
    }

    /// <summary>Pings the gateway with a version request, using the identity of a pending request.</summary>
    public void Ping()
    {
        if (_pending.Count > 0)
            sendAgain(
                new AskVersion(
                    _pending.First().Value.Request.Head with
                    {
                        Op = new OpId(Guid.NewGuid(), 1),
                        AnsweredBelow = 1,
                    }
                )
            );
    }

    /// <summary>Resends the requests whose retry time has passed.</summary>
    public void ResendOverdue()
    {
        var now = clock.Now;
        foreach (var (op, asked) in _pending.Where(p => p.Value.Next <= now).ToList())
        {
            var pause = asked.Pause * 2 < settings.LastRetry ? asked.Pause * 2 : settings.LastRetry;
            _pending[op] = asked with { Pause = pause, Next = now + pause };
            Resend(asked.Request);
        }
    }

    /// <summary>Resends all requests after a switch to another gateway, which has not received them.</summary>
    public void ResendAll()
    {
        foreach (var asked in _pending.Values)
            Resend(asked.Request);
    }

    /// <summary>Ends all pending and future requests.</summary>
    /// <param name="reason">The exception for the callers, or null to just end their replies.</param>
    public void Close(Exception? reason = null)
    {
        _isClosed = true;
        _reason = _reason ?? reason;
        foreach (var asked in _pending.Values)
            asked.Replies.TryComplete(_reason);
        _pending.Clear();
    }

    private void Resend(IRequest request)
    {
        Resends++;
        sendAgain(request);
    }

    /// <summary>Delivers the parts of a run once and in order. A new run restarts the sequence.</summary>
    private void ReceivePart(TreePart part)
    {
        if (!_pending.TryGetValue(part.Op, out var asked))
            return;
        var taken = asked.Run == part.Run ? asked.Taken : 0;
        if (part.Sequence != taken + 1)
            return;
        asked.Replies.TryWrite(part);
        _pending[part.Op] = asked with { Run = part.Run, Taken = part.Sequence, Next = clock.Now + asked.Pause };
    }

    /// <summary>Schedules an early retry, with the same operation id, after an unknown outcome.</summary>
    private void RetrySoon(OpId op)
    {
        if (_pending.TryGetValue(op, out var asked))
            _pending[op] = asked with { Next = clock.Now + settings.FirstRetry / 4 };
    }

    private sealed record Pending(
        IRequest Request,
        ChannelWriter<IReply> Replies,
        TimeSpan Pause,
        Instant Next,
        OpId Run = default,
        uint Taken = 0
    );
}
