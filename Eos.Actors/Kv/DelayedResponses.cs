using System.Diagnostics;
using Eos.Raft;
using static Eos.Kv.KvProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>
/// Applies backpressure by delaying responses, in order, while the state file's writes lag behind. Lease entries are
/// answered at once, so that a node keeps its session however slow its disk is.
/// </summary>
internal sealed class DelayedResponses
{
    /// <summary>The delay; shorter than the clients' retry timeout, <c>eos.journal.client.timeout</c>.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(500);

    private readonly Queue<(long AppliedAt, ISubmission Submission, Outcome Outcome)> _late = [];

    /// <summary>The time until the next response is due, or null if none is queued.</summary>
    public TimeSpan? Due
    {
        get
        {
            if (!_late.TryPeek(out var next))
                return null;
            var left = Delay - Stopwatch.GetElapsedTime(next.AppliedAt);
            return left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }
    }

    public void Send(ISubmission submission, IEntry entry, Outcome outcome, bool isBehind)
    {
        var isUrgent = entry is ILeaseEntry or Once { Entry: ILeaseEntry };
        if (isUrgent || (!isBehind && _late.Count == 0))
            submission.Applied(outcome);
        else
            _late.Enqueue((Stopwatch.GetTimestamp(), submission, outcome));
    }

    /// <summary>Sends the responses that are due, or all responses.</summary>
    public void SendDue(bool all)
    {
        while (_late.Count > 0 && (all || Due == TimeSpan.Zero))
        {
            var (_, submission, outcome) = _late.Dequeue();
            submission.Applied(outcome);
        }
    }
}
