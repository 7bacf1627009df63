using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>
/// Computes how far the log may be trimmed under a size limit, by recording the total bytes stored at each snapshot.
/// </summary>
internal sealed class LogRetention(long keepBytes)
{
    private const int MaxSamples = 64;

    private readonly Queue<(LogIndex Snapshot, long Stored)> _samples = new();
    private long _stored;
    private long _storedAtLastSample = long.MinValue / 2;
    private LogIndex _trimmableUpTo;

    public void RecordWrite(Persist what)
    {
        foreach (var batch in what.Batches)
            _stored += batch.Payload.Length;
    }

    /// <summary>
    /// Records a snapshot. Returns the index up to which the log can be trimmed while at least <c>keepBytes</c> bytes
    /// of entries remain.
    /// </summary>
    public LogIndex RecordSnapshot(LogIndex snapshot)
    {
        if (_stored - _storedAtLastSample >= keepBytes / MaxSamples)
            _samples.Enqueue((snapshot, _storedAtLastSample = _stored));
        while (_samples.TryPeek(out var oldest) && _stored - oldest.Stored >= keepBytes)
            _trimmableUpTo = _samples.Dequeue().Snapshot;
        return _trimmableUpTo;
    }
}
