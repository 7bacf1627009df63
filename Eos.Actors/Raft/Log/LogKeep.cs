using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>
/// Computes how far the log may be trimmed under a size limit, by recording the total bytes stored at each snapshot.
/// </summary>
internal sealed class LogKeep(long keepBytes)
{
    private const int Notes = 64;

    private readonly Queue<(LogIndex Snapshot, long Stored)> _made = new();
    private long _stored;
    private long _noted = long.MinValue / 2;
    private LogIndex _free;

    public void Store(Persist what)
    {
        foreach (var batch in what.Batches)
            _stored += batch.Payload.Length;
    }

    /// <summary>
    /// Records a snapshot. Returns the index up to which the log can be trimmed while at least <c>keepBytes</c> bytes
    /// of entries remain.
    /// </summary>
    public LogIndex Made(LogIndex snapshot)
    {
        if (_stored - _noted >= keepBytes / Notes)
            _made.Enqueue((snapshot, _noted = _stored));
        while (_made.TryPeek(out var oldest) && _stored - oldest.Stored >= keepBytes)
            _free = _made.Dequeue().Snapshot;
        return _free;
    }
}
