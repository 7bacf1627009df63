using Eos.Kernel;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Kv;

/// <summary>
/// A snapshot that another member sends. Its pieces are gathered in a file whose name says which snapshot it is, so a
/// restart goes on where it was; a new state is built beside the old one while they arrive. Used on the thread of
/// errands.
/// </summary>
internal sealed class StateImport(string file, string cluster, StateSettings settings) : IDisposable
{
    private const long PiecesAtOnce = 8;

    private StateBuilder? _builder;

    /// <summary>The state that was built, complete and on stable storage.</summary>
    public string Built => file + "-new";

    /// <summary>What is left of an earlier life, but for pieces of snapshots that are newer than the state.</summary>
    public void Clean(LogIndex state)
    {
        DropBuilt();
        foreach (var (path, index) in Gathered())
            if (index <= state.Value)
                File.Delete(path);
    }

    /// <summary>Keeps a piece if it follows what is here; returns how many bytes are here.</summary>
    public ulong Keep(SnapshotChunk piece)
    {
        var path = PathOf(piece.Snapshot);
        foreach (var (other, _) in Gathered())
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
    /// Builds on with what is here, and checks it. Before the last piece it does only a few pieces' work, so that the
    /// sender is answered soon also after a restart.
    /// </summary>
    /// <returns>False: the snapshot was broken and is thrown away.</returns>
    public bool Build(SnapshotChunk piece, ulong here)
    {
        var snapshot = piece.Snapshot;
        try
        {
            if (_builder?.Source != PathOf(snapshot))
            {
                DropBuilt();
                _builder = new StateBuilder(PathOf(snapshot), Built, cluster, snapshot.Position, settings);
            }
            if (here < snapshot.Size)
            {
                _builder.ReadUpTo(Math.Min((long)here, _builder.Position + (PiecesAtOnce * piece.Bytes.Length)));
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
            DropBuilt(); // the disk refused: what was gathered is tried again, a half state must not fill the disk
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
            File.Delete(Built + suffix);
    }

    private string PathOf(SnapshotInfo snapshot) =>
        $"{file}-import-{snapshot.Position.Term}-{snapshot.Position.Index}-{snapshot.Size}";

    private IEnumerable<(string Path, ulong Index)> Gathered() =>
        Directory
            .GetFiles(Path.GetDirectoryName(file)!, Path.GetFileName(file) + "-import-*")
            .Select(path => (path, ulong.TryParse(path.Split('-')[^2], out var index) ? index : 0));
}
