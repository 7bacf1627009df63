using Eos.Kernel;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Kv;

/// <summary>
/// Receives a snapshot from another member. The chunks go to a file named after the snapshot, so a transfer resumes
/// after a restart. A new state file is built while they arrive. It runs on the background thread.
/// </summary>
internal sealed class StateImport(string file, string cluster, StateSettings settings) : IDisposable
{
    private const long ChunksPerStep = 8;

    private StateBuilder? _builder;

    /// <summary>The path of the newly built state file.</summary>
    public string NewStatePath => file + "-new";

    /// <summary>Deletes files left by an earlier run, except partial snapshots that are newer than the state.</summary>
    public void Clean(LogIndex state)
    {
        DropBuilt();
        foreach (var (path, index) in ListPartialSnapshots())
            if (index <= state.Value)
                File.Delete(path);
    }

    /// <summary>Stores a chunk unless it would leave a gap. Returns the number of bytes stored so far.</summary>
    public ulong StoreChunk(SnapshotChunk piece)
    {
        var path = PathOf(piece.Snapshot);
        foreach (var (other, _) in ListPartialSnapshots())
            if (other != path)
                File.Delete(other);
        using var handle = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write);
        var length = (ulong)RandomAccess.GetLength(handle);
        if (piece.Offset > length || piece.Offset + (ulong)piece.Bytes.Length > piece.Snapshot.Size)
            return length;
        RandomAccess.Write(handle, piece.Bytes.Span, (long)piece.Offset);
        Writeback.Start(handle);
        return Math.Max(length, piece.Offset + (ulong)piece.Bytes.Length);
    }

    /// <summary>
    /// Verifies and loads the received data. Until the last chunk, each call loads only a few chunks, so that the
    /// sender gets a prompt reply even after a restart.
    /// </summary>
    /// <returns>False if the snapshot was corrupt and has been discarded.</returns>
    public bool Build(SnapshotChunk piece, ulong here)
    {
        var snapshot = piece.Snapshot;
        try
        {
            if (_builder?.Source != PathOf(snapshot))
            {
                DropBuilt();
                _builder = new StateBuilder(PathOf(snapshot), NewStatePath, cluster, snapshot.Position, settings);
            }
            if (here < snapshot.Size)
            {
                _builder.ReadUpTo(Math.Min((long)here, _builder.Position + (ChunksPerStep * piece.Bytes.Length)));
                return true;
            }
            _builder.Finish();
            Dispose();
            return true;
        }
        catch (InvalidDataException)
        {
            DropBuilt();
            Drop(snapshot);
            return false;
        }
        catch
        {
            DropBuilt(); // Disk error: free the partial state, but keep the chunks for a retry.
            throw;
        }
    }

    public void Drop(SnapshotInfo snapshot) => File.Delete(PathOf(snapshot));

    public void Dispose()
    {
        _builder?.Dispose();
        _builder = null;
    }

    private void DropBuilt()
    {
        Dispose();
        foreach (var suffix in new[] { "", "-wal", "-shm", "-journal" })
            File.Delete(NewStatePath + suffix);
    }

    private string PathOf(SnapshotInfo snapshot) =>
        $"{file}-import-{snapshot.Position.Term}-{snapshot.Position.Index}-{snapshot.Size}";

    private IEnumerable<(string Path, ulong Index)> ListPartialSnapshots() =>
        Directory
            .GetFiles(Path.GetDirectoryName(file)!, Path.GetFileName(file) + "-import-*")
            .Select(path => (path, ulong.TryParse(path.Split('-')[^2], out var index) ? index : 0));
}
