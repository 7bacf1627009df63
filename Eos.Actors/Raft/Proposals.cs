using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>
/// Tracks this member's submissions while they wait for the next batch or for their commit. Each submission is
/// completed once.
/// </summary>
internal sealed class Proposals(QdbLimits limits)
{
    private sealed record PendingBatch(
        LogIndex First,
        LogIndex Last,
        Term Term,
        IReadOnlyList<ISubmission> Submissions
    );

    private readonly Queue<ISubmission> _waiting = new();
    private readonly Dictionary<ulong, IReadOnlyList<ISubmission>> _proposed = [];
    private readonly LinkedList<PendingBatch> _inLog = [];
    private int _count;
    private long _bytes;

    /// <summary>The number of submissions that have no outcome yet.</summary>
    public int Count => _count;

    public bool AnyWaiting => _waiting.Count > 0;

    public void Add(ISubmission submission)
    {
        var size = submission.Entry.Length;
        if (size > limits.MaxEntry)
            submission.Refused(
                null,
                $"an entry of {size} bytes is larger than eos.qdb.max-entry, {limits.MaxEntry} bytes"
            );
        else if (_count >= limits.MaxWaiting || _bytes + size > limits.MaxWaitingSize)
            submission.Refused(
                null,
                $"too many writes are waiting: {_count} entries, {_bytes} bytes (eos.qdb.max-waiting)"
            );
        else
        {
            _waiting.Enqueue(submission);
            _count++;
            _bytes += size;
        }
    }

    /// <summary>Takes the next batch of waiting submissions and registers it under a tag.</summary>
    public IReadOnlyList<ISubmission> Take(ulong tag)
    {
        var batch = new List<ISubmission>();
        var size = 0L;
        while (_waiting.TryPeek(out var next))
        {
            size += EntryFrames.SizeOf(next.Entry.Length);
            if (batch.Count > 0 && size > limits.BatchSize)
                break;
            batch.Add(_waiting.Dequeue());
        }
        _proposed.Add(tag, batch);
        return batch;
    }

    /// <summary>Returns the number of this member's pending batches in the log above an index.</summary>
    public int CountAbove(LogIndex index)
    {
        var count = 0;
        for (var at = _inLog.Last; at is not null && at.Value.Last > index; at = at.Previous)
            count++;
        return count;
    }

    public void Accepted(Accepted where, Term term)
    {
        if (_proposed.Remove(where.Tag, out var batch))
            _inLog.AddLast(new PendingBatch(where.First, where.Last, term, batch));
    }

    public bool NotTaken(NotTaken no)
    {
        if (!_proposed.Remove(no.Tag, out var batch))
            return false;
        foreach (var s in Release(batch))
            s.Refused(no.Leader, no.Why);
        return true;
    }

    /// <summary>
    /// Returns the submissions of a batch that is about to be applied, or null if another member proposed it. The state
    /// machine is then responsible for completing them.
    /// </summary>
    public IReadOnlyList<ISubmission>? Committed(LogBatch batch)
    {
        while (_inLog.First is { } oldest && oldest.Value.First <= batch.Last)
        {
            _inLog.RemoveFirst();
            var own = oldest.Value;
            if (own.First == batch.First && own.Term == batch.Term)
                return Release(own.Submissions);
            foreach (var s in Release(own.Submissions))
                s.Unknown("the entry was overwritten by another leader");
        }
        return null;
    }

    /// <summary>
    /// Completes the submissions that a snapshot covers as unknown, because their results are not available.
    /// </summary>
    public void Overtaken(LogIndex upTo) =>
        CompleteAsUnknown(o => o.First <= upTo, "the log was replaced by a snapshot");

    public void Lost(LogIndex above, string why) => CompleteAsUnknown(o => o.Last > above, why);

    /// <summary>Fails all pending submissions because the member is stopping.</summary>
    public void Close(string why)
    {
        while (_waiting.TryDequeue(out var s))
            s.Refused(null, why);
        foreach (var s in _proposed.Values.SelectMany(b => b))
            s.Refused(null, why);
        _proposed.Clear();
        CompleteAsUnknown(_ => true, why);
        _count = 0;
        _bytes = 0;
    }

    private void CompleteAsUnknown(Func<PendingBatch, bool> which, string why)
    {
        for (var at = _inLog.First; at is not null; )
        {
            var next = at.Next;
            if (which(at.Value))
            {
                _inLog.Remove(at);
                foreach (var s in Release(at.Value.Submissions))
                    s.Unknown(why);
            }
            at = next;
        }
    }

    private IReadOnlyList<ISubmission> Release(IReadOnlyList<ISubmission> batch)
    {
        _count -= batch.Count;
        for (var i = 0; i < batch.Count; i++)
            _bytes -= batch[i].Entry.Length;
        return batch;
    }
}
