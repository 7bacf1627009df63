using System.Threading.Channels;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>
/// The requests of a client that have no answer yet. Repeats each of them ever more slowly, and hands on the parts of a
/// streamed reply once and in order. Not safe for concurrent use.
/// </summary>
/// <param name="send">Sends to a gateway. What gets lost is sent again.</param>
/// <param name="sendAgain">The same for a message that may have been lost before.</param>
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

    /// <summary>Nobody waits for the answer any more. The gateway is told if it may still be at work.</summary>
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
                AskAgainSoon(unknown.Op);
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

    /// <summary>The caller has taken this part, so the gateway may send another one.</summary>
    public void Consumed(TreePart part)
    {
        if (_pending.TryGetValue(part.Op, out var asked) && asked.Run == part.Run)
            send(new Acknowledge(part.Op, part.Run, part.Sequence));
    }

    /// <summary>Sends something that any living gateway answers at once, in the name of who waits.</summary>
    public void AskForLife()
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

    /// <summary>Sends again what has waited long enough.</summary>
    public void RepeatOverdue()
    {
        var now = clock.Now;
        foreach (var (op, asked) in _pending.Where(p => p.Value.Next <= now).ToList())
        {
            var pause = asked.Pause * 2 < settings.LastRetry ? asked.Pause * 2 : settings.LastRetry;
            _pending[op] = asked with { Pause = pause, Next = now + pause };
            sendAgain(asked.Request);
        }
    }

    /// <summary>Sends everything again: another gateway answers from now on, and knows of none of it.</summary>
    public void RepeatAll()
    {
        foreach (var asked in _pending.Values)
            sendAgain(asked.Request);
    }

    /// <summary>No answer will come any more, to what is asked later neither.</summary>
    /// <param name="reason">What those who wait get; null: the end of the replies.</param>
    public void Close(Exception? reason = null)
    {
        _isClosed = true;
        _reason = _reason ?? reason;
        foreach (var asked in _pending.Values)
            asked.Replies.TryComplete(_reason);
        _pending.Clear();
    }

    /// <summary>Parts of one run count once and in order. Another run begins again.</summary>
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

    /// <summary>The outcome is unknown: the same operation id is asked for again soon.</summary>
    private void AskAgainSoon(OpId op)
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
