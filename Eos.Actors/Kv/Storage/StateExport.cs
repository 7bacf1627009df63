using System.Diagnostics;
using Eos.Kernel;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Kv;

/// <summary>
/// The snapshot that lagging members fetch: a file of all rows beside the state, written out when the first of them
/// asks. At most one is there; it gives way to a newer one only when a newer one is asked for, and goes when nobody has
/// read it for a time. Except for <see cref="IsHeld"/> and <see cref="Enqueue"/>, used on the thread of errands.
/// </summary>
/// <param name="file">The state's file.</param>
/// <param name="kept">Told of a snapshot that was written out, when the state itself is safe that far.</param>
internal sealed class StateExport(
    string file,
    string cluster,
    StateSettings settings,
    StateErrands errands,
    Action<SnapshotInfo> kept
)
{
    private const int Buffer = 1 << 20;

    private readonly List<Action<SnapshotInfo>> _waiting = [];
    private readonly ExportHold _hold = new(settings.SnapshotHold, () => Stopwatch.GetElapsedTime(0));
    private SnapshotInfo? _ready;
    private volatile bool _making;
    private int _queuedReads;
    private bool _wasSentWhole;

    private string Path => file + "-export";

    /// <summary>Somebody is fetching it: the log after it must stay. Not for ever.</summary>
    public bool IsHeld => _making || Volatile.Read(ref _queuedReads) > 0 || _hold.IsHeld;

    /// <summary>A read holds the snapshot while it waits, because a backup before it may outlast the hold.</summary>
    public void Enqueue(Action read)
    {
        Interlocked.Increment(ref _queuedReads);
        errands.Run(read);
        errands.Run(() => Interlocked.Decrement(ref _queuedReads));
    }

    /// <summary>What is left of an earlier life.</summary>
    public void Clean()
    {
        File.Delete(Path);
        File.Delete(Path + ".new");
    }

    /// <summary>Frees the disk of a snapshot that nobody fetches any more.</summary>
    public void Forget()
    {
        if (_ready is null || _making || IsHeld)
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
            _waiting.Add(made => Give(made, asked, offset, maxBytes, found));
            if (!_making)
                Make(writer);
            return;
        }
        Give(ready, asked, offset, maxBytes, found);
    }

    /// <summary>A member that has received a damaged snapshot asks for it again from its beginning.</summary>
    private void DropIfDamaged()
    {
        _wasSentWhole = false;
        if (_ready is not null && !StateImage.IsIntact(Path))
            _ready = null;
    }

    private void Give(SnapshotInfo ready, SnapshotInfo asked, ulong offset, int maxBytes, Action<SnapshotPiece> found)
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

    /// <summary>
    /// Writes all rows of one moment to a file. It is handed out once the state itself is as safe as the snapshot says.
    /// </summary>
    private void Make(StateWriter writer)
    {
        _making = true;
        writer.LongReading(begins: true);
        try
        {
            Clean();
            _ready = null;
            var info = WriteOut().Info((ulong)new FileInfo(Path).Length);
            writer.Sync(() => errands.Run(() => Made(info)), _ => errands.Run(GiveUp));
        }
        catch
        {
            GiveUp();
            throw;
        }
        finally
        {
            writer.LongReading(begins: false);
        }
    }

    /// <summary>Who asked asks again; a half one must not fill the disk.</summary>
    private void GiveUp()
    {
        _making = false;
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
            var rows = StateCare.Verified(db, mark, () => errands.IsClosing);
            StateImage.Write(target, cluster, mark, rows, writeback.Add);
            target.Flush();
            StableStorage.FlushFile(target.SafeFileHandle, Path);
        }
        File.Move(Path + ".new", Path);
        StableStorage.FlushFolder(System.IO.Path.GetDirectoryName(Path)!);
        return mark;
    }

    private void Made(SnapshotInfo info)
    {
        _ready = info;
        _hold.Begin();
        _making = false;
        kept(info);
        var waiting = _waiting.ToArray();
        _waiting.Clear();
        foreach (var answer in waiting)
            answer(info);
    }
}
