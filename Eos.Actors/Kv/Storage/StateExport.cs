using System.Diagnostics;
using Eos.Kernel;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Kv;

/// <summary>
/// Serves the snapshot that lagging members fetch: a file of all rows, written on the first request. There is at most
/// one. It is replaced when a newer one is requested, and deleted when idle. Except for <see cref="IsHeld"/> and
/// <see cref="Enqueue"/>, it is used on the background thread.
/// </summary>
/// <param name="file">The state file.</param>
/// <param name="kept">Called for a new snapshot, once the state is durable up to it.</param>
internal sealed class StateExport(
    string file,
    string cluster,
    StateSettings settings,
    StateWorker errands,
    Action<SnapshotInfo> kept
)
{
    private const int Buffer = 1 << 20;

    private readonly List<Action<SnapshotInfo>> _waiting = [];
    private readonly ExportHold _hold = new(settings.SnapshotHold, () => Stopwatch.GetElapsedTime(0));
    private SnapshotInfo? _ready;
    private volatile bool _isCreating;
    private int _queuedReads;
    private bool _wasSentWhole;

    private string Path => file + "-export";

    /// <summary>Whether a member is fetching the snapshot, so that the log after it must be retained.</summary>
    public bool IsHeld => _isCreating || Volatile.Read(ref _queuedReads) > 0 || _hold.IsHeld;

    /// <summary>
    /// Queues a read, which holds the snapshot while queued, since a backup ahead of it may outlast the hold.
    /// </summary>
    public void Enqueue(Action read)
    {
        Interlocked.Increment(ref _queuedReads);
        errands.Run(read);
        errands.Run(() => Interlocked.Decrement(ref _queuedReads));
    }

    /// <summary>Deletes files left by an earlier run.</summary>
    public void Clean()
    {
        File.Delete(Path);
        File.Delete(Path + ".new");
    }

    /// <summary>Deletes the snapshot if no member is fetching it.</summary>
    public void DeleteIfIdle()
    {
        if (_ready is null || _isCreating || IsHeld)
            return;
        _ready = null;
        GradualDeletion.Delete(Path);
    }

    public void Read(SnapshotInfo asked, ulong offset, int maxBytes, StateWriter writer, Action<SnapshotPiece> found)
    {
        if (offset == 0 && _wasSentWhole)
            DropIfDamaged();
        if (_ready is not { } ready || asked.Position.Index > ready.Position.Index)
        {
            _waiting.Add(made => SendChunk(made, asked, offset, maxBytes, found));
            if (!_isCreating)
                CreateSnapshot(writer);
            return;
        }
        SendChunk(ready, asked, offset, maxBytes, found);
    }

    /// <summary>Discards a damaged snapshot. A member that received one requests it again from the start.</summary>
    private void DropIfDamaged()
    {
        _wasSentWhole = false;
        if (_ready is not null && !StateImage.IsIntact(Path))
            _ready = null;
    }

    private void SendChunk(
        SnapshotInfo ready,
        SnapshotInfo asked,
        ulong offset,
        int maxBytes,
        Action<SnapshotPiece> found
    )
    {
        if (asked.Position != ready.Position || asked.Size != ready.Size || offset > ready.Size)
            offset = 0;
        _hold.Read(offset);
        using var handle = File.OpenHandle(Path);
        var bytes = new byte[Math.Min((ulong)maxBytes, ready.Size - offset)];
        var got = RandomAccess.Read(handle, bytes, (long)offset);
        _wasSentWhole |= offset + (ulong)bytes.Length == ready.Size;
        found(new SnapshotPiece(ready, offset, bytes.AsMemory(0, got)));
    }

    /// <summary>Writes a consistent snapshot, which is served once the state is durable up to its position.</summary>
    private void CreateSnapshot(StateWriter writer)
    {
        _isCreating = true;
        writer.TrackLongRead(begins: true);
        try
        {
            Clean();
            _ready = null;
            var info = WriteOut().Info((ulong)new FileInfo(Path).Length);
            writer.Sync(() => errands.Run(() => OnSnapshotReady(info)), _ => errands.Run(Abort));
        }
        catch
        {
            Abort();
            throw;
        }
        finally
        {
            writer.TrackLongRead(begins: false);
        }
    }

    /// <summary>Drops the pending requests, which members retry, and deletes the partial file.</summary>
    private void Abort()
    {
        _isCreating = false;
        _waiting.Clear();
        Clean();
    }

    private StateMark WriteOut()
    {
        using var db = StateDatabase.OpenReader(file, settings, settings.PageCacheBytes);
        db.Run("BEGIN");
        var mark = StateMark.Load(db);
        using (var target = new FileStream(Path + ".new", FileMode.Create, FileAccess.Write, FileShare.None, Buffer))
        {
            var writeback = new Writeback(() => target.SafeFileHandle);
            var rows = StateMaintenance.ReadVerified(db, mark, () => errands.IsClosing);
            StateImage.Write(target, cluster, mark, rows, writeback.Add);
            target.Flush();
            StableStorage.FlushFile(target.SafeFileHandle, Path);
        }
        File.Move(Path + ".new", Path);
        StableStorage.FlushFolder(System.IO.Path.GetDirectoryName(Path)!);
        return mark;
    }

    private void OnSnapshotReady(SnapshotInfo info)
    {
        _ready = info;
        _hold.Begin();
        _isCreating = false;
        kept(info);
        var waiting = _waiting.ToArray();
        _waiting.Clear();
        foreach (var answer in waiting)
            answer(info);
    }
}
