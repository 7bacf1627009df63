using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Support.Raft;

/// <summary>Creates, sends and installs snapshots.</summary>
internal sealed partial class SimMember
{
    private void MakeSnapshot()
    {
        if (Applied == LogIndex.None)
            return;
        var batch = _disk.Log.FirstOrDefault(b => b.Last == Applied);
        if (batch is null)
            return;
        var bytes = Machine.Encode();
        var info = new SnapshotInfo(batch.Position, batch.LogTime, _membership, (ulong)bytes.Length);
        _disk.Snapshot = (info, bytes);
        Input(new SnapshotMade(Now, info));
    }

    private void TrimLog(LogIndex upTo)
    {
        foreach (var batch in _disk.Log.TakeWhile(b => b.Last <= upTo).ToList())
        {
            _disk.Base = batch.Position;
            _disk.Log.Remove(batch);
        }
    }

    private void SendChunk(SendSnapshot s)
    {
        if (_disk.Snapshot is not { } held)
            return;
        var same = held.Info.Position == s.Snapshot.Position;
        if (same && s.Offset > (ulong)held.Bytes.Length)
            return;
        var offset = same ? s.Offset : 0;
        if (!same)
            Input(new SnapshotReplaced(Now, s.To, held.Info));
        var piece = held.Bytes.AsMemory(
            (int)offset,
            Math.Min(Math.Max(40, held.Bytes.Length / 8), held.Bytes.Length - (int)offset)
        );
        _world.Net.Send(Id, s.To, new SnapshotChunk(State.Term, held.Info, offset, piece, 0, s.SentAt));
    }

    private void StoreChunk(KeepChunk k)
    {
        var chunk = k.Chunk;
        if (_incoming is null || _incoming.Value.Position != chunk.Snapshot.Position)
            _incoming = (chunk.Snapshot.Position, []);
        var have = _incoming.Value.Bytes;
        if ((ulong)have.Length == chunk.Offset)
            _incoming = (chunk.Snapshot.Position, have = [.. have, .. chunk.Bytes.Span]);
        if ((ulong)have.Length < chunk.Snapshot.Size)
        {
            _world.Net.Send(
                Id,
                k.From,
                new SnapshotProgress(State.Term, chunk.Snapshot.Position, (ulong)have.Length, false, chunk.SentAt)
            );
            return;
        }
        Install(k.From, chunk, have);
    }

    private void Install(MemberId from, SnapshotChunk chunk, byte[] bytes)
    {
        var position = chunk.Snapshot.Position;
        if (position.Index <= Applied || _writes.Count > 0)
            return;
        var follows = _disk.Log.Any(b => b.Position == position);
        _disk.Log = follows ? [.. _disk.Log.Where(b => b.First > position.Index)] : [];
        _disk.Base = position;
        _disk.Snapshot = (chunk.Snapshot, bytes);
        Machine = _world.Clients.Machine(bytes);
        _membership = chunk.Snapshot.Membership;
        Applied = position.Index;
        _incoming = null;
        _world.Safety.Installed(this, chunk.Snapshot);
        Input(new SnapshotInstalled(Now, from, chunk.Snapshot, chunk.SentAt));
    }
}
