using System.Diagnostics;
using Eos.Raft;
using static Eos.Kv.KvProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>
/// Answers to applied entries. While the state's file is behind they are given late, in order: whoever waits for them
/// then writes less, and the file catches up. Entries about leases are answered at once, so that a node keeps its
/// session however slow its disk is.
/// </summary>
internal sealed class LateAnswers
{
    /// <summary>Less than the time after which clients ask again (`eos.journal.client.timeout`).</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(500);

    private readonly Queue<(long AppliedAt, ISubmission Submission, Outcome Outcome)> _late = [];

    /// <summary>How long until the next must be given; null: there is none.</summary>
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

    public void Give(ISubmission submission, IEntry entry, Outcome outcome, bool isBehind)
    {
        var isUrgent = entry is ILeaseEntry or Once { Entry: ILeaseEntry };
        if (isUrgent || (!isBehind && _late.Count == 0))
            submission.Applied(outcome);
        else
            _late.Enqueue((Stopwatch.GetTimestamp(), submission, outcome));
    }

    /// <summary>Gives those that have waited long enough, or all.</summary>
    public void GiveDue(bool all)
    {
        while (_late.Count > 0 && (all || Due == TimeSpan.Zero))
        {
            var (_, submission, outcome) = _late.Dequeue();
            submission.Applied(outcome);
        }
    }
}
