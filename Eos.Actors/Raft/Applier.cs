using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>
/// Passes committed batches to the state machine, in order and exactly once, from the in-memory log tail or, after a
/// restart, from disk. Pauses at the apply-ahead limit and while a snapshot is being installed.
/// </summary>
internal sealed class Applier(RaftNodeFiles files, Proposals proposals, QdbLimits limits)
{
    private const ulong ReadSizeBytes = 1 << 20;
    private const ulong MaxDeferredEntries = 256;

    private readonly Queue<(LogIndex Last, long Bytes)> _ahead = new();
    private LogIndex _dispatchedUpTo = files.Start.AppliedUpTo;
    private LogIndex _committedUpTo = files.Start.CommitTold;
    private long _bytes;
    private bool _reading;
    private bool _hasDispatchedSinceTick;
    private SnapshotChunk? _installing;

    /// <summary>Whether committed entries may be waiting for the next tick.</summary>
    public bool HasDeferred => _hasDispatchedSinceTick && _dispatchedUpTo < _committedUpTo;

    public void Commit(LogIndex upTo) => _committedUpTo = LogIndex.Max(_committedUpTo, upTo);

    public void Applied(LogIndex upTo)
    {
        while (_ahead.TryPeek(out var first) && first.Last <= upTo)
            _bytes -= _ahead.Dequeue().Bytes;
    }

    public void Tick() => _hasDispatchedSinceTick = false;

    /// <summary>Passes committed batches to the state machine, as far as the limits allow.</summary>
    /// <param name="isAwaited">
    /// Whether a client is waiting. If not, as on a follower, small amounts are deferred to the next tick, which avoids
    /// waking the state machine's thread for each entry.
    /// </param>
    public void DispatchCommitted(LogView log, bool isAwaited)
    {
        if (!isAwaited && _hasDispatchedSinceTick && _committedUpTo.Value < _dispatchedUpTo.Value + MaxDeferredEntries)
            return;
        while (_dispatchedUpTo < _committedUpTo && !_reading && _installing is null && _bytes < limits.ApplyAhead)
        {
            if (log.After(_dispatchedUpTo, ReadSizeBytes) is { } batches)
            {
                foreach (var batch in batches)
                    Dispatch(batch);
                _hasDispatchedSinceTick = true;
                continue;
            }
            _reading = true;
            files.Log.Read(_dispatchedUpTo.Next, ReadSizeBytes, slice =>
                files.Upcalls.Enqueue(new Upcalls.EntriesForState(slice))
            );
        }
    }

    public void ReadBack(RaftLogSlice slice)
    {
        _reading = false;
        foreach (var batch in slice.Batches)
            if (batch.Last > _dispatchedUpTo)
                Dispatch(batch);
    }

    private void Dispatch(LogBatch batch)
    {
        if (batch.Last > _committedUpTo)
            return;
        if (batch.First != _dispatchedUpTo.Next)
            throw new InvalidOperationException(
                $"committed entry {_dispatchedUpTo.Next} is missing from the log, which continues at {batch.First}"
            );
        _dispatchedUpTo = batch.Last;
        _ahead.Enqueue((batch.Last, batch.Payload.Length));
        _bytes += batch.Payload.Length;
        files.Machine.Apply(batch, proposals.Committed(batch));
    }

    /// <summary>
    /// Imports a snapshot chunk. Before the last chunk, the log records that the snapshot is about to be installed.
    /// </summary>
    public void ReceiveChunk(MemberId from, SnapshotChunk chunk)
    {
        if (_installing is not null || chunk.Snapshot.Position.Index <= _dispatchedUpTo)
            return;
        if (!IsLast(chunk))
        {
            Import(from, chunk);
            return;
        }
        _installing = chunk;
        files.Log.Expect(chunk.Snapshot.Position, _ =>
            files.Upcalls.Enqueue(new Upcalls.SnapshotExpected(from, chunk))
        );
    }

    public void Import(MemberId from, SnapshotChunk chunk) =>
        files.Machine.Import(chunk, (received, installed) =>
            files.Upcalls.Enqueue(new Upcalls.SnapshotChunkStored(from, chunk, received, installed))
        );

    /// <summary>Handles an imported chunk. Returns true, and moves the log on, if it completed a snapshot.</summary>
    public bool OnChunkImported(SnapshotChunk chunk, bool installed)
    {
        if (ReferenceEquals(_installing, chunk))
            _installing = null;
        if (!installed)
            return false;
        var snapshot = chunk.Snapshot;
        files.Log.StartAfter(snapshot.Position, snapshot.LogTime, _ => { });
        _dispatchedUpTo = LogIndex.Max(_dispatchedUpTo, snapshot.Position.Index);
        _committedUpTo = LogIndex.Max(_committedUpTo, snapshot.Position.Index);
        proposals.Overtaken(snapshot.Position.Index);
        return true;
    }

    private static bool IsLast(SnapshotChunk chunk) => chunk.Offset + (ulong)chunk.Bytes.Length >= chunk.Snapshot.Size;
}
