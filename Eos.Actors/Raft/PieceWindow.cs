using Eos.Kernel;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>
/// Which pieces of a snapshot are under way to one member. The rules say how far the member is; this keeps the link
/// busy from there on. Heartbeats and sessions share that link, so the window is no larger than lets pieces
/// wait a little longer than the quickest did.
/// </summary>
internal sealed class PieceWindow(RaftSettings settings, QdbLimits limits)
{
    private readonly Queue<(ulong End, Instant At, int UnderWay)> _sent = new();
    private SnapshotInfo? _snapshot;
    private ulong _received;
    private ulong _next;
    private int _size = 1;
    private int _reading;
    private Instant _moved;
    private TimeSpan _quickest = TimeSpan.MaxValue;

    /// <summary>Writing a snapshot out may take far longer than sending a piece.</summary>
    private TimeSpan Timeout => _reading > 0 ? settings.ElectionMax * 10 : settings.ElectionMin;

    /// <summary>The member has so many bytes of the snapshot. Returns the offsets of the pieces to read now.</summary>
    public List<ulong> Ask(SnapshotInfo snapshot, ulong received, Instant now)
    {
        if (IsCurrent(snapshot) && received > _received)
            Advance(received, now);
        else if (now - _moved >= Timeout || (_reading == 0 && (!IsCurrent(snapshot) || received < _received)))
            BeginAt(snapshot, received, now);

        var offsets = new List<ulong>();
        var end = Math.Min(_received + ((ulong)_size * (ulong)limits.ChunkSize), _snapshot!.Size);
        // the piece at the member's own offset goes in any case: the size may not be known, or it has yet to install
        for (; _next < end || _next == _received; _next += (ulong)limits.ChunkSize)
            offsets.Add(_next);
        _reading += offsets.Count;
        return offsets;
    }

    /// <summary>A piece was read and is sent now; it may be the first of another snapshot.</summary>
    public void Sent(SnapshotPiece piece, Instant now)
    {
        _reading = Math.Max(0, _reading - 1);
        var end = piece.Offset + (ulong)piece.Bytes.Length;
        if (!IsCurrent(piece.Snapshot))
        {
            BeginAt(piece.Snapshot, piece.Offset, now);
            _next = end;
        }
        _moved = now;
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
        _moved = now;
        _sent.Clear();
    }

    private void Advance(ulong received, Instant now)
    {
        _received = received;
        _next = Math.Max(_next, received);
        _moved = now;
        while (_sent.TryPeek(out var piece) && piece.End <= received)
        {
            var took = now - _sent.Dequeue().At;
            if (took < _quickest)
                _quickest = took;
            // at the rate that this piece has met, so many would wait for half a heartbeat
            var fitting = Math.Ceiling(piece.UnderWay * ((_quickest + (settings.Heartbeat / 2)) / took));
            _size = (int)Math.Clamp(Math.Min(_size + 1, fitting), 1, limits.ChunksInFlight);
        }
    }
}
