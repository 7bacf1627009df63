using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>
/// Passes committed batches to the state machine, in order and exactly once, from the in-memory log tail or, after a
/// restart, from disk. Pauses at the apply-ahead limit and while a snapshot is being installed.
/// </summary>
internal sealed class Applier(RaftNodeFiles files, Proposals proposals, QdbLimits limits)
{
    private const ulong Piece = 1 << 20;
    private const ulong MaxGathered = 256;

    private readonly Queue<(LogIndex Last, long Bytes)> _ahead = new();
    private LogIndex _handed = files.Start.AppliedUpTo;
    private LogIndex _told = files.Start.CommitTold;
    private long _bytes;
    private bool _reading;
    private bool _hasHandedSinceTick;
    private SnapshotChunk? _installing;

    /// <summary>Whether committed entries may be waiting for the next tick.</summary>
    public bool HasDeferred => _hasHandedSinceTick && _handed < _told;

    public void Commit(LogIndex upTo) => _told = LogIndex.Max(_told, upTo);

    public void Applied(LogIndex upTo)
    {
        while (_ahead.TryPeek(out var first) && first.Last <= upTo)
            _bytes -= _ahead.Dequeue().Bytes;
    }

    public void Tick() => _hasHandedSinceTick = false;

    /// <summary>Passes committed batches to the state machine, as far as the limits allow.</summary>
    /// <param name="isAwaited">
    /// Whether a client is waiting. If not, as on a follower, small amounts are deferred to the next tick, which avoids
    /// waking the state machine's thread for each entry.
    /// </param>
    public void Go(LogView log, bool isAwaited)
    {
        if (!isAwaited && _hasHandedSinceTick && _told.Value < _handed.Value + MaxGathered)
            return;
        while (_handed < _told && !_reading && _installing is null && _bytes < limits.ApplyAhead)
        {
            if (log.After(_handed, Piece) is { } batches)
            {
                foreach (var batch in batches)
                    Hand(batch);
                _hasHandedSinceTick = true;
                continue;
            }
            _reading = true;
            files.Log.Read(_handed.Next, Piece, slice => files.Upcalls.Say(new Upcalls.ReadBack(slice)));
        }
    }

    public void ReadBack(RaftLogSlice slice)
    {
        _reading = false;
        foreach (var batch in slice.Batches)
            if (batch.Last > _handed)
                Hand(batch);
    }

    private void Hand(LogBatch batch)
    {
        if (batch.Last > _told)
            return;
        if (batch.First != _handed.Next)
            throw new InvalidOperationException(
                $"committed entry {_handed.Next} is missing from the log, which continues at {batch.First}"
            );
        _handed = batch.Last;
        _ahead.Enqueue((batch.Last, batch.Payload.Length));
        _bytes += batch.Payload.Length;
        files.Machine.Apply(batch, proposals.Committed(batch));
    }

    /// <summary>
    /// Imports a snapshot chunk. Before the last chunk, the log records that the snapshot is about to be installed.
    /// </summary>
    public void Keep(MemberId from, SnapshotChunk chunk)
    {
        if (_installing is not null || chunk.Snapshot.Position.Index <= _handed)
            return;
        if (!IsLast(chunk))
        {
            Import(from, chunk);
            return;
        }
        _installing = chunk;
        files.Log.Expect(chunk.Snapshot.Position, _ => files.Upcalls.Say(new Upcalls.Expected(from, chunk)));
    }

    public void Import(MemberId from, SnapshotChunk chunk) =>
        files.Machine.Import(chunk, (received, installed) =>
            files.Upcalls.Say(new Upcalls.Kept(from, chunk, received, installed))
        );

    /// <summary>Handles an imported chunk. Returns true, and moves the log on, if it completed a snapshot.</summary>
    public bool Kept(SnapshotChunk chunk, bool installed)
    {
        if (ReferenceEquals(_installing, chunk))
            _installing = null;
        if (!installed)
            return false;
        var snapshot = chunk.Snapshot;
        files.Log.StartAfter(snapshot.Position, snapshot.LogTime, _ => { });
        _handed = LogIndex.Max(_handed, snapshot.Position.Index);
        _told = LogIndex.Max(_told, snapshot.Position.Index);
        proposals.Overtaken(snapshot.Position.Index);
        return true;
    }

    private static bool IsLast(SnapshotChunk chunk) => chunk.Offset + (ulong)chunk.Bytes.Length >= chunk.Snapshot.Size;
}
