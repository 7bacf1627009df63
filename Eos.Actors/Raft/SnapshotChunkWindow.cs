using Eos.Kernel;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>
/// The send window for the snapshot chunks in flight to one member. It keeps the link busy from the offset that the
/// member has acknowledged. Heartbeats and sessions share the link, so the window is sized to keep each chunk's round
/// trip only slightly above the fastest one.
/// </summary>
internal sealed class SnapshotChunkWindow(RaftSettings settings, QdbLimits limits)
{
    private readonly Queue<(ulong End, Instant At, int UnderWay)> _sent = new();
    private SnapshotInfo? _snapshot;
    private ulong _received;
    private ulong _next;
    private int _size = 1;
    private int _reading;
    private Instant _lastProgress;
    private TimeSpan _minRoundTrip = TimeSpan.MaxValue;

    /// <summary>The stall timeout, which is longer while a read may have to write the snapshot out first.</summary>
    private TimeSpan Timeout => _reading > 0 ? settings.ElectionMax * 10 : settings.ElectionMin;

    /// <summary>Records the bytes that the member has received. Returns the chunk offsets to read now.</summary>
    public List<ulong> NextOffsets(SnapshotInfo snapshot, ulong received, Instant now)
    {
        if (IsCurrent(snapshot) && received > _received)
            Advance(received, now);
        else if (now - _lastProgress >= Timeout || (_reading == 0 && (!IsCurrent(snapshot) || received < _received)))
            BeginAt(snapshot, received, now);

        var offsets = new List<ulong>();
        var end = Math.Min(_received + ((ulong)_size * (ulong)limits.ChunkSize), _snapshot!.Size);
        // Always send the chunk at the member's offset: the size may be unknown, or the install may be pending.
        for (; _next < end || _next == _received; _next += (ulong)limits.ChunkSize)
            offsets.Add(_next);
        _reading += offsets.Count;
        return offsets;
    }

    /// <summary>Records that a chunk was read and is being sent. It may be the first chunk of a new snapshot.</summary>
    public void Sent(SnapshotPiece piece, Instant now)
    {
        _reading = Math.Max(0, _reading - 1);
        var end = piece.Offset + (ulong)piece.Bytes.Length;
        if (!IsCurrent(piece.Snapshot))
        {
            BeginAt(piece.Snapshot, piece.Offset, now);
            _next = end;
        }
        _lastProgress = now;
        _sent.Enqueue((end, now, _sent.Count + 1));
    }

    private bool IsCurrent(SnapshotInfo snapshot) =>
        _snapshot?.Position == snapshot.Position && _snapshot.Size == snapshot.Size;

    private void BeginAt(SnapshotInfo snapshot, ulong offset, Instant now)
    {
        _snapshot = snapshot;
        _received = _next = offset;
        _size = 1;
        _reading = 0;
        _lastProgress = now;
        _sent.Clear();
    }

    private void Advance(ulong received, Instant now)
    {
        _received = received;
        _next = Math.Max(_next, received);
        _lastProgress = now;
        while (_sent.TryPeek(out var piece) && piece.End <= received)
        {
            var took = now - _sent.Dequeue().At;
            if (took < _minRoundTrip)
                _minRoundTrip = took;
            // The window size that, at this chunk's throughput, adds half a heartbeat of queueing delay.
            var fitting = Math.Ceiling(piece.UnderWay * ((_minRoundTrip + (settings.Heartbeat / 2)) / took));
            _size = (int)Math.Clamp(Math.Min(_size + 1, fitting), 1, limits.ChunksInFlight);
        }
    }
}
